#include "scenarios/stores/invariants/all_groups.h"

#include <algorithm>
#include <string>
#include <utility>

#include "nodes/replica/hosted_groups.h"

namespace plumbline::scenarios {

AllGroups::AllGroups(sim::Simulation& simulation, std::vector<NodeId> nodes, std::uint32_t fixed,
                     const RaftInvariants::Damages& damages)
    : simulation_(simulation), nodes_(std::move(nodes)) {
  for (GroupId id(1); id.value <= fixed; id = id.next()) {
    groups_.try_emplace(id, simulation, nodes_, id, damages);
  }
}

void AllGroups::leave_out(const RaftInvariants::IsLeftOut& is_left_out) {
  for (auto& [id, group] : groups_) group.leave_out(is_left_out);
}

void AllGroups::message_sent(NodeId from, std::string_view kind, BytesView payload) {
  std::optional<replica::GroupMessage> got = RaftInvariants::decode(kind, payload);
  const auto found = got ? groups_.find(got->group) : groups_.end();
  if (found != groups_.end()) found->second.message_sent(from, std::move(got->message));
}

void AllGroups::after_event(NodeId node) {
  if (std::find(nodes_.begin(), nodes_.end(), node) == nodes_.end()) return;
  const auto* const replica = replica::replica_in(simulation_.node(node));
  if (replica != nullptr && replica->hosted() != nullptr) {
    for (const GroupId id : replica->hosted()->running()) {
      if (!groups_.contains(id)) groups_.emplace(id, groups_.begin()->second.for_hosted(id));
    }
  }
  for (auto& [id, group] : groups_) group.after_event(node);
}

void AllGroups::at_end() {
  for (auto& [id, group] : groups_) group.at_end();
}

std::vector<GroupId> AllGroups::groups() const {
  std::vector<GroupId> all;
  for (const auto& [id, group] : groups_) all.push_back(id);
  return all;
}

std::map<GroupId, RaftInvariants::Copy> AllGroups::copies_on(NodeId node) const {
  std::map<GroupId, RaftInvariants::Copy> copies;
  for (const auto& [id, group] : groups_) {
    if (auto copy = group.copy_on(node)) copies.emplace(id, std::move(*copy));
  }
  return copies;
}

std::optional<Violation> AllGroups::violation() const {
  for (const auto& [id, group] : groups_) {
    std::optional<Violation> found = group.violation();
    if (!found) continue;
    if (groups_.size() > 1) found->sentence += " (group " + std::to_string(id.value) + ")";
    return found;
  }
  return std::nullopt;
}

std::uint64_t AllGroups::durable_images_checked() const {
  std::uint64_t sum = 0;
  for (const auto& [id, group] : groups_) sum += group.durable_images_checked();
  return sum;
}

}  // namespace plumbline::scenarios
