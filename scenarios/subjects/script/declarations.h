#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "scenarios/client/stages.h"
#include "scenarios/subjects/script/pattern.h"

namespace plumbline::harness {

// What a script says about its server in variables (docs/testing/any-server.md).
struct Declarations {
  Duration start_within = seconds(60);
  Duration answer_within = seconds(5);
  std::optional<Duration> recover_within = {};
  std::optional<Duration> failover_within = {};
  std::optional<std::int64_t> nodes = {};
  std::set<NodeId> serving = {};
  scenarios::ServedBy reads = scenarios::ServedBy::kEachNode;
  scenarios::ServedBy writes = scenarios::ServedBy::kAsRehearsed;
  std::string level = {};
  bool may_lose_writes = false;
  bool restarts_on_exit = false;
  // Patterns of the shell, relative to $DATA.
  std::vector<std::string> files_to_damage = {};
  std::vector<std::string> logs = {};
  std::optional<Pattern> fail_on_log = {};
  // Their folders, by the node on whose host they run. Without a node: beside the clients.
  std::map<std::optional<NodeId>, std::string> test_commands = {};
  std::vector<std::string> host_folders = {};
  std::vector<std::string> node_names = {};
  std::vector<std::string> spared = {};  // names of nodes
  // Test commands do not spare these nodes, or any.
  std::vector<std::string> exposed = {};
  bool spares_none = false;

  static std::vector<std::string> variables();
  // An empty value leaves the default. Errors: kInvalid, with a line that begins with "sets".
  // REQUIRES: it is one of variables().
  Status set(std::string_view variable, const std::string& value);
};

}  // namespace plumbline::harness
