#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/result.h"

namespace plumbline::harness {

// The shell that the first line of a script names.
struct Interpreter {
  std::string name = "sh";
  // The command that starts it, up to its option -c. Empty for /bin/sh without options.
  std::vector<std::string> words = {};
};

// Errors: kInvalid for a program that cannot run functions of the shell; the detail continues a
// sentence that begins with the name of the script.
Result<Interpreter> interpreter_of(std::string_view script);

}  // namespace plumbline::harness
