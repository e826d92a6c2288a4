#include "sim/linux/supervisor/inputs.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

#include "nodes/base/assert.h"
#include "sim/linux/protocol/sdk_paths.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/host.h"

namespace plumbline::supervisor {
namespace {

bool is_below(const std::string& path, const std::string& folder) {
  return path.starts_with(folder) && (path.size() == folder.size() || path[folder.size()] == '/');
}

// Otherwise the supervisor or the run itself makes what is there.
bool is_of_machine(const Program& program, const std::string& path) {
  if (path.starts_with("/dev/shm/") || path.starts_with("/run/media/")) return true;
  if (is_below(path, "/proc") || is_below(path, "/sys") || is_below(path, "/dev")) return false;
  return program.host == nullptr || (!is_below(path, "/run") && !names_sdk_library(path) &&
                                     std::ranges::count(kNameFiles, path) == 0);
}

// The innermost mount of the host's layout that has the path, or null.
const HostMount* mount_with(const Program& program, const std::string& path) {
  if (program.host == nullptr || !program.host->is_server()) return nullptr;
  const HostMount* found = nullptr;
  for (const HostMount& mount : program.host->layout().mounts) {
    if (is_below(path, mount.target) && (!found || found->target.size() <= mount.target.size()))
      found = &mount;
  }
  return found;
}

// Empty unless the machine has what is there. The digest of an image stands for all its files.
std::string path_on_machine(const Program& program, const std::string& path) {
  if (const HostMount* const mount = mount_with(program, path)) {
    const bool has_source = mount->kind == HostMount::Kind::kOfMachine && !mount->source.empty();
    return has_source ? mount->source + path.substr(mount->target.size()) : "";
  }
  const bool has_image = program.host != nullptr && program.host->has_image();
  return !has_image && is_of_machine(program, path) ? path : "";
}

void add_input(Program& program, const std::string& path) {
  PLUMB_ASSERT(path.starts_with('/'), path);
  if (program.known_inputs.insert(path).second) program.new_inputs.push_back(path);
}

// A ".." stays, because it may follow a symbolic link.
std::string without_idle_parts(std::string path) {
  path += '/';
  for (const std::string_view part : {"/./", "//"}) {
    for (std::size_t at = 0; (at = path.find(part, at)) != std::string::npos;)
      path.erase(at, part.size() - 1);
  }
  if (path.size() > 1) path.pop_back();
  return path;
}

}  // namespace

bool note_path_of_call(Program& program, const Thread& thread, const Call& call) {
  const CallRow& row = row_of(call.number);
  const int index = row.path_index();
  if (index < 0 || row.arguments[index] == Argument::kPath || call.args[index] == 0) return false;
  const Argument use = row.arguments[index];
  const Word flags = use == Argument::kOpened ? call.args[index + 1] : 0;
  if (flags & (O_WRONLY | O_TRUNC)) return false;
  const std::string given = thread.read_text(call.args[index]);
  if (given.empty()) return false;
  const std::string path =
      without_idle_parts(absolute_path(thread, index == 0 ? AT_FDCWD : call.int_arg(0), given));
  const std::string input = path_on_machine(program, path);
  if (!input.starts_with('/')) return false;
  struct stat file{};
  const bool is_used = use != Argument::kAsked && ::stat(path.c_str(), &file) == 0;
  const bool may_list = is_used && S_ISDIR(file.st_mode) && (flags & O_PATH) == 0;
  add_input(program, may_list && input != "/" ? input + "/" : input);
  const auto has_path = [&](const std::string& folder) { return is_below(path, folder); };
  const bool is_on_disk =
      mount_with(program, path) != nullptr ||
      (program.host != nullptr && std::ranges::any_of(program.host->host_folders, has_path));
  return !is_used && !is_on_disk && (flags & O_CREAT) == 0;
}

void note_executable(Program& program, const Thread& thread) {
  std::error_code error;
  note_input(program,
             std::filesystem::read_symlink(fmt::format("/proc/{}/exe", thread.tid()), error));
}

void note_input(Program& program, const std::string& path, bool is_folder) {
  const std::string input = path_on_machine(program, path);
  if (input.starts_with('/')) add_input(program, is_folder ? input + "/" : input);
}

}  // namespace plumbline::supervisor
