#include "checker/linear/unwritten.h"

namespace plumbline::checker {
namespace {

const Value* answer_of(const Operation& op) {
  if (op.outcome != Outcome::kOk) return nullptr;
  const bool takes = op.function == Function::kDequeue || op.function == Function::kDrain;
  return takes ? &op.results[0] : shown_value(op);
}

}  // namespace

Written::Written(std::span<const Request* const> requests, const Value& initial) {
  add(initial);
  for (const Request* request : requests) {
    if (request->outcome == Outcome::kFail) continue;
    if (const Value* written = written_value(*request->operation)) add(*written);
  }
}

void Written::add(const Value& value) {
  for (const Value& part : tokens_of(value)) parts_.insert(&part);
}

const Value* Written::missing_in(const Request& reader) const {
  const Value* shown = answer_of(*reader.operation);
  if (shown == nullptr) return nullptr;
  for (const Value& part : tokens_of(*shown)) {
    // An empty register shows nil too, so a search must judge it.
    if (!part.is_nil() && !parts_.contains(&part)) return &part;
  }
  return nullptr;
}

}  // namespace plumbline::checker
