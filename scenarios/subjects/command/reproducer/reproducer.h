#pragma once

#include <string>

#include "scenarios/spec/scenario.h"
#include "scenarios/subjects/command/crash_points/real_steps.h"
#include "scenarios/subjects/command/reproducer/needs.h"

namespace plumbline::reproducer {

inline constexpr const char* kScriptFile = "reproduce.sh";
inline constexpr const char* kTextFile = "issue.md";

// A failure of `plumbline crash --run`. REQUIRES: its steps have no obstacle.
struct Failure {
  scenarios::Scenario scenario;
  std::string sentence;  // of its verdict
  crash::RealSteps steps;
  Needs needs;
};

// The setup, the work and the check, each after its name.
std::string commands_of(const scenarios::ProgramSpec& program);

// The contents of the two files. They depend on nothing but the argument.
std::string script_of(const Failure& failure);
std::string text_of(const Failure& failure);

}  // namespace plumbline::reproducer
