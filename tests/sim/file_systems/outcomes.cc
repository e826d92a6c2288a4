#include "tests/sim/file_systems/outcomes.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <stdexcept>

#include "sim/crash_states.h"
#include "sim/hosts/hosts.h"
#include "sim/supervisor/host_protocol.h"

namespace plumbline::oracle {
namespace {

namespace fs = std::filesystem;

constexpr NodeId kServer{1};
constexpr std::string_view kLastLine = "done\n";

template <class Outcome>
void require(const Outcome& outcome) {
  if (!outcome) throw std::runtime_error(outcome.error().detail);
}

}  // namespace

RealFileSystem::RealFileSystem(const std::string& type) {
  std::string folder = fs::temp_directory_path() / "crash-oracle-XXXXXX";
  if (::mkdtemp(folder.data()) == nullptr) throw std::runtime_error("cannot create " + folder);
  folder_ = folder;
  auto disk = harness::LoopDisk::open(folder_, folder_ / "mount", {type});
  if (!disk) fs::remove_all(folder_);
  require(disk);
  disk_ = std::move(*disk);
}

RealFileSystem::~RealFileSystem() {
  disk_.reset();
  std::error_code ignored;
  fs::remove_all(folder_, ignored);
}

RealOutcome RealFileSystem::crash_after(const Calls& calls) {
  const fs::path data = folder_ / "mount/data";
  fs::remove_all(data);
  fs::create_directory(data);
  fs::current_path(data);
  RealOutcome outcome;
  {
    Caller caller;
    caller.perform({"syncfs"});
    outcome.failures = caller.perform(calls);
    require(disk_->lose_power());
  }
  fs::current_path("/");
  require(disk_->power_on());
  outcome.state = state_of(data);
  return outcome;
}

ModelOutcomes crash_model_after(const Calls& calls, int visits_max) {
  sim::Simulation simulation({});
  const auto stop = [&](NodeId, const std::string&, const std::string& text) {
    simulation.abort_run(text);
  };
  const auto all = hosts::Hosts::open(simulation, {.servers = 1, .on_stop = stop});
  require(all);
  simulation.add_node(kServer, "n1", [&](World& world) { return (*all)->boot(world); });
  simulation.start(kServer);
  ModelOutcomes outcomes;
  const auto print = [&](std::string_view text) { outcomes.failures += text; };
  const std::string data = programs::supervisor::folder_of_host(kServer.value) + "/data";
  const auto process =
      static_cast<hosts::Host*>(simulation.node(kServer))
          ->launch({.command = {fs::read_symlink("/proc/self/exe"), std::string(kPerformCommand),
                                data, join_calls(calls)},
                    .on_output = print,
                    .on_log = print});
  const auto is_done = [&] { return outcomes.failures.ends_with(kLastLine); };
  simulation.run_until(is_done, TrueTime{} + seconds(1));
  if (!is_done()) {
    throw std::runtime_error(fmt::format("a host cannot run {}: {}{}", join_calls(calls),
                                         outcomes.failures, simulation.aborted()));
  }
  outcomes.failures.resize(outcomes.failures.size() - kLastLine.size());
  // The disk learns of stores to a mapping when the host ends.
  simulation.kill(kServer);
  int visits = 0;
  outcomes.is_complete =
      sim::for_each_crash_state(simulation.disk(kServer), [&](const sim::DiskState& disk) {
        outcomes.states.insert(state_of(disk, "data"));
        return ++visits < visits_max;
      });
  return outcomes;
}

int perform_on_host(const std::string& folder, const Calls& calls) {
  fs::current_path(folder);
  Caller caller;
  caller.perform({"syncfs"});
  fmt::print("{}{}", caller.perform(calls), kLastLine);
  std::fflush(stdout);
  return ::pause();
}

}  // namespace plumbline::oracle
