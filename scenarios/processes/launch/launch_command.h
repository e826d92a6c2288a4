#pragma once

#include <map>
#include <string>

#include "nodes/base/result.h"

namespace plumbline::harness {

std::string quote_for_shell(const std::string& word);

// Replaces each {placeholder} of a shell command by its value, quoted for the shell where needed.
// ${variable} stays. Errors: kInvalid, for a placeholder that has no value.
Result<std::string> fill_in(const std::string& command,
                            const std::map<std::string, std::string>& values);

}  // namespace plumbline::harness
