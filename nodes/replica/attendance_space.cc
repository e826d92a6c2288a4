// How a node that cannot free space gives up its state: the shell of witness::GivingUp.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "nodes/replica/attendance.h"
#include "nodes/replica/member_file.h"
#include "nodes/replica/replica.h"
#include "nodes/world/aside.h"
#include "nodes/world/space.h"

namespace plumbline::replica {
namespace {

constexpr trace::Kind kGivesUp{"replica.gives_up",
                               "gives up the state of r{a} for space, as n{b} permits"};
const trace::Probe kStateGivenUp{"replica.state_given_up", trace::Probe::Need::kOptional};

constexpr Duration kMeasureRoomEvery = seconds(1);

// Beside a machine that names no folders, a file may be the machine's or an operator's. It can be
// neither kept nor deleted for space, so the node offers no space while one exists.
bool may_delete(const std::vector<std::string>& names, const ReplicaOptions& options) {
  return !options.state_folders.empty() || std::ranges::all_of(names, [](const std::string& name) {
    return name == Replica::kLogDirectory || name.starts_with(Replica::kSnapshotDirectory);
  });
}

}  // namespace

witness::Stuck Attendance::stuck() const {
  const std::uint32_t number = options().heals ? log_.space().stuck_on(world_.clock.now()) : 0;
  return {number, number == 0 ? 0 : room_};
}

void Attendance::disk_stays_full() {
  const std::uint32_t number = stuck().number;
  if (!witness_ || number == 0 || measure_room_at_ == Instant::never()) return;
  // Most waits end at once, and are not worth a walk through all files.
  if (std::exchange(measured_for_, number) != number) {
    room_ = 0;
    measure_room_at_ = world_.clock.now() + kMeasureRoomEvery;
  }
  if (world_.clock.now() < measure_room_at_) return;
  // Only another leader can permit it. The first group of a partitioned store gets no writes that
  // would make its leader hand over.
  const raft::Raft& core = *group_->core();
  if (core.leading() != nullptr && world_.clock.now() >= hand_over_at_ &&
      core.others_can_lead(!log_.waits_for_space())) {
    hand_over_at_ = world_.clock.now() + kGiveUpAfter;
    group_->hand_over();
  }
  measure_room_at_ = Instant::never();
  world_.tasks.spawn("measure space", [this](Yield& yield) {
    const auto names = names_of_replica(yield);
    std::uint64_t own = bytes_of_tree(yield, world_.disk, kAsideDirectory);
    for (const std::string& name : names ? *names : std::vector<std::string>())
      own += bytes_of_tree(yield, world_.disk, name);
    const std::uint64_t free = world_.disk.free_bytes(yield);
    room_ = names && may_delete(*names, options()) ? log_.space().room_without(own, free) : 0;
    measure_room_at_ = world_.clock.now() + kMeasureRoomEvery;
  });
}

witness::Stamp Attendance::stamp_for(NodeId to) {
  witness::Stamp stamp = witness_->stamp_for(to, local());
  stamp.stuck = stuck();
  if (!stamp.leads || !giving_up_.has_request_of(to) || (is_needed_ && is_needed_(stamp.seat)))
    return stamp;
  stamp.may_give_up = giving_up_.permit(to, {.core = *group_->core(),
                                             .now = world_.clock.now(),
                                             .state_bytes = state_bytes_ ? state_bytes_(to) : 0,
                                             .returning = returning_nodes(),
                                             .needs_all_members = static_cast<bool>(is_needed_)});
  return stamp;
}

bool Attendance::gives_up_by(NodeId from, const witness::Stamp& stamp) {
  if (witness_->is_current(stamp, local()))
    giving_up_.receive(from, stamp.stuck, *group_->core(), world_.clock.now());
  if (stamp.may_give_up == 0 || !witness_->give_up(stamp, local(), stuck())) return false;
  past_ = witness_->past();
  world_.trace.reached(kStateGivenUp);
  world_.trace.emit(kGivesUp, past_.replica.value, from.value);
  world_.tasks.spawn("give up", [this](Yield& yield) {
    // On a file system that copies on write, even this record needs space.
    for (Status written = write_member_file(yield, world_.disk, past_);
         !written && written.error().code == Errc::kNoSpace;
         written = write_member_file(yield, world_.disk, past_)) {
      log_.wait_to_begin(yield);
    }
    store_and_restart(yield,
                      "it cannot free space on its disk, and a majority has its data; it deletes "
                      "its state, and is rebuilt as a new replica");
  });
  return true;
}

}  // namespace plumbline::replica
