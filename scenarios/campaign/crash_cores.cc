#include "scenarios/campaign/crash_cores.h"

#include "scenarios/subjects/common/failures/inspectable.h"

namespace plumbline::scenarios {

void watch_crashes(RunRequest& request) {
  if (programs::is_supervised(request.scenario))
    programs::order_cores(request, {.folder = programs::kCoresFolder, .bytes_max = 0});
}

std::vector<std::string> offer_crash_cores(SimRun& run, const std::string& replay) {
  std::vector<std::string> notes;
  if (!programs::is_supervised(run.cluster().scenario())) return notes;
  for (const programs::Core& core : programs::inspectable_of(run).cores()) {
    notes.push_back("signal " + std::to_string(core.file.signal) + " on " + core.node + " at " +
                    seconds_text(core.at) + "; for its core file, run: " + replay + " --core " +
                    core.node);
  }
  return notes;
}

}  // namespace plumbline::scenarios
