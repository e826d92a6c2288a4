#pragma once

#include <optional>
#include <string>

#include "nodes/fiber/sync.h"
#include "scenarios/subjects/maelstrom/program_cluster.h"

namespace plumbline::programs {

// Sends the requests of one client, one at a time. Any node may answer.
class Caller {
 public:
  Caller(World& world, ProgramCluster& cluster);

  // The body of the answer, or nothing after the workload's timeout.
  std::optional<Json> call(Yield& yield, NodeId node, Json request);
  // Ends the run, because the last answer breaks the protocol.
  void reject_answer(const std::string& advice);

 private:
  void receive(NodeId from, BytesView line);

  World& world_;
  ProgramCluster& cluster_;
  std::int64_t last_id_;
  std::string type_;  // of the last request
  bool is_waiting_ = false;
  fiber::Event answered_;
  NodeId answerer_;
  Json answer_;
};

}  // namespace plumbline::programs
