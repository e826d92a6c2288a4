#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "nodes/base/hash.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/host.h"

namespace plumbline::supervisor {
namespace {

namespace fs = std::filesystem;

// For a path that began at an open folder.
std::string with_own_ids(const Program& program, const fs::path& path) {
  fs::path own;
  for (const std::string part : path) {
    const bool is_id = own == "/proc" || own.filename() == "task";
    const auto found = std::ranges::find_if(program.threads, [&](const auto& entry) {
      return is_id && std::to_string(entry.second.tid()) == part;
    });
    own /= found == program.threads.end() ? part : std::to_string(found->first);
  }
  return own;
}

}  // namespace

std::optional<std::string> path_in_proc(const Program& program, std::string path,
                                        bool was_relative) {
  if (path.starts_with(kProcLists)) path.erase(0, path.find("/proc"));
  if (!(path + "/").starts_with("/proc/")) return std::nullopt;
  path = fs::path(path + "/").lexically_normal().parent_path();
  return was_relative ? with_own_ids(program, path) : path;
}

std::string list_ids(const Program& program, const Thread* owner) {
  const fs::path folder = fmt::format("{}{}-{}/proc", kProcLists, program.host->node,
                                      owner == nullptr ? 0 : owner->process);
  fs::create_directories(folder);
  std::set<std::pair<fs::path, fs::path>> missing;
  if (owner == nullptr) missing.emplace(folder / "self", "/proc/self");
  for (const auto& [id, thread] : program.threads) {
    if (thread.process == (owner == nullptr ? id : owner->process))
      missing.emplace(folder / std::to_string(id), fmt::format("/proc/{}", thread.tid()));
  }
  // Links that are still right stay, because another thread may be reading the folder.
  for (const auto& link : fs::directory_iterator(folder)) {
    if (missing.erase({link.path(), fs::read_symlink(link)}) == 0) fs::remove(link);
  }
  for (const auto& [link, target] : missing) fs::create_symlink(target, link);
  return folder;
}

std::optional<std::string> text_of_host_file(Program& program, const Thread& reader,
                                             const std::string& name) {
  if (name == "/mounts") return "/dev/root / ext4 rw,relatime 0 0\n";
  if (name == "/mountinfo") return "1 1 8:1 / / rw,relatime - ext4 /dev/root rw\n";
  if (name == "/sys/kernel/hostname") return program.host->name() + "\n";
  if (name != "/sys/kernel/random/uuid") return std::nullopt;
  return uuid_line(hash_name(program.scheduler.random_bytes(reader.process, 16)));
}

}  // namespace plumbline::supervisor
