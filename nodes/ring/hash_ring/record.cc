#include "nodes/ring/hash_ring/record.h"

#include <algorithm>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"

namespace plumbline::hash_ring {
namespace {

// Each point takes some 200 bytes on every node.
constexpr std::uint64_t kPointsMax = 256 * 1024;

void sort_by_node(std::vector<Member>& members) {
  std::sort(members.begin(), members.end(),
            [](const Member& a, const Member& b) { return a.node < b.node; });
}

void aim_at_wanted(Record& record) {
  const bool changes = record.wanted != record.members;
  record.step = changes ? Step::kCopying : Step::kStable;
  record.next = changes ? record.wanted : std::vector<Member>();
}

std::optional<std::string> problem_of_list(const std::vector<Member>& members,
                                           std::uint32_t points) {
  if (members.empty()) return "a ring needs at least one member";
  std::set<std::string> names;
  std::set<NodeId> nodes;
  std::uint64_t weights = 0;
  for (const Member& member : members) {
    if (!member.node) return "member " + member.name + " has the number 0; count nodes from 1";
    if (member.weight == 0) return member.name + " has weight 0; use at least 1";
    if (!names.insert(member.name).second || !nodes.insert(member.node).second) {
      return "member " + member.name + " is listed twice; each needs its own name and number";
    }
    weights += member.weight;
  }
  if (weights <= kPointsMax / points) return std::nullopt;
  return "the weights add up to " + std::to_string(weights) + "; with " + std::to_string(points) +
         " points for each, at most " + std::to_string(kPointsMax / points) + " are possible";
}

}  // namespace

std::set<NodeId> Record::nodes() const {
  std::set<NodeId> all;
  for (const auto* list : {&members, &next, &wanted}) {
    for (const Member& member : *list) all.insert(member.node);
  }
  return all;
}

const char* name_of(Step step) {
  if (step == Step::kStable) return "stable";
  return step == Step::kCopying ? "copying" : "switched";
}

const Member* find_member(const std::vector<Member>& members, NodeId node) {
  const auto found = std::find_if(members.begin(), members.end(),
                                  [&](const Member& member) { return member.node == node; });
  return found == members.end() ? nullptr : &*found;
}

Record first_record(std::uint64_t ring, Settings settings, std::vector<Member> members) {
  sort_by_node(members);
  return {.ring = ring,
          .epoch = 1,
          .settings = std::move(settings),
          .members = members,
          .wanted = members};
}

Record with_wanted(Record record, std::vector<Member> wanted) {
  ++record.epoch;
  sort_by_node(wanted);
  record.wanted = std::move(wanted);
  // After the switch, reads go to `next`. A further change waits in `wanted` until this one ends.
  if (record.step != Step::kSwitched) aim_at_wanted(record);
  return record;
}

Record with_next_step(Record record) {
  ++record.epoch;
  if (record.step == Step::kCopying) {
    record.step = Step::kSwitched;
    return record;
  }
  const std::set<NodeId> before = record.nodes();
  record.members = record.next;
  aim_at_wanted(record);
  const std::set<NodeId> nodes = record.nodes();
  // An address without a member reserves the number of a node that is about to join.
  std::erase_if(record.addresses, [&](const auto& one) {
    return before.contains(one.first) && !nodes.contains(one.first);
  });
  return record;
}

Record with_new_protocol(Record record, std::uint64_t identity) {
  ++record.epoch;
  record.protocol = kProtocol;
  record.identity = identity;
  return record;
}

std::uint64_t fixed_ring_of(const Record& record) { return hash_name(describe(record)); }

std::optional<std::string> problem_of(const Record& record) {
  const Settings& settings = record.settings;
  if (settings.copies == 0) return "0 copies: each key needs at least one";
  if (settings.points == 0) return "0 points for each unit of weight; use at least 1";
  if (!settings.quorums.overlap(settings.copies)) {
    return "quorums of " + std::to_string(settings.quorums.read) + " for reads and " +
           std::to_string(settings.quorums.write) +
           " for writes do not overlap; together they must exceed the " +
           std::to_string(settings.copies) + " copies, and neither may";
  }
  if (auto problem = problem_of_list(record.members, settings.points)) return problem;
  if (auto problem = problem_of_list(record.wanted, settings.points)) return problem;
  if (record.step == Step::kStable) return std::nullopt;
  return problem_of_list(record.next, settings.points);
}

std::string describe(const Settings& settings) {
  return "copies " + std::to_string(settings.copies) + ", read quorum " +
         std::to_string(settings.quorums.read) + ", write quorum " +
         std::to_string(settings.quorums.write) + ", points " + std::to_string(settings.points) +
         ", hash " + hex16(settings.hash) + ", merger " + settings.merger;
}

std::string describe(const Record& record) {
  std::string text = describe(record.settings);
  for (const Member& member : record.members) {
    text += ", " + std::to_string(member.node.value) + "=" + member.name + " weight " +
            std::to_string(member.weight);
  }
  return text;
}

}  // namespace plumbline::hash_ring
