#pragma once

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "nodes/world/address.h"
#include "scenarios/processes/store_process.h"

namespace plumbline::harness {

// Lets a process of plumbd start as a replica with these flags. Its data is beside its log: that of
// n1.log in n1.
inline void set_replica_flags(StoreProcess& process, std::vector<std::string> flags) {
  std::vector<std::string> arguments = {
      "replica",
      "--node",
      std::to_string(process.node().value),
      "--data",
      std::filesystem::path(process.log()).replace_extension().string(),
      "--listen-peers",
      text_of(process.peers_address()),
      "--listen",
      text_of(process.clients_address())};
  arguments.insert(arguments.end(), flags.begin(), flags.end());
  process.set_arguments(std::move(arguments));
}

}  // namespace plumbline::harness
