#include "scenarios/run/holds.h"

#include <utility>

namespace plumbline::scenarios {
namespace {

constexpr trace::Kind kReleased{"moment.released", "fault {a} releases a message after {b:name}"};

constexpr Duration kLookForLeaderEvery = milliseconds(10);

}  // namespace

sim::Hold* Holds::add(sim::Hold hold, Cue cue, std::optional<Duration> limit) {
  const std::uint64_t number = added_++;
  if (limit) cluster_.at(cluster_.now() + *limit, [this, number] { release(number); });
  if (cue.type == Cue::Type::kNewLeader && !std::exchange(watches_leader_, true)) {
    cluster_.at(cluster_.now(), [this] { watch_leader(cluster_.leader()); });
  }
  if (cue.type != Cue::Type::kNone) waiting_.insert({{cue.type, cue.node}, number});
  return &entries_.emplace(number, Entry{std::move(hold), std::move(cue)}).first->second.hold;
}

void Holds::note_restart() { give_cue(Cue::Type::kRestart, {}, "a restart"); }

void Holds::note_probe(NodeId node, std::string_view probe) {
  give_cue(Cue::Type::kProbe, node, "the probe ", probe);
}

void Holds::note_request(NodeId node, std::string_view kind) {
  give_cue(Cue::Type::kRequest, node, "another ", kind);
}

void Holds::release_all_of(std::uint32_t fault) {
  for (auto next = entries_.begin(); next != entries_.end();) {
    const auto& [number, entry] = *next++;
    if (entry.hold.fault == fault) release(number);
  }
}

void Holds::give_cue(Cue::Type type, NodeId node, std::string_view words, std::string_view name) {
  const auto [first, end] = waiting_.equal_range({type, node});
  for (auto next = first; next != end;) {
    const auto one = next++;
    const auto entry = entries_.find(one->second);
    if (entry != entries_.end()) {
      const Cue& cue = entry->second.cue;
      if (cluster_.now() < cue.not_before || (!cue.kind.empty() && cue.kind != name)) continue;
      const std::uint64_t reason = simulation_.trace().name(std::string(words).append(name));
      cluster_.at(cluster_.now(),
                  [this, reason, number = entry->first, fault = entry->second.hold.fault] {
                    simulation_.tell(kReleased, fault, reason);
                    release(number);
                  });
    }
    waiting_.erase(one);
  }
}

void Holds::release(std::uint64_t number) {
  if (auto entry = entries_.extract(number)) entry.mapped().hold.release();
}

void Holds::watch_leader(std::optional<NodeId> known) {
  const std::optional<NodeId> leader = cluster_.leader();
  if (leader && leader != known) give_cue(Cue::Type::kNewLeader, {}, "an election");
  watches_leader_ = !entries_.empty() && waits_for(Cue::Type::kNewLeader, {});
  if (!watches_leader_) return;
  cluster_.at(cluster_.now() + kLookForLeaderEvery, [this, leader] { watch_leader(leader); });
}

}  // namespace plumbline::scenarios
