#pragma once

#include <cstdint>
#include <deque>
#include <string_view>

#include "scenarios/spec/scenario.h"
#include "scenarios/subjects/maelstrom/protocol.h"

namespace plumbline::programs {

inline constexpr int kLockstepVersion = 1;
inline constexpr const char* kSetupClient = "c0";
inline constexpr std::string_view kTopologies[] = {"grid",  "line",  "total", "tree",
                                                   "tree2", "tree3", "tree4"};

// What a node must answer after each start, before clients reach it: init, and perhaps topology.
std::deque<Message> setup_requests(const scenarios::Scenario& scenario, std::uint32_t node);

}  // namespace plumbline::programs
