#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "scenarios/run/sim_cluster.h"
#include "scenarios/subjects/maelstrom/call_generator.h"

namespace plumbline::programs {

// Lets calls arrive on one clock until the faults end, however long their answers take. A call is
// meant for one client. If that client is busy, the next free one gets the call.
class Arrivals {
 public:
  // Gets nothing once the time is over. It may be called outside the events of its client.
  using Receiver = std::function<void(std::optional<Call>)>;

  explicit Arrivals(scenarios::SimCluster& cluster);

  // The client is free for one call.
  void await(std::uint32_t client, Receiver receiver);
  // A further call, for the ending.
  Call draw_final(CallGenerator::Intent intent) { return generator_.draw(0, finals_++, intent); }
  void count_final() { ++counts_["final"]; }
  // See RunResult::requests.
  const std::map<std::string, std::uint64_t>& counts() const { return counts_; }

 private:
  void plan(std::uint32_t client, std::uint64_t number);
  void arrive(std::uint32_t client, std::uint64_t number);
  void hand_over(std::uint32_t preferred);

  scenarios::SimCluster& cluster_;
  const TrueTime end_;
  CallGenerator generator_;
  std::deque<Call> waiting_;
  std::map<std::uint32_t, Receiver> free_;
  std::uint64_t finals_ = 0;
  std::map<std::string, std::uint64_t> counts_;
};

}  // namespace plumbline::programs
