#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/inputs/folder_view.h"

// What the simulator and the supervisor tell each other about core files.
namespace plumbline::supervisor {

// It is given before the programs start. A fatal signal then leaves the core file NODE.core, which
// replaces that of an earlier one. The cores of living processes are named NODE-PROCESS.core.
struct CoreOrder {
  std::string folder = {};  // canonical, and made when it is needed; empty: no cores at all
  std::string node = {};    // empty: each node, but not the clients
  bool includes_hangs = false;
  std::uint64_t bytes_max = 0;  // of each core with its copies; with 0, it is only reported
  inputs::FolderView view = {};
  std::string race_file = {};  // see race_notes.h; it needs none of the above

  bool includes(std::string_view name) const {
    return !folder.empty() && (node.empty() || node == name);
  }
};

struct CoreFile {
  std::string path;
  std::string executable = {};
  std::vector<std::string> library_folders = {};  // where a debugger might not look by itself
  std::int64_t process = 0;                       // the id that the program knows
  std::string command = {};
  std::int64_t threads = 0;
  int signal = 0;                    // 0 if the process lives
  std::uint64_t bytes_left_out = 0;  // of its memory
  std::string error = {};            // why there is no file
  std::string root = {};             // of the host's image, in which a debugger finds libraries
};

}  // namespace plumbline::supervisor
