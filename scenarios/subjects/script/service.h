#pragma once

#include <csignal>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/base/time.h"
#include "scenarios/processes/launch/child_process.h"

// Nodes that are not alike: those of NODE_NAMES, or the services of a Compose file.
namespace plumbline::harness {

// How a service runs without a script.
struct Container {
  enum class Restart { kNever, kOnFailure, kAlways };
  // What its first start waits for.
  struct Need {
    enum class Until { kStarted, kHealthy, kCompleted };
    NodeId node;
    Until until = Until::kStarted;
  };

  std::vector<std::string> command = {};
  std::string folder = "/";
  std::string user = {};
  bool keeps_input_open = false;
  int stop_signal = SIGTERM;
  Duration stops_within = seconds(10);         // after that signal; it is killed then
  std::vector<std::string> health_check = {};  // a command, or empty
  Duration first_checks_every = {};            // until one has succeeded
  Duration check_within = {};
  std::vector<Need> needs = {};
  Restart restart = Restart::kNever;
  std::size_t restarts_max = SIZE_MAX;
  bool is_job = false;                          // another service waits for its end
  std::vector<std::string> untested_keys = {};  // limits of its Compose file that have no model
};

struct Service {
  std::string name;
  std::string address = {};                   // empty: any
  std::string image = {};                     // for images::open_image(); empty: none
  std::vector<std::string> environment = {};  // NAME=VALUE; with a container, all that it has
  std::optional<Container> container = {};
  std::vector<Service> second = {};  // at most one: what an upgrade makes of it
};

bool is_host_name(const std::string& name);
// Empty if reports and programs can tell these names from each other, and from Plumbline's own.
std::string misfit_of_service_names(const std::vector<std::string>& names);

// Null unless the node has one.
const Container* container_of(const std::vector<Service>& services, NodeId node);

// When the containers of one run start, and what their exits mean. A node without a container may
// always start, and never exit.
class Lifecycles {
 public:
  enum class After { kFails, kRestarts, kRests };

  // `services` outlives it.
  explicit Lifecycles(const std::vector<Service>& services) : services_(services) {}

  // Only a first start waits for other services, and a service that rests never starts again.
  bool may_start(NodeId node) const;
  void note_start(NodeId node) { states_[node].has_started = true; }
  void note_healthy(NodeId node) { states_[node].was_healthy = true; }
  // A new container takes its place, which also repeats work that is done.
  void note_replacement(NodeId node) { states_[node].rests = false; }
  // It has ended by itself.
  After note_exit(NodeId node, ProcessEnd end);

  bool waits(NodeId node) const {
    return container_of(services_, node) != nullptr && !state_of(node).has_started;
  }
  bool was_healthy(NodeId node) const { return state_of(node).was_healthy; }
  // It has done its work.
  bool rests(NodeId node) const { return state_of(node).rests; }

 private:
  struct State {
    bool has_started = false;
    bool was_healthy = false;
    bool rests = false;
    std::size_t restarts = 0;
  };

  State state_of(NodeId node) const { return states_.contains(node) ? states_.at(node) : State(); }

  const std::vector<Service>& services_;
  std::map<NodeId, State> states_;
};

}  // namespace plumbline::harness
