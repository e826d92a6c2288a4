#pragma once

#include <filesystem>
#include <memory>
#include <set>
#include <string>

#include "real/harness/hosts/loop_disk.h"
#include "tests/sim/file_systems/calls.h"
#include "tests/sim/file_systems/state.h"

// What a loss of power leaves after some calls. All of this throws std::runtime_error if the
// machine fails.
namespace plumbline::oracle {

struct RealOutcome {
  std::string failures;  // as Caller::perform() returns them
  State state;
};

// A new file system with default options, in a temporary folder. REQUIRES: this process has a mount
// namespace of its own.
class RealFileSystem {
 public:
  explicit RealFileSystem(const std::string& type);
  ~RealFileSystem();
  RealFileSystem(const RealFileSystem&) = delete;
  RealFileSystem& operator=(const RealFileSystem&) = delete;

  RealOutcome crash_after(const Calls& calls);

 private:
  std::filesystem::path folder_;
  std::unique_ptr<harness::LoopDisk> disk_;
};

struct ModelOutcomes {
  std::string failures;
  std::set<State> states;
  bool is_complete = false;  // otherwise the model has too many states to list them all
};

// Runs this program on a simulated host, with kPerformCommand and the calls as its arguments.
ModelOutcomes crash_model_after(const Calls& calls, int visits_max);

constexpr std::string_view kPerformCommand = "perform";
// Makes the calls in this folder, prints their failures, and waits for its end.
int perform_on_host(const std::string& folder, const Calls& calls);

}  // namespace plumbline::oracle
