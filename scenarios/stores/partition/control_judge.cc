#include "scenarios/stores/partition/control_judge.h"

#include <algorithm>
#include <array>
#include <set>
#include <string>

namespace plumbline::scenarios::reference {
namespace {

using Code = http2::GrpcCode;
using State = mkv::RegistryState;
using NodeSet = std::set<std::uint32_t>;

constexpr const char* kControlAnswers = "changes follow the model";

// Returns an empty placement, whose id is 0, if there is none.
const mkv::Placement& find_placement(const State& state, const auto& is_wanted) {
  for (const mkv::Placement& one : state.placements()) {
    if (one.shape().id() != 0 && is_wanted(one.shape())) return one;
  }
  return mkv::Placement::default_instance();
}

const mkv::Placement& with_id(const State& state, std::uint64_t id) {
  return find_placement(state, [id](const mkv::Shape& one) { return one.id() == id; });
}

const mkv::Placement& with_start(const State& state, const Bytes& key) {
  return find_placement(state, [&](const mkv::Shape& one) { return one.start() == key; });
}

bool overlaps_partition(const State& state, const auto& range) {
  const auto overlaps = [&](const mkv::Shape& one) {
    return lies_in(one.start(), range) || lies_in(range.start(), one);
  };
  return find_placement(state, overlaps).has_shape();
}

NodeSet nodes_of(const mkv::Placement& one) {
  NodeSet nodes;
  for (const mkv::Replica& replica : one.replicas()) nodes.insert(replica.node());
  return nodes;
}

bool are_alike(const auto& one, const auto& other) {
  return one.policy() == other.policy() && std::equal(one.stages().begin(), one.stages().end(),
                                                      other.stages().begin(), other.stages().end());
}

bool has_log(const mkv::Shape& shape) {
  return shape.policy() == mkv::RAFT || shape.policy() == mkv::TWO_PHASE;
}

// The status of a request that meets this state.
struct Admission {
  const State& state;

  Code operator()(const mkv::ListPartRequest& /*list*/) const { return Code::kOk; }
  Code operator()(const mkv::DrainRequest& /*drain*/) const { return Code::kOk; }
  Code operator()(const mkv::AddPartitionRequest& add) const {
    const bool exists = overlaps_partition(state, add) || with_id(state, add.id()).has_shape();
    return exists ? Code::kAlreadyExists : Code::kOk;
  }
  Code operator()(const mkv::RmPartRequest& remove) const {
    if (remove.id() != 0) return about(remove.id(), true);
    const auto is_divided = [&](const mkv::Shape& one) {
      return (lies_in(remove.start(), one) && remove.start() != one.start()) ||
             (lies_in(remove.end(), one) && remove.end() != one.start());
    };
    if (find_placement(state, is_divided).has_shape()) return Code::kInvalidArgument;
    return remove.purge() || overlaps_partition(state, remove) ? Code::kOk : Code::kNotFound;
  }
  Code operator()(const mkv::SplitRequest& split) const {
    const mkv::Shape& parent = with_id(state, split.id()).shape();
    return about(split.id(),
                 split.keys(0) > parent.start() && lies_in(*split.keys().rbegin(), parent));
  }
  Code operator()(const mkv::MergeRequest& merge) const {
    const mkv::Placement& left = with_id(state, merge.id());
    const mkv::Placement& right = with_start(state, left.shape().end());
    return about(merge.id(), !left.shape().end().empty() && right.has_shape() &&
                                 are_alike(left.shape(), right.shape()) &&
                                 (has_log(left.shape()) || nodes_of(left) == nodes_of(right)));
  }
  Code operator()(const mkv::MoveRequest& move) const {
    return about(move.id(), has_log(with_id(state, move.id()).shape()));
  }
  Code operator()(const mkv::PromoteRequest& promote) const {
    return about(promote.id(), nodes_of(with_id(state, promote.id())).contains(promote.node()));
  }
  Code operator()(const mkv::ResetRequest& reset) const {
    for (const mkv::Placement& one : state.placements()) {
      if (reset.id() == 0 && one.shape().id() == 0 && one.shape().group() == reset.group())
        return reset.accept_loss() ? Code::kOk : Code::kInvalidArgument;
    }
    return about(reset.id(), reset.accept_loss());
  }
  Code operator()(const mkv::SnapshotRequest& snapshot) const { return about(snapshot.id(), true); }

  Code about(std::uint64_t id, bool is_valid) const {
    if (!with_id(state, id).has_shape()) return Code::kNotFound;
    return is_valid ? Code::kOk : Code::kInvalidArgument;
  }
};

// Whether the request leads from one state to the other.
struct Effect {
  // New numbers are above those of this state. One event can end a job and admit the request, and
  // then `before` has its numbers already.
  const State& at_call;
  const State& before;
  const State& after;

  bool operator()(const mkv::AddPartitionRequest& add) const {
    const mkv::Placement& made = with_start(after, add.start());
    return made.has_shape() && made.shape().end() == add.end() && are_alike(made.shape(), add) &&
           (add.id() == 0 ? made.shape().id() > at_call.last_id()
                          : made.shape().id() == add.id()) &&
           (add.nodes().empty() ||
            nodes_of(made) == NodeSet(add.nodes().begin(), add.nodes().end()));
  }
  bool operator()(const mkv::RmPartRequest& remove) const {
    return remove.id() == 0 ? !overlaps_partition(after, remove)
                            : !overlaps_partition(after, with_id(before, remove.id()).shape());
  }
  bool operator()(const mkv::SplitRequest& split) const {
    const mkv::Placement& parent = with_id(before, split.id());
    const mkv::Placement* part = &with_id(after, split.id());
    for (const Bytes& key : split.keys()) {
      if (part->shape().end() != key) return false;
      part = &with_start(after, key);
      if (part->shape().id() <= at_call.last_id() || !are_alike(part->shape(), parent.shape()) ||
          nodes_of(*part) != nodes_of(parent))
        return false;
    }
    return part->shape().end() == parent.shape().end();
  }
  bool operator()(const mkv::MergeRequest& merge) const {
    const mkv::Placement& right = with_start(before, with_id(before, merge.id()).shape().end());
    const mkv::Placement& whole = with_id(after, merge.id());
    return whole.has_shape() && whole.shape().end() == right.shape().end();
  }
  bool operator()(const mkv::MoveRequest& move) const {
    return nodes_of(with_id(after, move.id())) == NodeSet(move.nodes().begin(), move.nodes().end());
  }
  bool operator()(const mkv::PromoteRequest& promote) const {
    const mkv::Placement& promoted = with_id(after, promote.id());
    return promoted.shape().group() > at_call.last_group() &&
           nodes_of(promoted) == NodeSet{promote.node()};
  }
  bool operator()(const mkv::ResetRequest& reset) const {
    const mkv::Shape& lost = with_id(before, reset.id()).shape();
    const mkv::Shape& made = with_id(after, reset.id()).shape();
    return reset.id() == 0 || (made.group() > at_call.last_group() && are_alike(made, lost) &&
                               made.start() == lost.start() && made.end() == lost.end());
  }
  bool operator()(const mkv::DrainRequest& drain) const {
    return std::none_of(
        after.placements().begin(), after.placements().end(),
        [&](const mkv::Placement& one) { return nodes_of(one).contains(drain.node()); });
  }
  bool operator()(const auto& /*changes_nothing*/) const { return true; }
};

// During a move, a node may also name the new replica, and the leader that it knew before.
bool shows(const State& state, const mkv::Partitions& list, bool is_complete) {
  for (const mkv::Partition& one : list.partitions()) {
    const mkv::Placement& own = with_id(state, one.id());
    NodeSet unnamed = nodes_of(own);
    for (const mkv::Node& node : one.nodes()) unnamed.erase(node.number());
    const mkv::Shape& shape = own.shape();
    if (shape.start() != one.start() || shape.end() != one.end() || shape.group() != one.group() ||
        shape.version() != one.version() || !are_alike(shape, one) || !unnamed.empty())
      return false;
  }
  const auto serves = [](const mkv::Placement& one) { return one.shape().id() != 0; };
  return !is_complete || std::count_if(state.placements().begin(), state.placements().end(),
                                       serves) == list.partitions_size();
}

// Some refusals depend on more than the placements: on leaders, replicas, or the ids of open jobs.
bool depends_on_more(const ControlRequest& request, const State& state, Code code) {
  if (const auto* const add = std::get_if<mkv::AddPartitionRequest>(&request))
    return code == Code::kAlreadyExists && add->id() != 0 && !state.jobs().empty();
  if (const auto* const snapshot = std::get_if<mkv::SnapshotRequest>(&request))
    return snapshot->node() != 0;
  const bool asks_replicas = std::holds_alternative<mkv::PromoteRequest>(request) ||
                             std::holds_alternative<mkv::ResetRequest>(request);
  return std::holds_alternative<mkv::DrainRequest>(request) ||
         (asks_replicas && code == Code::kInvalidArgument);
}

}  // namespace

const char* method_of(const ControlRequest& request) {
  constexpr std::array kMethods{"ListPart", "AddPartition", "RmPart", "Split", "Merge",
                                "Move",     "Promote",      "Drain",  "Reset", "Snapshot"};
  return kMethods.at(request.index());
}

void ControlJudge::observe(const placement::Registry& registry) {
  State state = registry.save();
  state.clear_version();
  state.clear_digest();
  const auto [place, is_new] =
      states_.try_emplace(Age(state.last_number(), -state.jobs_size()), state);
  if (is_new || place->second.SerializeAsString() == state.SerializeAsString()) return;
  fail_(kControlAnswers,
        "two nodes have different registries after step " + std::to_string(state.last_number()));
}

bool ControlJudge::explains_success(const ControlRequest& request, Age since,
                                    const Bytes& response) const {
  const auto* const snapshot = std::get_if<mkv::SnapshotRequest>(&request);
  // The export of a single replica uses a copy of the registry that may lag.
  if (snapshot != nullptr && snapshot->node() != 0) since = {};
  mkv::Partitions list;
  if (snapshot == nullptr && !std::holds_alternative<mkv::PromoteRequest>(request) &&
      !list.ParseFromString(response))
    return false;
  for (auto before = states_.find(since); before != states_.end(); ++before) {
    if (std::visit(Admission{before->second}, request) != Code::kOk) continue;
    bool is_done = false;
    for (auto after = before; after != states_.end(); ++after) {
      is_done =
          is_done || std::visit(Effect{states_.at(since), before->second, after->second}, request);
      if (is_done &&
          shows(after->second, list, std::holds_alternative<mkv::ListPartRequest>(request)))
        return true;
    }
  }
  return false;
}

void ControlJudge::check(const ControlRequest& request, Age since,
                         const http2::Reply& reply) const {
  const Code code = reply.status.code;
  const std::string method = method_of(request);
  if (code == Code::kOk && !explains_success(request, since, reply.message)) {
    fail_(kControlAnswers,
          method + " has succeeded, but the registry has not admitted it, or lacks its result");
  }
  if (code != Code::kInvalidArgument && code != Code::kNotFound && code != Code::kAlreadyExists &&
      code != Code::kUnauthenticated)
    return;
  for (auto one = states_.find(since); one != states_.end(); ++one) {
    if (std::visit(Admission{one->second}, request) == code ||
        depends_on_more(request, one->second, code))
      return;
  }
  fail_(kControlAnswers, method + " is refused for a reason that fits no state since the call: " +
                             reply.status.message);
}

}  // namespace plumbline::scenarios::reference
