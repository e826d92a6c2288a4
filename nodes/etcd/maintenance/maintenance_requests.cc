#include "nodes/etcd/maintenance/maintenance_requests.h"

#include <utility>

#include "network/etcd/admin.pb.h"
#include "network/etcd/forward.pb.h"
#include "nodes/etcd/auth/account_records.h"
#include "nodes/etcd/maintenance/sweep_step.h"
#include "nodes/etcd/state/machine.h"

namespace plumbline::etcd {
namespace {

// Each keeps old records on the disk until it is hashed.
constexpr std::size_t kFrozenStatesMax = 8;

Bytes encode_sweep(const std::optional<mvcc::Position>& from) {
  forward::Sweep sweep;
  sweep.set_revision(from ? from->revision.value : 0);
  sweep.set_sub(from ? from->sub : 0);
  sweep.set_done(!from);
  return sweep.SerializeAsString();
}

bool is_maintenance_message(const Request& request) {
  switch (request.method) {
    case Method::kAlarm: return message_in<etcdserverpb::AlarmRequest>(request).has_value();
    case Method::kSweep: return message_in<forward::Sweep>(request).has_value();
    case Method::kRestored: return message_in<forward::Restored>(request).has_value();
    default: return request.message.empty();
  }
}

}  // namespace

bool is_about_maintenance(Method method) {
  return method >= Method::kAlarm && method <= Method::kRestored;
}

Review review_maintenance_request(const Request& request) {
  if (is_maintenance_message(request)) return {};
  return {.refusal = http2::malformed_request()};
}

std::optional<mvcc::Position> rest_of_sweep(const machine::Answer& answer) {
  forward::Sweep rest;
  if (!rest.ParseFromString(answer.value.value_or(Bytes())) || rest.done()) return std::nullopt;
  return mvcc::Position{Revision(rest.revision()), rest.sub()};
}

Status Machine::begin_restored(Yield& yield, const Request& request) {
  const auto restored = *message_in<forward::Restored>(request);
  if (restored.cluster_id() != 0) members_.set_cluster_id(restored.cluster_id(), backend());
  // With the former key, the file would be enough to sign a token of root.
  if (accounts_.enabled() && !restored.signing_key().empty()) {
    access::Accounts::State state = accounts_.state();
    state.key = restored.signing_key();
    accounts_ = access::Accounts(std::move(state));
    save_accounts(accounts_, backend());
  }
  // Clients may have seen revisions that the backup lacks. The store skips ahead and compacts, so
  // that a watch from before `first` fails, and does not continue in another history.
  const Revision first(restored.revision());
  return first ? change(yield, [&](mvcc::Store& store) { store.skip_to(first); }) : Status();
}

Result<machine::Answer> Machine::maintain(Yield& yield, LogIndex index, const Request& request) {
  if (!is_maintenance_message(request)) return Error{Errc::kInvalid, "a malformed command"};
  Bytes response;
  Status done;
  if (request.method == Method::kAlarm) {
    const auto alarm = *message_in<etcdserverpb::AlarmRequest>(request);
    response = alarms_.apply(alarm, backend()).SerializeAsString();
  } else if (request.method == Method::kSweep) {
    const SweepStep step = decode_sweep_step(request.message);
    done = change(yield, [&](mvcc::Store& store) {
      response = encode_sweep(store.sweep(step.from, step.changes_max));
    });
  } else if (request.method == Method::kRestored) {
    done = begin_restored(yield, request);
  } else if (live_ != nullptr) {
    if (live_->to_hash.size() == kFrozenStatesMax) live_->to_hash.try_pop();
    live_->to_hash.push({index, revision(), store().compacted(), freeze()});
  }
  if (!done) return done.error();
  return machine::Answer{.revision = revision(), .value = std::move(response)};
}

}  // namespace plumbline::etcd
