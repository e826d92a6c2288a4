#include "tests/support/scripts.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>

namespace plumbline::testing {
namespace {

// The same text with the output as it is now.
std::string run_all(const std::string& text, const RunBlock& run) {
  std::istringstream in(text);
  std::string result;
  std::vector<std::string> commands;
  for (std::string line; std::getline(in, line);) {
    result += line + "\n";
    if (line == "----") {
      result += run(commands) + "\n";
      commands.clear();
      // What was written there before, up to the empty line that ends it.
      while (std::getline(in, line) && !line.empty()) continue;
    } else if (!line.empty() && line[0] != '#') {
      commands.push_back(line);
    }
  }
  while (result.ends_with("\n\n")) result.pop_back();
  return result;
}

}  // namespace

std::vector<std::string> script_names() {
  std::vector<std::string> names;
  std::error_code none;
  for (const auto& file : std::filesystem::directory_iterator("testdata", none)) {
    if (file.path().extension() == ".txt") names.push_back(file.path().stem().string());
  }
  std::sort(names.begin(), names.end());
  return names;
}

void expect_script(const std::string& name, const RunBlock& run) {
  const std::string path = "testdata/" + name + ".txt";
  std::ifstream in(path);
  const std::string written((std::istreambuf_iterator<char>(in)), std::istreambuf_iterator<char>());
  const std::string printed = run_all(written, run);
  if (std::getenv("PLUMBLINE_REWRITE") != nullptr) {
    std::ofstream(path) << printed;
    return;
  }
  EXPECT_EQ(printed, written) << path;
}

}  // namespace plumbline::testing
