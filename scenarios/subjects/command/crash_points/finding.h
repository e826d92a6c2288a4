#pragma once

#include <functional>
#include <string>

#include "scenarios/subjects/command/crash_points/call_log.h"
#include "scenarios/subjects/command/crash_points/cause.h"

// What a report says about a wrong disk. `folder` is that of call_text.h.
namespace plumbline::crash {

inline constexpr const char* kCrashFile = "crash.json";

struct Finding {
  std::string cause;         // for the identity: the same for all disks with this mistake
  std::string sentence;      // continues "the check fails "
  std::string json;          // for kCrashFile; see reports/FORMAT.md
  std::string callers = {};  // lines with the stack of each blamed call that has one
  Cause blamed = {};         // of a loss of power
};

// These two give Finding::cause. `is_recovery`: the log is that of a recovery from an earlier loss
// of power.
std::string name_of_cause(const CallLog& log, const Cause& cause, bool is_recovery,
                          const std::string& folder);
std::string name_of_failed_call(const sim::FileCall& call, const std::string& folder);

// Whether a failure with this Finding::cause has been reported.
using IsKnown = std::function<bool(const std::string& cause)>;

// Finds the cause of a wrong disk. For the callers of a new one, it lets the log run again.
Finding explain_power_loss(CallLog& log, std::size_t point, const CrashedDisk& crashed,
                           const IsWrong& is_wrong, const IsKnown& is_known, bool is_recovery,
                           const std::string& folder);

// What lies between the end of a work in which a call has failed, and its check.
enum class Afterwards { kRestart, kRestartFromCache, kLossOfPower, kLossAfterRecovery };

// REQUIRES: the log has the call `index`.
Finding explain_failed_call(const CallLog& log, std::size_t index, sim::CallFailure::Kind failure,
                            Afterwards afterwards, const std::string& folder);

}  // namespace plumbline::crash
