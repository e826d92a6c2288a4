#pragma once

#include <optional>
#include <string>

#include "nodes/base/ids.h"
#include "nodes/controller/namespaces/command.h"

namespace plumbline::controller {

// Why a request has failed, by HTTP or gRPC. Except with status 504, it has had no effect.
struct Refusal {
  int status = 400;
  std::string why;                   // for people
  std::optional<Revision> revision;  // of the state that has refused it
};

inline Refusal refusal_of(const namespaces::Problem& problem) {
  return {problem.is_too_large ? 413 : 400, problem.text};
}

inline Refusal unknown_revision(Revision revision) {
  return {410, "the history does not have revision " + std::to_string(revision.value) +
                   "; read the current state"};
}

}  // namespace plumbline::controller
