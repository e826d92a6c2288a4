#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "nodes/hash_ring/hash_ring.h"
#include "nodes/quorum/operation.h"
#include "nodes/storage/engine.h"
#include "nodes/world/notice.h"
#include "nodes/world/streams.h"

namespace plumbline::ring {

struct Options {
  // All nodes of the ring, this one included. They stay the same for the life of the data.
  std::vector<hash_ring::Member> members;
  std::uint32_t copies = 3;
  quorum::Quorums quorums;  // while there are as many members as copies
  Address listen;           // for clients
  std::string api_key;      // which clients must send; empty: none
  // After this time without a quorum, a request fails.
  Duration timeout = seconds(10);
  std::uint64_t clients_max = 0;  // connections at a time; 0: no limit
  std::uint64_t cluster = 0;      // written into the log, so that no other cluster reads it
  storage::EngineOptions engine;
  TakeNotice notice;  // may be absent
  // Called when the node has recovered and accepts clients.
  std::function<void(const Listener&)> ready;
  // Called instead when the address for clients is refused, before the node halts.
  std::function<void(const Error&)> cannot_listen;
};

// A line for the operator when no ring can have these options.
std::optional<std::string> problem_of(const Options& options);

// Those that count: each node has a copy when there are fewer nodes than copies, and then a
// majority is a quorum.
quorum::Quorums quorums_of(const Options& options);

// All on which the nodes of a ring must agree, in one line.
std::string agreement_of(const Options& options);

}  // namespace plumbline::ring
