#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "scenarios/processes/launch/child_process.h"
#include "scenarios/subjects/common/failures/remarks.h"
#include "scenarios/subjects/common/failures/stopped.h"
#include "sim/disk/disk_state.h"
#include "sim/linux/hosts/hosts.h"
#include "sim/linux/inputs/inputs.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/world.h"

namespace plumbline::commands {

inline constexpr NodeId kHostNode{1};

// One line for the shell, on a host that has just booted from a disk.
struct Errand {
  std::string name;
  std::string line;
  std::shared_ptr<const sim::DiskState> disk;
  Duration limit;             // of simulated time
  Duration clock_ahead = {};  // so that the files of earlier errands are not of the future
  std::optional<std::string> printed = {};  // becomes its standard input, and the file $PRINTED
  std::optional<sim::CallFailure> failure = {};
  // With the bytes that it has printed. False ends the errand.
  std::function<bool(const sim::FileCall&, const sim::Simulation&, std::uint64_t)> before_call = {};
  bool may_last = false;       // its limit is no failure, so no stacks are taken there
  bool names_callers = false;  // see hosts::Options; only for run_errand()
};

struct Outcome {
  std::optional<harness::ProcessEnd> end;    // none if it was cut short
  std::optional<programs::Stopped> stopped;  // why, unless before_call has done that
  bool is_over_time = false;                 // the host can go on after that stop
  std::string output;                        // on stdout
  std::string log;                           // the end of stdout and stderr
  programs::Remarks remarks;
  TrueTime ended;
  std::shared_ptr<const sim::DiskState> disk;  // as a kill has left it
  // Only if pages of a failed sync are in the cache: the same disk, with those pages.
  std::shared_ptr<const sim::DiskState> cached_disk;
  frames::Stacks stacks;  // of its crash, or of all threads if it has not ended
  // The first of its records that may be a failure, as in `the failed assertion "x"`.
  std::string objection;

  bool has_exited_with_0() const { return end && !end->by_signal && end->code == 0; }
  bool has_succeeded() const { return has_exited_with_0() && objection.empty(); }
  // "exit code 1", "a hang: ..."
  std::string ending() const;
};

// Unlike DiskState::copy(), this keeps the pages of failed syncs in the cache.
sim::DiskState copy_with_cache(const sim::DiskState& disk);

// Runs errands on the node kHostNode of a simulation, one at a time.
class CommandHost {
 public:
  // `simulation` outlives it. Errand::before_call needs `observes_calls`.
  CommandHost(sim::Simulation& simulation, hosts::Options options, bool observes_calls);
  CommandHost(const CommandHost&) = delete;
  ~CommandHost();

  // For the NodeFactory of that node.
  std::unique_ptr<Node> boot(World& world);
  // When the first process ends, the others are killed. `on_end` is then called in its own event.
  void begin(Errand errand, std::function<void(Outcome)> on_end);
  // A line for the shell, with the variables of an errand.
  static hosts::Launch launch_of(const std::string& name, const std::string& line);
  // Of the errand that runs.
  const std::string& log() const { return outcome_.log; }
  // Null if the machine allows no hosts.
  hosts::Hosts* hosts() const { return hosts_ ? hosts_->get() : nullptr; }

 private:
  void take_output(World& world, std::string_view bytes, bool is_stdout);
  void finish(std::optional<programs::Stopped> stopped = {});

  sim::Simulation& simulation_;
  Result<std::shared_ptr<hosts::Hosts>> hosts_;
  Errand errand_;
  std::function<void(Outcome)> on_end_;  // null once the errand ends
  Outcome outcome_;
  inputs::LogMask log_mask_;
  sim::EventHandle limit_;
  std::unique_ptr<hosts::Process> process_;
};

// Runs it in a simulation of its own, and adds the machine's files that it has used to `inputs`.
Outcome run_errand(sim::Options simulated, hosts::Options options, Errand errand,
                   inputs::Inputs* inputs = nullptr);

}  // namespace plumbline::commands
