#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "scenarios/subjects/command/crash_points/call_log.h"
#include "scenarios/subjects/command/crash_points/cause.h"
#include "scenarios/subjects/command/crash_points/finding.h"

// How a real file system gets a failure. `folder` is that of call_text.h.
namespace plumbline::crash {

inline constexpr const char* kStepsFile = "steps.json";

struct RealSteps {
  std::string obstacle = {};  // why there are no steps; it continues "the failure "
  // Lines that call the functions of ../reproducer/functions.sh.
  std::string failure = {};
  std::string control = {};
  std::string calls = {};  // the decisive ones, as strace prints them
};

// `printed` is the output of the work, at least up to the point.
RealSteps steps_of_power_loss(CallLog& log, std::size_t point, const sim::CrashCase& lost,
                              const Cause& cause, std::string_view printed,
                              const std::string& folder);

// REQUIRES: the log is complete, and has the call `index`.
RealSteps steps_of_failed_call(const CallLog& log, std::size_t index,
                               sim::CallFailure::Kind failure, Afterwards afterwards,
                               const std::string& folder);

// The content of kStepsFile, and back.
std::string to_json(const RealSteps& steps);
RealSteps parse_steps(const std::string& json);

}  // namespace plumbline::crash
