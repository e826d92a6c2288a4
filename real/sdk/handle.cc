#include "real/sdk/handle.h"

namespace plumbline::sdk {
namespace {

plum::kv::Outcome outcome_of(client::Ending ending) {
  using plum::kv::Outcome;
  switch (ending) {
    case client::Ending::kOk: return Outcome::kOk;
    case client::Ending::kConflict: return Outcome::kConflict;
    case client::Ending::kRefused: return Outcome::kRefused;
    case client::Ending::kUnreachable: return Outcome::kUnreachable;
    case client::Ending::kUnknown: break;
  }
  return Outcome::kUnknown;
}

}  // namespace

Handle::Handle(const Settings& settings) {
  const BlockedSignals blocked;
  const std::lock_guard lock(process_mutex());
  connection_ = Connection::open(settings, nullptr);
}

// A connection of the parent is never closed: its threads may have been changing it at the fork.
Handle::~Handle() {
  Connection& present = *connection_;
  if (!present.is_inherited()) present.close();
}

Connection& Handle::reopen() {
  const BlockedSignals blocked;
  const std::lock_guard lock(process_mutex());
  const Connection& present = *connection_;
  if (present.is_inherited()) connection_ = Connection::open(present.settings(), &present);
  return *connection_;
}

plum::kv::Result<> result_of(const client::NamespaceOutcome& outcome) {
  return {outcome_of(outcome.ending), outcome.problem, outcome.revision.value};
}

}  // namespace plumbline::sdk
