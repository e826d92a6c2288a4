#pragma once

#include <cstdint>
#include <map>

#include "scenarios/subjects/maelstrom/call_generator.h"
#include "scenarios/subjects/maelstrom/caller.h"

namespace plumbline::programs {

// Makes the calls of one client, and records each in the history.
class Session {
 public:
  Session(World& world, ProgramCluster& cluster, std::uint32_t client);

  // Returns whether the call has succeeded. Its record is last().
  bool ask(Yield& yield, const Call& call);
  // The same for a call of CallGenerator. A poll begins at the client's offsets, or else at the
  // committed ones, and is followed by a commit.
  bool perform(Yield& yield, const Call& call);
  checker::Operation& last() { return cluster_.recorder().history().operations[last_]; }

  NodeId node() const { return node_; }
  // At another node than its own, the client is another process of the history. Otherwise that
  // node would be held to the guarantees of a session.
  void move_to(NodeId node) { node_ = node; }

 private:
  bool fetch_offsets(Yield& yield, const checker::Value::List& keys);
  void skip_polled_records();
  bool was_disturbed_since(TrueTime start) const;

  ProgramCluster& cluster_;
  const WorkloadInfo& workload_;
  Caller caller_;
  const std::uint32_t client_;
  const NodeId own_node_;
  NodeId node_;
  std::size_t last_ = 0;
  std::map<checker::Value, std::int64_t> offsets_;  // of the next poll, by key
};

}  // namespace plumbline::programs
