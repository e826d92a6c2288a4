// Some checks are too slow for each event. A fixed sampling rate would miss the short states in
// which most bugs show, so these checks also run when something rare has just happened.

#include <algorithm>
#include <bit>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/raft/membership.h"
#include "scenarios/stores/invariants/majority.h"
#include "scenarios/stores/invariants/quorum_trial.h"
#include "scenarios/stores/invariants/raft_invariants.h"

namespace plumbline::scenarios {
namespace {

// Whether a count has reached 1, 8, 64 and so on: a frequent event costs little more than a rare
// one.
bool reaches_power_of_eight(std::uint64_t before, std::uint64_t now) {
  return (std::bit_width(before) + 2) / 3 != (std::bit_width(now) + 2) / 3;
}

}  // namespace

bool RaftInvariants::has_reached_rare_probe() {
  const std::vector<std::uint64_t>& counts = simulation_.trace().probe_counts();
  ProbeCounts& seen = is_hosted_ ? *hosted_probe_counts_ : probe_counts_;
  if (counts == seen) return false;
  seen.resize(counts.size());
  bool rare = false;
  for (std::size_t i = 0; i < counts.size(); ++i) {
    if (counts[i] == seen[i]) continue;
    rare |= trace::Probe::all()[i]->need() != trace::Probe::Need::kRequired &&
            reaches_power_of_eight(seen[i], counts[i]);
    seen[i] = counts[i];
  }
  return rare;
}

// After a change that is not durable yet, the disk is compared again when the change is synced.
void RaftInvariants::check_disk_at_rare_moment(Mirror& mirror, const raft::Raft& core) {
  const raft::Durability& durability = core.volatile_state().durability;
  bool rare = has_reached_rare_probe();
  const bool has_synced = std::exchange(mirror.synced, durability.synced()) < durability.synced();
  if (has_synced && !durability.pending().empty()) {
    ++overlapping_syncs_;
    rare |= reaches_power_of_eight(overlapping_syncs_ - 1, overlapping_syncs_);
  }
  if (std::exchange(mirror.has_removed_entries, false)) {
    mirror.removal = durability.issued();
    rare = true;
  }
  if (has_synced && mirror.removal) {
    if (mirror.removal <= mirror.synced) mirror.removal = {};
    rare = true;
  }
  if (rare) check_durable_image(mirror);
}

// After a step in an election, in a change of members or in a transfer of leadership.
void RaftInvariants::check_quorum_at_rare_moment(Mirror& mirror, const raft::Raft& core) {
  const raft::Leader* const leader = core.leading();
  const bool stands = core.role() == raft::Role::kCandidate;
  const Mirror::Position position{
      .stands_in = stands ? core.term() : mirror.position.stands_in,
      .led = mirror.led,
      .configuration = core.configuration_index(),
      .successor = leader != nullptr ? leader->transfer.to : ReplicaId()};
  if (std::exchange(mirror.position, position) == position || !mirror.before || violation_) return;
  std::vector<raft::Raft> quorum = copy_smallest_quorum(core);
  if (quorum.empty()) return;
  if (const auto broken = try_quorum(std::move(quorum))) fail(broken->invariant, broken->detail);
}

// Running voters with undamaged disks, `core` among them if it is one; another choice at each
// time. Empty if they are no quorum. The number of the event would not do: it changes with
// unrelated code, and a saved run would then no longer fail.
std::vector<raft::Raft> RaftInvariants::copy_smallest_quorum(const raft::Raft& core) {
  raft::Voters chosen;
  for (const Mirror& mirror : mirrors_) {
    const replica::Group* const group = member(mirror.node);
    if (group == nullptr || group->core() == nullptr || damages_(mirror.node) > 0) continue;
    if (group->core()->in_doubt() || group->core()->self() != mirror.replica) continue;
    if (raft::node_of(core.configuration(), mirror.replica) != mirror.node) continue;
    if (raft::is_voter(core.configuration(), mirror.replica)) chosen.push_back(mirror.replica);
  }
  if (!may_decide(core.configuration(), chosen)) return {};
  std::sort(chosen.begin(), chosen.end(),
            [now = mix(simulation_.now().ns)](ReplicaId a, ReplicaId b) {
              return combine(now, a.value) < combine(now, b.value);
            });
  for (std::size_t i = chosen.size(); i-- > 0;) {
    raft::Voters fewer = chosen;
    fewer.erase(fewer.begin() + i);
    if (chosen[i] != core.self() && may_decide(core.configuration(), fewer)) chosen = fewer;
  }
  std::vector<raft::Raft> cores;
  cores.reserve(chosen.size());
  for (const ReplicaId id : chosen)
    cores.push_back(*member(raft::node_of(core.configuration(), id))->core());
  return cores;
}

}  // namespace plumbline::scenarios
