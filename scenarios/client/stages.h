#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "nodes/base/ids.h"
#include "nodes/base/time.h"

namespace plumbline::scenarios {

// Which nodes must take a kind of operation, before and after the faults.
enum class ServedBy {
  kEachNode,
  kAnyNode,      // as with a leader
  kAsRehearsed,  // each node, unless one has refused in the rehearsal
};

// What a run and its clients tell each other about its beginning and its ending. The defaults are
// those of a simulated run.
struct Stages {
  // -- Set by the run.
  bool is_rehearsal = false;  // clients try each function once, and then wait for its end
  bool awaits_nodes = false;  // some nodes are not ready after the last fault
  // These clients go on after the last fault, until one of them has written.
  std::set<std::int64_t> must_write;
  // Nodes that need not serve in the end. Nothing: those on which a fault stays.
  std::optional<std::set<NodeId>> absent;
  std::multiset<std::uint32_t> paused;
  // While a fault holds a task for them, clients make few pauses, and all use `last_key`.
  int rushes = 0;

  // -- Set by the clients of workload/client_loop.h.
  std::uint64_t last_key = 0;  // counted from 0

  // -- Set by the clients of workload/generated_client.h.
  std::set<std::uint32_t> rehearsed;
  std::map<std::uint32_t, std::string> failed_rehearsals;
  std::set<NodeId> took_no_write;  // in the rehearsal, as a read-only replica
  std::set<NodeId> took_no_read;   // of the nodes without a client, as an arbiter
  std::set<std::uint32_t> done_writing;
  bool has_written_in_peace = false;
  std::map<std::uint32_t, std::string> refusals;  // why each process cannot finish at the moment
  bool has_lagged = false;  // the final reads were right only when they were repeated
  TrueTime next_call = {};  // with a rate: when the next client may send

  // -- Set by the run before the clients start, from what the server declares.
  ServedBy reads = ServedBy::kEachNode;
  ServedBy writes = ServedBy::kAsRehearsed;
  std::set<NodeId> serving = {};  // the nodes that get clients; empty: all
  // A node that has just become ready may still have to find its leader.
  Duration rehearsal_patience = seconds(10);

  // -- Set by the run. These absent nodes still run, so what they answer in the end counts.
  std::set<NodeId> may_refuse = {};
  // Set by the run of a server after its preflight. The times of the faults count from it.
  std::optional<TrueTime> faults_began = {};
};

}  // namespace plumbline::scenarios
