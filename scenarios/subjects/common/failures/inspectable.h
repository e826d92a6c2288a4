#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/base/result.h"
#include "scenarios/run/sim_run.h"
#include "sim/linux/protocol/core_notes.h"

namespace plumbline::hosts {
class Process;
}  // namespace plumbline::hosts

namespace plumbline::programs {

using supervisor::CoreFile;
using supervisor::CoreOrder;

// The folder of a run for its core files.
inline constexpr const char* kCoresFolder = "cores";

struct Core {
  std::string node;
  TrueTime at;
  CoreFile file;

  // "gdb /usr/bin/server out/runs/a/cores/n1.core". REQUIRES: the file has no error.
  std::string gdb_command() const;
};

// A cluster of programs under the supervisor, which a user can look into.
class Inspectable {
 public:
  virtual ~Inspectable() = default;

  // Adds a core of each process of the node. It changes nothing in the run.
  // REQUIRES: the order includes the node, which is up. No event runs.
  virtual void write_cores(NodeId node) = 0;

  void order_cores(CoreOrder order) { order_ = std::move(order); }
  const CoreOrder& core_order() const { return order_; }
  void note_core(Core core);
  const std::vector<Core>& cores() const { return cores_; }

 private:
  CoreOrder order_;
  std::vector<Core> cores_;
};

// The same, if its nodes are hosts.
class InspectableHosts : public Inspectable {
 public:
  using TakeOutput = std::function<void(std::string_view)>;

  // Starts a line for the shell on the node, with the variables of its server.
  // REQUIRES: the node is up.
  virtual std::unique_ptr<hosts::Process> execute(NodeId node, const std::string& line,
                                                  TakeOutput take_output) = 0;
};

// Whether the cluster of this scenario is Inspectable.
bool is_supervised(const scenarios::Scenario& scenario);
// REQUIRES of the following: is_supervised().
Inspectable& inspectable_of(scenarios::SimRun& run);
// Lets the run follow the order. It completes the folder, and the view.
void order_cores(scenarios::RunRequest& request, CoreOrder order);

}  // namespace plumbline::programs
