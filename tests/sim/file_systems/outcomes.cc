#include "tests/sim/file_systems/outcomes.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <stdexcept>

#include "sim/disk/crash_states.h"
#include "sim/linux/hosts/hosts.h"
#include "sim/linux/protocol/host_protocol.h"

namespace plumbline::oracle {
namespace {

namespace fs = std::filesystem;

constexpr NodeId kServer{1};
constexpr std::string_view kLastLine = "done\n";
// The host prints these around a failing call.
constexpr char kErrorsOn = '[';
constexpr char kErrorsOff = ']';

template <class Outcome>
void require(const Outcome& outcome) {
  if (!outcome) throw std::runtime_error(outcome.error().detail);
}

// Adds the states of one run, in which the sync with the number `failing` writes nothing. Returns
// the number of the sync that the failing call has made, if that had pages to write.
std::optional<std::int64_t> add_model_run(const Calls& calls, std::optional<std::int64_t> failing,
                                          int visits_max, ModelOutcomes& outcomes) {
  sim::Simulation simulation({});
  std::string printed;
  std::optional<std::int64_t> number;
  hosts::Options options{.servers = 1};
  options.on_stop = [&](NodeId, const std::string&, const std::string& text) {
    simulation.abort_run(text);
  };
  const auto note_call = [&](NodeId, const sim::FileCall& call) {
    if (call.kind == sim::FileCall::Kind::kSync && call.number >= 0 && printed.ends_with(kErrorsOn))
      number = call.number;
  };
  if (std::ranges::any_of(calls, is_failing)) options.before_file_call = note_call;
  if (failing) {
    options.planned_failure = [&](NodeId) {
      return sim::CallFailure{sim::CallFailure::Kind::kSyncLosesAll, *failing};
    };
  }
  const auto all = hosts::Hosts::open(simulation, options);
  require(all);
  simulation.add_node(kServer, "n1", [&](World& world) { return (*all)->boot(world); });
  simulation.start(kServer);
  const auto print = [&](std::string_view text) { printed += text; };
  const std::string data = supervisor::folder_of_host(kServer.value) + "/data";
  const auto process =
      static_cast<hosts::Host*>(simulation.node(kServer))
          ->launch({.command = {fs::read_symlink("/proc/self/exe"), std::string(kPerformCommand),
                                data, join_calls(calls)},
                    .on_output = print,
                    .on_log = print});
  const auto is_done = [&] { return printed.ends_with(kLastLine); };
  simulation.run_until(is_done, TrueTime{} + seconds(1));
  if (!is_done()) {
    throw std::runtime_error(fmt::format("a host cannot run {}: {}{}", join_calls(calls), printed,
                                         simulation.aborted()));
  }
  outcomes.failures = printed.substr(0, printed.size() - kLastLine.size());
  std::erase_if(outcomes.failures, [](char one) { return one == kErrorsOn || one == kErrorsOff; });
  // The disk learns of stores to a mapping when the host ends. That may evict what a failed sync
  // has left in the cache, so with one, the disk comes from before: the last output has reported
  // them.
  if (!failing) simulation.kill(kServer);
  int visits = 0;
  outcomes.is_complete &=
      sim::for_each_crash_state(simulation.disk(kServer), [&](const sim::DiskState& disk) {
        outcomes.states[outcomes.failures].insert(state_of(disk, "data"));
        return ++visits < visits_max;
      });
  return number;
}

}  // namespace

RealFileSystem::RealFileSystem(const std::string& type) {
  std::string folder = fs::temp_directory_path() / "crash-oracle-XXXXXX";
  if (::mkdtemp(folder.data()) == nullptr) throw std::runtime_error("cannot create " + folder);
  folder_ = fs::canonical(folder);
  try {
    device_ = std::make_unique<Device>(folder_ / "device");
    auto disk = harness::LoopDisk::open(device_->file(), folder_ / "mount", {type});
    require(disk);
    disk_ = std::move(*disk);
  } catch (...) {
    device_.reset();
    fs::remove_all(folder_);
    throw;
  }
}

RealFileSystem::~RealFileSystem() {
  std::error_code ignored;
  fs::current_path("/", ignored);
  disk_.reset();
  device_.reset();
  fs::remove_all(folder_, ignored);
}

RealOutcome RealFileSystem::crash_after(const Calls& calls, std::uint64_t seed) {
  using enum Device::Share;
  constexpr std::array kShares = {kNothing, kSome, kSome, kAll};
  const fs::path data = folder_ / "mount/data";
  fs::remove_all(data);
  fs::create_directory(data);
  fs::current_path(data);
  device_->set_seed(seed);
  RealOutcome outcome;
  {
    Caller caller([&](bool has_errors) {
      if (has_errors) {
        device_->begin_errors(kShares[seed / 4 % 4]);
      } else {
        device_->end_errors();
      }
    });
    caller.perform(Calls{"syncfs"});
    outcome.failures = caller.perform(calls);
    device_->lose_power(kShares[seed % 4]);
    require(disk_->lose_power());
  }
  fs::current_path("/");
  require(disk_->power_on([&] { device_->power_on(); }));
  outcome.state = state_of(data);
  return outcome;
}

ModelOutcomes crash_model_after(const Calls& calls, int visits_max) {
  ModelOutcomes outcomes;
  const std::optional<std::int64_t> number = add_model_run(calls, {}, visits_max, outcomes);
  outcomes.has_failed_sync = number.has_value();
  if (number && outcomes.is_complete) add_model_run(calls, number, visits_max, outcomes);
  return outcomes;
}

int perform_on_host(const std::string& folder, const Calls& calls) {
  fs::current_path(folder);
  Caller caller([](bool has_errors) {
    std::putchar(has_errors ? kErrorsOn : kErrorsOff);
    std::fflush(stdout);
  });
  caller.perform(Calls{"syncfs"});
  fmt::print("{}{}", caller.perform(calls), kLastLine);
  std::fflush(stdout);
  return ::pause();
}

}  // namespace plumbline::oracle
