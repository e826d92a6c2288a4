#include "tests/sim/file_systems/state.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cctype>
#include <fstream>
#include <iterator>
#include <map>
#include <sstream>
#include <vector>

#include "tests/sim/file_systems/calls.h"

namespace plumbline::oracle {
namespace {

namespace fs = std::filesystem;

struct Entry {
  std::uint32_t mode = 0;  // with the type
  std::uint64_t inode = 0;
  std::string bytes = {};
};

std::string describe_bytes(const std::string& bytes) {
  std::string text;
  for (std::size_t at = 0; at < bytes.size(); at = bytes.find_first_not_of(bytes[at], at)) {
    const auto byte = static_cast<unsigned char>(bytes[at]);
    text += std::isalpha(byte) != 0 ? fmt::format("{}:{:c} ", at, byte)
                                    : fmt::format("{}:{} ", at, byte);
  }
  return text + std::to_string(bytes.size());
}

State describe(const std::map<std::string, Entry>& entries) {
  std::map<std::uint64_t, std::string> first_names;
  std::vector<std::string> parts;
  for (const auto& [path, entry] : entries) {
    const std::uint32_t mode = entry.mode & ALLPERMS;
    if (S_ISDIR(entry.mode)) {
      parts.push_back(fmt::format("{}/ {:o}", path, mode));
    } else if (const auto [first, is_new] = first_names.emplace(entry.inode, path); !is_new) {
      parts.push_back(fmt::format("{} ={}", path, first->second));
    } else if (S_ISLNK(entry.mode)) {
      parts.push_back(fmt::format("{} ->{}", path, entry.bytes));
    } else {
      parts.push_back(fmt::format("{} {:o} {}", path, mode, describe_bytes(entry.bytes)));
    }
  }
  return join_calls(parts);
}

// Each word with the name that it describes.
std::set<std::string> words_of(const State& state) {
  std::set<std::string> all;
  for (const std::string& part : split_calls(state)) {
    std::istringstream words(part);
    std::string name;
    words >> name;
    for (std::string word; words >> word;) all.insert(fmt::format("{} {}", name, word));
  }
  return all;
}

}  // namespace

State state_of(const fs::path& folder) {
  std::map<std::string, Entry> entries;
  for (const fs::path& path : fs::recursive_directory_iterator(folder)) {
    struct stat status{};
    ::lstat(path.c_str(), &status);
    Entry& entry = entries[path.lexically_relative(folder)] = {status.st_mode, status.st_ino};
    if (S_ISLNK(entry.mode)) entry.bytes = fs::read_symlink(path);
    if (!S_ISREG(entry.mode)) continue;
    std::ifstream file(path);
    entry.bytes.assign(std::istreambuf_iterator<char>(file), {});
  }
  return describe(entries);
}

State state_of(const sim::DiskState& disk, const std::string& folder) {
  std::map<std::string, Entry> entries;
  for (const auto& [path, name] : disk.names()) {
    if (!path.starts_with(folder + "/")) continue;
    Entry& entry = entries[path.substr(folder.size() + 1)];
    entry.mode = (name.attributes ? name.attributes->mode : 0) | (name.file ? 0 : S_IFDIR);
    if (!name.file) continue;
    entry.inode = name.file->id();
    entry.bytes.resize(name.file->size());
    name.file->read(0, entry.bytes);
  }
  return describe(entries);
}

State nearest_to(const State& state, const std::set<State>& states) {
  const std::set<std::string> words = words_of(state);
  std::map<std::size_t, State> by_distance;
  for (const State& other : states) {
    std::vector<std::string> different;
    std::ranges::set_symmetric_difference(words, words_of(other), std::back_inserter(different));
    by_distance.emplace(different.size(), other);
  }
  return by_distance.begin()->second;
}

}  // namespace plumbline::oracle
