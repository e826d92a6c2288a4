#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/inputs/inputs.h"
#include "sim/linux/inputs/secrets.h"

// The environment variables of a program, each as NAME=VALUE.
namespace plumbline::inputs {

inline std::string name_of_variable(const std::string& variable) {
  return variable.substr(0, variable.find('='));
}

// Those of this process, sorted. They always include a PATH and a HOME.
std::vector<std::string> variables_of_shell();
// Both lists, sorted, with one variable for each name.
std::vector<std::string> overridden(const std::vector<std::string>& variables,
                                    const std::vector<std::string>& overrides);

// Whether it leads to a runtime or its libraries, like PATH. Each program inherits these.
bool locates_runtime(const std::string& name);
// Whether it describes the user's session, like TERM. Naming it does not pass it to a program.
bool is_of_session(const std::string& name);

// A secret gets no hash.
void add_variables(const std::vector<std::string>& variables, const Secrets& secrets,
                   Inputs& inputs);

// To find the variables that a file names. A word has letters, digits and those of `others`.
std::set<std::string> words_in(std::string text, std::string_view others);

}  // namespace plumbline::inputs
