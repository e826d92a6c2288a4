#include "scenarios/explore/crash_cores.h"

#include <cstdint>
#include <filesystem>

#include "scenarios/programs/failures/inspectable.h"
#include "scenarios/run/run_inputs.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint64_t kCrashCoreMib = 64;

}  // namespace

void order_crash_cores(RunRequest& request, const std::string& directory) {
  if (!programs::is_supervised(request.scenario)) return;
  const std::filesystem::path folder = std::filesystem::path(directory) / programs::kCoresFolder;
  std::error_code ignored;
  std::filesystem::remove_all(folder, ignored);  // those of another build
  // A saved run may be published, and a core has all variables of its process.
  const bool is_secret = has_secret(request.scenario.program->start_inputs);
  programs::order_cores(request,
                        {.folder = folder, .bytes_max = is_secret ? 0 : kCrashCoreMib << 20});
}

std::vector<std::string> describe_crash_cores(SimRun& run) {
  std::vector<std::string> notes;
  if (!programs::is_supervised(run.cluster().scenario())) return notes;
  const programs::Inspectable& cluster = programs::inspectable_of(run);
  for (const programs::Core& core : cluster.cores()) {
    const std::string crash = "signal " + std::to_string(core.file.signal) + " on " + core.node +
                              " at " + seconds_text(core.at);
    const std::string remedy = "; replay --core " + core.node + " writes ";
    if (!core.file.error.empty()) {
      notes.push_back(crash + " left no core file: " + core.file.error);
    } else if (cluster.core_order().bytes_max == 0) {
      notes.push_back(crash + " left no core file, because that would hold a secret variable" +
                      remedy + "one");
    } else if (core.file.bytes_left_out > 0) {
      notes.push_back(crash + " left a core file that is cut at " + std::to_string(kCrashCoreMib) +
                      " MiB, and lacks " + std::to_string((core.file.bytes_left_out >> 20) + 1) +
                      " MiB" + remedy + "a whole one; open this one with: " + core.gdb_command());
    } else {
      notes.push_back(crash + " left a core file; open it with: " + core.gdb_command());
    }
  }
  return notes;
}

}  // namespace plumbline::scenarios
