#pragma once

#include <functional>
#include <string_view>

#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// Sends a call to one node, and returns it with its outcome, its results and perhaps a note. It
// gives up after the workload's timeout_ms.
using AskNode = std::function<checker::Operation(Yield&, const checker::Operation& call)>;
// Is called once for each process of the history and each node that it asks.
using ConnectToNode = std::function<AskNode(const ClientContext&, NodeId, std::uint32_t process)>;

// If a system has this option, so many of the last clients only read.
inline constexpr const char* kReadersOption = "readers";
// If this option is above 0, all clients together send at most so many operations a second.
inline constexpr const char* kRateOption = "rate";

struct GeneratorInfo;

// A workload of generators.h, for a simulated or a real system. The clients get the nodes in turn.
// After the last fault each of them writes until it succeeds. Then the first one writes each key,
// and reads everything at every node until the answers settle (checker/guarantees/ending.h).
//
// It names its model in the history, so a scenario can have no other workload.
// REQUIRES: a generator has this name.
Workload generated_workload(std::string_view name, ConnectToNode connect);
// For a generator that is not in that list. `info` outlives the workload.
Workload generated_workload(const GeneratorInfo& info, ConnectToNode connect);

}  // namespace plumbline::scenarios
