#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

// Tests whose commands and results stand in a file, one below the other. A file is a list of
// blocks:
//
//   # what the block is about      any number of comment lines
//   put k v                        commands, one a line
//   ----
//   revision 2                     what they print, up to an empty line
//
// PLUMBLINE_REWRITE=1 writes what they print now into the files; read the difference before keeping
// it.
namespace plumbline::testing {

// The names of testdata/*.txt, without the ending.
std::vector<std::string> script_names();

// Runs the commands of one block, and returns what they print.
using RunBlock = std::function<std::string(const std::vector<std::string>& commands)>;

// Runs a script; its text must be what it prints now.
void expect_script(const std::string& name, const RunBlock& run);

// The same with a new `Script`, whose method `run` takes one command and returns what it prints.
template <class Script>
void expect_script(const std::string& name) {
  Script script;
  expect_script(name, [&](const std::vector<std::string>& commands) {
    std::string text;
    for (const std::string& command : commands) text += script.run(command);
    return text;
  });
}

}  // namespace plumbline::testing

// Declares a suite whose tests run once for each script. GetParam() returns the script's name.
// NOLINTBEGIN(bugprone-macro-parentheses): the argument is the name of a class
#define PLUMB_SCRIPT_SUITE(Suite)                                                     \
  class Suite : public ::testing::TestWithParam<std::string> {};                      \
  INSTANTIATE_TEST_SUITE_P(Testdata, Suite,                                           \
                           ::testing::ValuesIn(::plumbline::testing::script_names()), \
                           [](const auto& script) { return script.param; })
// NOLINTEND(bugprone-macro-parentheses)
