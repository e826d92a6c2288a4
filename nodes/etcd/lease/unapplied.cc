#include "nodes/etcd/lease/unapplied.h"

#include <algorithm>

#include "nodes/etcd/lease/lease_requests.h"

namespace plumbline::etcd {

void Unapplied::follow(const raft::Raft& core, LogIndex applied) {
  // Between two terms of this leader, entries may have been replaced.
  if (term_ != core.term()) *this = {};
  term_ = core.term();
  if (std::exchange(applied_, applied) != applied) {
    grants_.erase(grants_.begin(), grants_.upper_bound(applied));
    std::erase_if(revocations_, [&](const auto& one) { return one.second <= applied; });
    std::erase_if(checkpoints_, [&](const auto& one) { return one.second.index <= applied; });
  }
  for (read_ = std::max(read_, applied); read_ < core.last_index();) {
    read_ = read_.next();
    const raft::Entry& entry = core.entry(read_);
    if (entry.kind == raft::EntryKind::kCommand) add(read_, entry.payload.view());
  }
}

void Unapplied::add(LogIndex index, BytesView command) {
  const std::optional<Request> request = decode(command);
  if (!request) return;
  if (request->method == Method::kLeaseGrant) {
    grants_.insert(index);
    return;
  }
  for (const LeaseId lease : leases_changed_by(*request, {})) revocations_.emplace(lease, index);
  for (const auto& [lease, left] : checkpoints_in(*request)) {
    checkpoints_[lease] = {index, left == Duration()};
  }
}

bool Unapplied::may_revoke(LeaseId lease, LogIndex last) const {
  const auto first = revocations_.lower_bound({lease, LogIndex()});
  return first != revocations_.end() && first->first == lease && first->second <= last;
}

std::optional<Unapplied::Checkpoint> Unapplied::last_checkpoint(LeaseId lease) const {
  const auto found = checkpoints_.find(lease);
  return found == checkpoints_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace plumbline::etcd
