#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "nodes/base/assert.h"
#include "nodes/partition/placement/members.h"
#include "nodes/partition/planner/planner.h"

namespace plumbline::planner {

inline constexpr std::uint64_t kMib = 1 << 20;

// A real registry without nodes: each step succeeds at once. Members have the numbers of their
// nodes.
struct PaperStore {
  struct Sketch {
    std::vector<std::uint32_t> nodes;  // the first leads
    std::uint64_t bytes = 32 * kMib;
    mkv::Pin pin = mkv::FREE;
    mkv::Policy policy = mkv::RAFT;
  };

  // Partitions get ids from 1 on.
  PaperStore(std::uint32_t nodes, const std::vector<Sketch>& partitions) {
    add_nodes(nodes);
    mkv::RegistryState state;
    std::uint32_t id = 0;
    for (const Sketch& sketch : partitions) {
      mkv::Placement& one = *state.add_placements();
      mkv::Shape& shape = *one.mutable_shape();
      shape.set_start(id == 0 ? Bytes() : key_at(id * kWidth));
      shape.set_id(++id);
      shape.set_group(id + 1);
      shape.set_end(id == partitions.size() ? Bytes() : key_at(id * kWidth));
      shape.set_policy(sketch.policy);
      one.set_pin(sketch.pin);
      for (const std::uint32_t node : sketch.nodes) {
        state.set_last_replica(state.last_replica() + 1);
        (*one.add_replicas() = on(node)).set_id(state.last_replica());
      }
      add_report(shape, sketch.nodes.front(), sketch.bytes);
    }
    state.set_last_number(1);
    state.set_last_id(id);
    state.set_last_group(id + 1);
    registry = placement::Registry(std::move(state));
  }

  void add_nodes(std::uint32_t count) {
    for (std::uint32_t i = 0; i < count; ++i) {
      const auto number = static_cast<std::uint32_t>(survey.nodes.size() + 1);
      survey.nodes.push_back({number, number});
    }
  }

  static mkv::Replica on(std::uint32_t node) {
    mkv::Replica replica;
    replica.set_node(node);
    replica.set_member(node);
    return replica;
  }

  NodeReport& node(std::uint32_t number) { return survey.nodes.at(number - 1); }
  GroupReport& report(const mkv::Shape& shape) { return survey.groups.at(shape.group() - 2); }
  Plan plan() const { return make_plan(registry, survey); }

  mkv::Ending::Kind run(const mkv::Job& job) {
    const mkv::Ending::Kind begun = registry.begin(job).kind();
    for (mkv::Ending done; !registry.state().jobs().empty(); registry.end_step(done))
      done.set_number(registry.state().jobs(0).step().number());
    return begun;
  }

  void take(const Step& step) {
    GroupReport& own = report(step.shape);
    if (own.leader == step.from) own.leader = step.to;
    if (!step.job) return;
    if (step.reason == Reason::kMerge)
      *own.bytes += *report(registry.find(step.shape.end())->shape()).bytes;
    const mkv::Ending::Kind begun = run(*step.job);
    PLUMB_ASSERT(begun == mkv::Ending::DONE);
    const mkv::Shape& shape = registry.find(step.shape.start())->shape();
    own.version = shape.version();
    own.middle = middle_of(shape);
    if (step.reason == Reason::kSplit)
      add_report(registry.find(shape.end())->shape(), own.leader, *own.bytes /= 2);
  }

  placement::Registry registry;
  Survey survey;

 private:
  static constexpr std::uint64_t kWidth = 1 << 20;
  static constexpr std::uint64_t kFirstKey = 1'000'000'000'000;

  static Bytes key_at(std::uint64_t offset) { return std::to_string(kFirstKey + offset); }

  static Bytes middle_of(const mkv::Shape& shape) {
    const std::uint64_t start = shape.start().empty() ? kFirstKey : std::stoull(shape.start());
    const std::uint64_t end = shape.end().empty() ? start + kWidth : std::stoull(shape.end());
    return std::to_string((start + end) / 2);
  }

  void add_report(const mkv::Shape& shape, std::uint32_t leader, std::uint64_t bytes) {
    survey.groups.push_back({.group = shape.group(),
                             .version = shape.version(),
                             .leader = leader,
                             .bytes = bytes,
                             .middle = middle_of(shape),
                             .is_fresh = true,
                             .is_idle = true,
                             .is_settled = true});
  }
};

}  // namespace plumbline::planner
