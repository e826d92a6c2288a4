#pragma once

#include <compare>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "scenarios/processes/hosts/loop_disk.h"
#include "tests/sim/file_systems/calls.h"
#include "tests/sim/file_systems/device.h"
#include "tests/sim/file_systems/state.h"

// What a loss of power leaves after some calls. All of this throws std::runtime_error if the
// machine fails.
namespace plumbline::oracle {

struct RealOutcome {
  std::string failures;  // as Caller::perform() returns them
  State state;

  friend auto operator<=>(const RealOutcome&, const RealOutcome&) = default;
};

// A new file system with default options, on a Device. REQUIRES: this process has a mount namespace
// of its own.
class RealFileSystem {
 public:
  explicit RealFileSystem(const std::string& type);
  ~RealFileSystem();
  RealFileSystem(const RealFileSystem&) = delete;
  RealFileSystem& operator=(const RealFileSystem&) = delete;

  // With the seed 0, failed writes store nothing, and the device loses all of its cache.
  RealOutcome crash_after(const Calls& calls, std::uint64_t seed);

 private:
  std::filesystem::path folder_;
  std::unique_ptr<Device> device_;
  std::unique_ptr<harness::LoopDisk> disk_;
};

struct ModelOutcomes {
  // By the failures of the calls. A failing call succeeds if the kernel has written its pages
  // before.
  std::map<std::string, std::set<State>> states;
  std::string failures;  // if that call fails
  bool has_failed_sync = false;
  bool is_complete = true;  // otherwise the model has too many states to list them all
};

// Runs this program on a simulated host, with kPerformCommand and the calls as its arguments.
// REQUIRES: at most one call is failing.
ModelOutcomes crash_model_after(const Calls& calls, int visits_max);

constexpr std::string_view kPerformCommand = "perform";
// Makes the calls in this folder, prints their failures, and waits for its end.
int perform_on_host(const std::string& folder, const Calls& calls);

}  // namespace plumbline::oracle
