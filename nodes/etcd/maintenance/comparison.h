#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "network/http2/server.h"
#include "nodes/etcd/executor.h"
#include "nodes/etcd/maintenance/maintenance_options.h"
#include "nodes/etcd/state/live_state.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// Finds members whose states differ, and raises CORRUPT (R-etcd-24).
//
// Leases have no revisions, so states are compared at an entry of the log. One member proposes that
// entry. Each member hashes its state after it, while it applies later ones. Then the first member
// asks for the hashes.
//
//  1. An alarm needs two different hashes of one entry.
//  2. An alarm names a member only if a majority agrees on another hash.
//  3. A comparison that lacks the hash of a member is repeated.
class Comparison {
 public:
  // REQUIRES: all but the options live as long as the node, as this does.
  Comparison(World& world, replica::Group& group, LiveState& live, Executor& executor,
             http2::Server& server, const MaintenanceOptions& options);

 private:
  enum class Round : std::uint8_t { kComplete, kNotBegun, kIncomplete };
  using Hashes = std::map<ReplicaId, std::uint64_t>;

  void hash_states(Yield& yield);
  // Nothing: this member has not hashed its state after that entry, or not by the deadline.
  std::optional<std::uint64_t> own_hash(Yield& yield, LogIndex index, Instant deadline);
  http2::GrpcStatus answer_member(Yield& yield, http2::ServerCall& call);
  Result<std::uint64_t> ask_member(Yield& yield, ReplicaId member, LogIndex index);

  // Repeats rounds until one is complete, but begins none after `limit`.
  void compare(Yield& yield, Instant limit);
  Round run_round(Yield& yield);
  // False: an alarm could not be raised.
  bool judge(Yield& yield, const Hashes& hashes, std::size_t members, Revision revision);
  void notice(Notice::Level level, std::string text) const;

  World& world_;
  replica::Group& group_;
  LiveState& live_;
  Executor& executor_;
  std::map<LogIndex, std::uint64_t> hashes_;  // the last ones of this member
  bool is_hashing_ = false;
  Duration hashing_time_;  // of the last state
};

}  // namespace plumbline::etcd
