// What a member does while it cannot follow the log of its group: the shell of Lag.

#include <optional>
#include <string>
#include <utility>

#include "nodes/base/why.h"
#include "nodes/replica/group.h"

namespace plumbline::replica {
namespace {

const trace::Probe kSendsAway{"replica.sends_clients_away", trace::Probe::Need::kOptional};

}  // namespace

// Without a leader it may be the last member, whose old data is better than none. All writes pass
// through a leader, so it keeps its clients and makes way, unless its log takes no writes anyway.
bool Group::is_behind() const {
  return lag_.is_behind(world_.clock.now()) && (!leading_ || log_.waits_for_space()) &&
         core_->leader();
}

std::optional<std::string> Group::why_behind() const {
  if (!is_behind()) return std::nullopt;
  return because(why::kLaggard, "this member cannot follow the log; ask another one");
}

void Group::watch_lag(LogIndex applied_elsewhere) {
  const Instant now = world_.clock.now();
  lag_.note_other(applied_elsewhere, applied_, now);
  if (leading_ && lag_.is_behind(now)) requests_.make_way();
  // A node may have thousands of hosted groups.
  if (fixed_ == nullptr || std::exchange(told_behind_, is_behind()) == is_behind()) return;
  if (!is_behind()) return notice("serves clients again", Notice::Level::kInfo);
  world_.trace.reached(kSendsAway);
  notice("sends its clients to other members: it has applied entry " +
         std::to_string(applied_.value) + ", and they had later ones " +
         std::to_string(Lag::kBehindAfter.ns / seconds(1).ns) + " s ago");
}

void Group::note_snapshot_begins() {
  const std::uint32_t begun = lag_.note_snapshot();
  if (begun == 1) return;
  notice("has not caught up, and its repair begins again with snapshot " + std::to_string(begun) +
         "; check its link and its disk, and the leader's log");
}

}  // namespace plumbline::replica
