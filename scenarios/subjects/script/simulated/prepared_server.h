#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "scenarios/spec/subject.h"
#include "scenarios/subjects/script/server_file.h"
#include "sim/disk/disk_state.h"
#include "sim/linux/hosts/hosts.h"

namespace plumbline::servers {

// What all seeds of a server share.
struct PreparedServer {
  harness::ServerFile file;
  hosts::Options hosts;
  std::vector<scenarios::Server> addresses;  // as the programs see them
  // Of the services with a second image. These lack an address.
  std::map<NodeId, supervisor::HostLayout> second_layouts = {};
  // Of the nodes whose setup() has run already, and how long that took.
  std::map<NodeId, sim::DiskState> disks = {};
  Duration setup_time = {};
  // CallCounts::ranks() of each node's first start in the preflight.
  std::map<NodeId, std::uint64_t> start_ranks = {};
  // Hashes of what the programs have got from the machine so far: files, and variables.
  std::map<std::string, std::uint64_t> inputs = {};
  // What the preflight has found out for test commands.
  std::optional<bool> reports_setup = {};
  std::set<NodeId> hosts_with_commands = {};

  std::string log_of(NodeId node) const { return "nodes/" + file.name_of(node) + ".log"; }
  // Of the script, for the node's host.
  harness::ChildOptions command(NodeId node, const std::string& commands,
                                const std::vector<std::string>& variables) const;
};

// Reads the script on a simulated host, and completes the variables of the scenario's program.
// Errors: kInvalid.
Result<PreparedServer> read_server(scenarios::Scenario& scenario);

// Runs setup() on each host. One that fails, or waits for a server, is left to each seed.
void run_setup(PreparedServer& server);

}  // namespace plumbline::servers
