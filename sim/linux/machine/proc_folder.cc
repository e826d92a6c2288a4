#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/host.h"

namespace plumbline::supervisor {
namespace {

namespace fs = std::filesystem;

// For the path of an open folder.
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

// The kernel would find its own ids and files after a link such as /etc/mtab. It finds the right
// descriptors of the process itself.
std::string follow_into_proc(const std::string& path) {
  constexpr int kLinksMax = 8;
  fs::path next = path;
  std::error_code is_no_link;
  for (int i = 0; i < kLinksMax; ++i) {
    next = (next.parent_path() / fs::read_symlink(next, is_no_link)).lexically_normal();
    if (is_no_link || next.native().contains("self/fd")) break;
    if (next.native().starts_with("/proc/")) return next;
  }
  return path;
}

}  // namespace

std::optional<std::string> path_in_proc(const Program& program, const Thread& thread, int folder,
                                        const std::string& given, bool follows_link) {
  std::string path = given.starts_with('/') ? "" : absolute_path(thread, folder, "");
  if (path.starts_with("/proc/")) path = with_own_ids(program, path);
  path += given;
  if (path.starts_with(kProcLists)) path.erase(0, path.find("/proc"));
  if (follows_link && !path.starts_with("/proc/")) path = follow_into_proc(path);
  if (!(path + "/").starts_with("/proc/") && !is_in_cgroups(program, path)) return std::nullopt;
  return fs::path(path + "/").lexically_normal().parent_path();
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

std::optional<std::string> text_of_host_file(const Host& host, const Thread* owner,
                                             const std::string& name) {
  for (const auto& model : host.models) {
    if (auto text = model->text_in_proc(owner, name)) return text;
  }
  if (name == "/sys/kernel/hostname") return host.name() + "\n";
  if (owner != nullptr && name == "/cgroup") return "0::/\n";
  if (owner != nullptr || name != "/cgroups") return std::nullopt;
  // Java takes the hierarchy 0 for the sign of version 2.
  std::string text = "#subsys_name\thierarchy\tnum_cgroups\tenabled\n";
  for (const char* controller : {"cpuset", "cpu", "cpuacct", "blkio", "memory", "pids"})
    text += fmt::format("{}\t0\t1\t1\n", controller);
  return text;
}

}  // namespace plumbline::supervisor
