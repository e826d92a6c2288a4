#include "scenarios/subjects/maelstrom/process_tree.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <vector>

namespace plumbline::programs {
namespace {

struct ProcessEntry {
  pid_t id = 0;
  char state = 0;
  std::int64_t ticks = 0;  // with those of its children that have ended
};

std::vector<ProcessEntry> tree_of(pid_t root) {
  std::vector<ProcessEntry> tree;
  std::map<pid_t, std::vector<ProcessEntry>> children;
  std::error_code error;
  for (const auto& folder : std::filesystem::directory_iterator("/proc", error)) {
    ProcessEntry process{std::atoi(folder.path().filename().c_str())};
    std::string line;
    if (process.id == 0 || !std::getline(std::ifstream(folder.path() / "stat"), line)) continue;
    std::istringstream fields(line.substr(line.rfind(')') + 1));
    pid_t parent = 0;
    fields >> process.state >> parent;
    for (std::int64_t field = 5, value = 0; field <= 17 && fields >> value; ++field)
      process.ticks += field >= 14 ? value : 0;
    (process.id == root ? tree : children[parent]).push_back(process);
  }
  for (std::size_t i = 0; i < tree.size(); ++i) {
    for (const ProcessEntry& child : children[tree[i].id]) tree.push_back(child);
  }
  return tree;
}

}  // namespace

TreeUse use_of_tree(pid_t root) {
  TreeUse use;
  for (const ProcessEntry& process : tree_of(root)) {
    use.computed = use.computed + seconds(process.ticks) / ::sysconf(_SC_CLK_TCK);
    if (process.state == 'R' || process.state == 'D') use.is_asleep = false;
  }
  return use;
}

std::set<std::string> files_of_tree(pid_t root, bool with_root) {
  std::set<std::string> files;
  for (const ProcessEntry& process : tree_of(root)) {
    if (process.id == root && !with_root) continue;
    const std::filesystem::path folder = "/proc/" + std::to_string(process.id);
    std::ifstream maps(folder / "maps");
    for (std::string line; std::getline(maps, line);) {
      const std::size_t path = line.find('/');
      if (path != line.npos && line.find(" r-x") < path) files.insert(line.substr(path));
    }
    std::ifstream words(folder / "cmdline");
    for (std::string word; std::getline(words, word, '\0');) {
      std::error_code error;
      const std::filesystem::path file = std::filesystem::canonical(folder / "cwd" / word, error);
      if (!error && !word.empty()) files.insert(file);
    }
  }
  return files;
}

}  // namespace plumbline::programs
