#pragma once

#include <string>

namespace plumbline::ctl {

// How a command ended. Scripts depend on the exit codes and on the names in JSON.
enum class Outcome {
  kDone,
  kAbsent,       // the key has no value
  kRefused,      // a definite no: it had no effect
  kUsage,        // the command line is wrong
  kUnreachable,  // no server could do it in time: it had no effect
  kUnknown,      // a change was sent and its answer was lost: it may have taken effect, or may yet
};

// Thrown to end a command, but never on a fiber. with_session() reports it.
struct Failure {
  Outcome outcome;
  std::string message;
};

constexpr int exit_code(Outcome outcome) {
  switch (outcome) {
    case Outcome::kDone: return 0;
    case Outcome::kAbsent:
    case Outcome::kRefused: return 1;
    case Outcome::kUsage: return 2;
    case Outcome::kUnreachable: return 3;
    case Outcome::kUnknown: return 4;
  }
  return 2;
}

constexpr const char* name_of(Outcome outcome) {
  switch (outcome) {
    case Outcome::kDone: return "done";
    case Outcome::kAbsent: return "absent";
    case Outcome::kRefused: return "refused";
    case Outcome::kUsage: return "usage";
    case Outcome::kUnreachable: return "unreachable";
    case Outcome::kUnknown: return "unknown";
  }
  return "?";
}

constexpr const char* kChangePending = "another change of the members is not complete; try again";
constexpr const char* kMembersDiffer =
    "the members have changed meanwhile; see `plumbctl members`, and try again";
constexpr const char* kMemberLags =
    "the member lags too far; see `plumbctl status`, and try again when its lag is small";
constexpr const char* kAnswerLost =
    "the request was sent and its answer was lost: it may have taken effect, or may yet";
constexpr const char* kMayHaveEffect = "; the request may have taken effect, or may yet";
constexpr const char* kNoLeader = "there is no leader: a majority of the members must run";

}  // namespace plumbline::ctl
