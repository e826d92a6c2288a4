#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "scenarios/spec/scenario.h"
#include "scenarios/subjects/command/crash_points/call_log.h"

// A saved case names its calls, because their numbers change with each edit of the program.
namespace plumbline::crash {

// The names of the calls of one log. Invariant: find(name_of_call(i)) == i.
class CallNames {
 public:
  // `folder` is that of call_text.h. REQUIRES: the log is complete, and outlives this.
  CallNames(const CallLog& log, std::string folder);

  scenarios::SavedCall name_of_call(std::size_t index) const;
  // Similar paths count only if no call of that kind has the path itself.
  std::optional<std::size_t> find(const scenarios::SavedCall& saved) const;

 private:
  const CallLog& log_;
  const std::string folder_;
  std::vector<std::pair<std::int64_t, std::int64_t>> numbers_;  // both of each SavedCall
};

// The program as it is now.
struct PresentProgram {
  std::shared_ptr<CallLog> work;
  std::string folder;
  // Null if that recovery fails.
  std::function<std::shared_ptr<CallLog>(const scenarios::CrashPoint&)> recover;
  // Whether these losses of power lead to a failure. The log has the last of them.
  std::function<bool(const std::vector<scenarios::CrashPoint>&, CallLog&)> fails;
  std::string search;  // the command that checks all cases
};

// Gives a saved case the numbers that its calls have now, and sets `moved` or `missing`. The disks
// of a point have no names. So if the point has changed, this takes the nearest one that fails.
void find_saved_case(const PresentProgram& program, scenarios::CrashSpec& spec);

}  // namespace plumbline::crash
