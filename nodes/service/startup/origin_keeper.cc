#include "nodes/service/startup/origin_keeper.h"

#include <algorithm>
#include <utility>

#include "nodes/base/hex.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/origin_file.h"
#include "nodes/replica/stamp_codec.h"

namespace plumbline::startup {
namespace {

const trace::Probe kGivesWay{"startup.second_store_stops", trace::Probe::Need::kOptional};

}  // namespace

wire::Origin join_origins(const wire::Origin& own, const wire::Origin& other) {
  const bool knows_more =
      other.cause() != own.cause() ? other.cause() > own.cause() : other.since() < own.since();
  return knows_more ? other : own;
}

bool must_give_way(const wire::Origin& own, const raft::Configuration& members, NodeId from,
                   const wire::Origin& other, const witness::Stamp& stamp) {
  // If this store has had a node of that number too, the sender is a stranger with a wrong address.
  const auto is_sender = [from](const raft::Seat& seat) { return seat.node == from && seat.start; };
  return own.cause() == wire::Origin::BY_DEFAULT && other.since() < own.since() && stamp.leads &&
         counts_receiver(stamp) && std::ranges::none_of(members.seats, is_sender);
}

std::string describe_second_store(const wire::OriginFile& file, NodeId node,
                                  const TakeAdvice& advised) {
  return advise(advised,
                "it has a second store, which began on an empty directory, although the older "
                "store " +
                    hex16(file.older_store()) + " counts this node as its member",
                {Advice::Action::kStartEmpty, node}) +
         ". To read what the second store has, run `plumbd recover` on the directory that you have "
         "kept, and start it at other addresses";
}

void OriginKeeper::receive(NodeId from, raft::GroupIdentity store, const wire::Origin& origin) {
  strangers_.erase(from);
  if (group_->is_other_store(store.value)) {
    if (strangers_.size() < raft::kMembersMax) strangers_[from] = origin;
    return;
  }
  if (!store || !group_->identity()) return;
  const wire::Origin joined = join_origins(file_.origin(), origin);
  if (joined.SerializeAsString() == file_.origin().SerializeAsString()) return;
  *file_.mutable_origin() = joined;
  save();
}

bool OriginKeeper::admit(NodeId from, BytesView payload) {
  if (file_.older_store() != 0) return false;
  // A store that has no leader does no harm. Its directory may only be in the wrong machine.
  if (!has_served_ || !is_stranger(from)) return true;
  const std::optional<witness::Stamp> stamp = replica::take_stamp(payload);
  if (!stamp || !group_->is_other_store(stamp->identity.value) ||
      !must_give_way(origin(), group_->core()->configuration(), from, strangers_.at(from), *stamp))
    return true;
  world_.trace.reached(kGivesWay);
  file_.set_older_store(stamp->identity.value);
  save();
  return false;
}

void OriginKeeper::tick() {
  if (group_->core() == nullptr || !group_->identity()) return;
  has_served_ = has_served_ || group_->core()->leader();
  report_removal();
  if (is_saved_ && file_.had_data()) return;
  file_.set_had_data(true);
  save();
}

// After a failure, the next tick tries again.
void OriginKeeper::save() {
  is_saved_ = false;
  if (std::exchange(is_saving_, true)) return;
  world_.tasks.spawn("save origin", [this](Yield& yield) {
    Status written;
    while (written && !std::exchange(is_saved_, true))
      written = replica::write_origin_file(yield, world_.disk, wire::OriginFile(file_));
    is_saved_ = written.ok();
    is_saving_ = false;
    if (file_.older_store() != 0)
      world_.tasks.halt(describe_second_store(file_, world_.self, group_->options().advised));
  });
}

void OriginKeeper::report_removal() {
  const raft::Configuration& members = group_->core()->configuration();
  const bool is_removed = group_->options().self < members.next_id &&
                          std::ranges::count(members.seats, world_.self, &raft::Seat::node) == 0;
  if (std::exchange(is_removed_, is_removed) || !is_removed) return;
  group_->notice(advise(group_->options().advised, "was removed from the members of its store",
                        {Advice::Action::kStop, world_.self}));
}

}  // namespace plumbline::startup
