#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "scenarios/spec/scenario.h"

// A run of a program is about the checkout in which the user works, wherever it was recorded.
namespace plumbline::scenarios {

// The absolute folder in which the program of the file `origin` runs. It is the first of these that
// has the program: the current folder or one above it, a folder above `origin`, the recorded one.
std::filesystem::path choose_folder(const ProgramSpec& program, std::string_view origin);

// The program in that folder. Paths into the former folder, in its command and its variables, now
// lead into this one.
ProgramSpec in_folder(ProgramSpec program, const std::string& folder);

// "./node.py" for an absolute path into the current folder; any other word stays.
std::string relative_to_current_folder(const std::string& word);

// What a verdict is about: "BUG=forgets server.sh in /src/toy".
std::string describe_program(const ProgramSpec& program);

}  // namespace plumbline::scenarios
