#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "scenarios/subjects/script/commands.h"
#include "scenarios/subjects/script/server_file.h"
#include "scenarios/workload/generators.h"

namespace plumbline::harness {

inline constexpr const char* kOwnWorkload = "own";

// What the functions generate and generate_final of a script have printed. Each call goes to the
// next free client.
struct OwnCalls {
  std::deque<scenarios::Generator::Call> waiting;
  std::vector<scenarios::Generator::Call> final;
  bool has_ended = false;   // no more will come
  std::uint64_t taken = 0;  // from `waiting`
};

// Hands out the OwnCalls of ScriptClients.
const scenarios::GeneratorInfo& own_generator();

// Runs both functions as `command`, which lacks only its arguments, and keeps `calls` filled until
// generate ends. Errors: kInvalid.
Status generate_calls(Yield& yield, World& world, Commands& commands, const ServerFile& file,
                      const std::vector<scenarios::Server>& servers, ChildOptions command,
                      OwnCalls& calls);

}  // namespace plumbline::harness
