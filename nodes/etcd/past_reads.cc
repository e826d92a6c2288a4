#include "nodes/etcd/past_reads.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "network/etcd/messages.pb.h"
#include "nodes/etcd/state/machine.h"
#include "nodes/replica/attempts.h"

namespace plumbline::etcd {
namespace {

const trace::Probe kReadBesideLargeCommand{"mvcc.read_beside_large_command",
                                           trace::Probe::Need::kOptional};

// A command turns out to be large while it is applied.
constexpr Duration kLookAtMachineEvery = milliseconds(10);
constexpr Duration kPastWithin = seconds(3);

// Zero if the request names none.
template <class Message>
std::int64_t revision_named_by(const Request& request) {
  const auto message = message_in<Message>(request);
  return message ? message->revision() : 0;
}

// Whether a read of this revision may be refused after the entry.
bool may_hide(const raft::Entry& entry, std::int64_t revision) {
  if (entry.kind != raft::EntryKind::kCommand) return false;
  const std::optional<Request> request = decode(entry.payload.view());
  if (request && request->method == Method::kCompact) {
    return revision_named_by<etcdserverpb::CompactionRequest>(*request) > revision;
  }
  return !request || request->method == Method::kAccounts || request->method == Method::kRestored;
}

}  // namespace

bool PastReads::stays_readable(std::int64_t revision, LogIndex until) const {
  const raft::Raft& core = *group_.core();
  if (!group_.has_replayed() || group_.applied() < core.base().index || until > core.commit()) {
    return false;
  }
  for (LogIndex index = group_.applied().next(); index <= until; index = index.next()) {
    if (may_hide(core.entry(index), revision)) return false;
  }
  return true;
}

bool PastReads::catch_up(Yield& yield, const Request& request, Instant deadline) {
  if (request.method != Method::kRange) return false;
  const std::int64_t revision = revision_named_by<etcdserverpb::RangeRequest>(request);
  if (revision <= 0) return false;
  const Instant now = world_.clock.now();
  const Instant limit = now + (std::min(deadline, now + kPastWithin * 2) - now) / 2;
  const replica::Reply confirmed = replica::wait_for(
      yield, world_, limit, [&](replica::Done done) { group_.confirm_leader(std::move(done)); });
  if (confirmed.how != replica::Ended::kDone) return false;
  const auto applied = std::make_shared<fiber::Event>();
  group_.wait_until_applied(confirmed.index, [applied](const replica::Reply&) { applied->set(); });
  while (group_.applied() < confirmed.index) {
    const Revision shown = machine_of(group_).revision_beside_large_command();
    if (revision <= mvcc::number_of(shown) && stays_readable(revision, confirmed.index)) {
      world_.trace.reached(kReadBesideLargeCommand);
      break;
    }
    if (world_.clock.now() >= limit) return false;
    applied->clear();
    applied->wait_until(yield, world_.tasks, world_.clock.now() + kLookAtMachineEvery);
  }
  return true;
}

}  // namespace plumbline::etcd
