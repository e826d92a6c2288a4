#pragma once

#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "sim/linux/inputs/inputs.h"

namespace plumbline::reproducer {

struct TextFile {
  std::string path;  // from the folder in which the commands start
  std::string text;
  bool is_executable = false;
};

// What another machine needs to run the commands.
struct Needs {
  std::set<std::string> packages = {};   // "git 2.56.0"
  std::vector<TextFile> files = {};      // the script has these
  std::vector<std::string> others = {};  // files of the user that it does not have
};

// Reads the inputs of a run in `folder`, and the records of dpkg, conda and npm above each of them.
// `commands` are the lines for the shell.
Needs find_needs(const inputs::Inputs& inputs, const std::filesystem::path& folder,
                 const std::string& commands);

}  // namespace plumbline::reproducer
