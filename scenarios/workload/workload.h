#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "nodes/base/keyed_random.h"
#include "nodes/client/server.h"
#include "nodes/world/world.h"
#include "scenarios/client/padding.h"
#include "scenarios/client/recorder.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

using client::Server;

// What a client of a workload keeps when it restarts: its identity and its progress. Everything
// else that it had in memory is gone; its disk stays.
struct ClientSlot {
  std::uint32_t id = 0;  // from 1, over all workloads; also the process in the history
  WorkloadSpec spec;     // drawn: every range is one number
  std::string key_prefix;
  std::uint64_t next_operation = 0;
  std::map<std::string, std::int64_t> last_seen;  // by key: what a compare-and-swap expects
  bool done = false;
  std::string awaited = {};  // for reports: what it polls for, such as "the removal of tombstones"

  Padding padding() const {
    return {static_cast<std::uint64_t>(spec.value_bytes.low), spec.uneven_sizes};
  }
};
// Those of a drawn scenario, in the order of its workloads.
std::vector<ClientSlot> client_slots(const Scenario& scenario);

// What a client is made with. The references outlive the client.
struct ClientContext {
  World& world;
  ClientSlot& slot;
  Recorder& recorder;
  KeyedRandom& random;
  const Scenario& scenario;            // drawn: each of its options is one number
  const std::vector<Server>& servers;  // all nodes of the cluster, in order
  // True after the last fault. The last reads, which find out what was lost, wait for it.
  const bool& faults_over;
};

// A kind of client. Scenario files give its name under "workloads".
struct Workload {
  std::string name;
  std::string description;
  // The client is a node that runs until it has done its operations.
  std::function<std::unique_ptr<Node>(ClientContext)> make_client;
};

}  // namespace plumbline::scenarios
