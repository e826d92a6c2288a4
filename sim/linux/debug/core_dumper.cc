#include "sim/linux/debug/core_dumper.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <iterator>
#include <map>
#include <set>

#include "sim/linux/debug/core_memory.h"
#include "sim/linux/images/file_table.h"
#include "sim/linux/inputs/whole_file.h"
#include "sim/linux/supervisor/host.h"

namespace plumbline::supervisor {
namespace {

namespace fs = std::filesystem;

constexpr int kSignalsWithCore[] = {SIGQUIT, SIGILL,  SIGTRAP, SIGABRT, SIGBUS,
                                    SIGFPE,  SIGSEGV, SIGSYS,  SIGXCPU, SIGXFSZ};
constexpr const char* kCopiesSuffix = ".files";

std::string read_in_proc_of(pid_t thread, const char* name) {
  return inputs::bytes_of_file(fmt::format("/proc/{}/{}", thread, name));
}

std::string command_line_of(pid_t thread) {
  std::string line = read_in_proc_of(thread, "cmdline");
  std::ranges::replace(line, '\0', ' ');
  return line.substr(0, line.find_last_not_of(' ') + 1);
}

// Only the thread that has used up the CPU time of a step still runs.
CoreThread thread_for_core(const Thread& thread) {
  CoreThread stopped{thread.id, thread.registers()};
  if (::ptrace(PTRACE_GETFPREGS, thread.tid(), 0, &stopped.float_registers) == 0 ||
      ::ptrace(PTRACE_INTERRUPT, thread.tid(), 0, 0) != 0)
    return stopped;
  TEMP_FAILURE_RETRY(::waitpid(thread.tid(), nullptr, __WALL));
  ::ptrace(PTRACE_GETREGS, thread.tid(), 0, &stopped.registers);
  ::ptrace(PTRACE_GETFPREGS, thread.tid(), 0, &stopped.float_registers);
  return stopped;
}

CoreProcess process_for_core(const Program& program, const Thread& first) {
  CoreProcess process{.id = first.process,
                      .parent = program.family.at(first.process).parent,
                      .name = name_of_thread(program.real_pids.at(first.process)),
                      .command = command_line_of(first.tid()),
                      .auxiliary_vector = first.auxiliary_vector,
                      .threads = {thread_for_core(first)}};
  for (const auto& [id, thread] : program.threads) {
    if (thread.process == first.process && id != first.id && !thread.has_exited)
      process.threads.push_back(thread_for_core(thread));
  }
  return process;
}

// An overlay gives a file of the machine another device and inode.
bool looks_like_same_file(const fs::path& one, const fs::path& other) {
  struct stat a{};
  struct stat b{};
  return ::stat(one.c_str(), &a) == 0 && ::stat(other.c_str(), &b) == 0 && S_ISREG(a.st_mode) &&
         a.st_size == b.st_size && a.st_mtim.tv_sec == b.st_mtim.tv_sec &&
         a.st_mtim.tv_nsec == b.st_mtim.tv_nsec;
}

void add_library_folder(const fs::path& library, std::vector<std::string>& folders) {
  const std::string folder = library.parent_path();
  if (!folder.starts_with("/usr/lib") && !folder.starts_with("/lib") &&
      std::ranges::count(folders, folder) == 0)
    folders.push_back(folder);
}

}  // namespace

CoreDumper::CoreDumper(CoreOrder order)
    : order_(std::move(order)),
      machine_(order_.folder.empty() ? -1 : ::open("/", O_PATH | O_CLOEXEC)) {}

std::optional<std::string> CoreDumper::name_if_ordered(const Program& program) const {
  if (program.host != nullptr && !program.host->is_server()) return std::nullopt;
  const std::string name = program.host != nullptr ? program.host->name() : order_.node;
  return order_.includes(name) ? std::optional(name) : std::nullopt;
}

void CoreDumper::dump_crash(const Program& program, const Thread& thread, const siginfo_t& signal) {
  const std::optional<std::string> name = name_if_ordered(program);
  if (name && std::ranges::count(kSignalsWithCore, signal.si_signo) > 0)
    dump(program, thread, *name, signal);
}

void CoreDumper::dump_all(const Program& program) {
  const std::optional<std::string> name = name_if_ordered(program);
  std::set<ThreadId> processes;
  for (const auto& [id, thread] : program.threads) {
    if (name && !thread.has_exited && processes.insert(thread.process).second)
      dump(program, thread, fmt::format("{}-{}", *name, thread.process), std::nullopt);
  }
}

void CoreDumper::dump_hang(const Program& program, const Stopped& stopped) {
  if (stopped.kind == "hang" && order_.includes_hangs) dump_all(program);
}

void CoreDumper::dump(const Program& program, const Thread& first, const std::string& name,
                      const std::optional<siginfo_t>& signal) {
  CoreProcess process = process_for_core(program, first);
  process.signal = signal;
  const ProcessMemory memory(first.tid());
  CoreFile core{.path = order_.folder + "/" + name + ".core",
                .process = process.id,
                .command = process.command,
                .threads = std::ssize(process.threads),
                .signal = signal ? signal->si_signo : 0};
  if (program.host != nullptr && program.host->has_image())
    core.root = program.host->layout().image + images::kRootName;
  if (!memory.is_readable()) {
    core.error = "this machine gives no access to the memory of the process in /proc";
  } else if (order_.bytes_max > 0) {
    write(std::move(process), memory, first.tid(), core);
  }
  written_.push_back(std::move(core));
}

std::optional<std::string> CoreDumper::find_on_machine(const std::string& path,
                                                       const std::string& source,
                                                       const CoreFile& core) const {
  const std::string real = core.root.empty() ? order_.view.real_path(path) : core.root + path;
  return looks_like_same_file(source, on_machine(real)) ? std::optional(real) : std::nullopt;
}

std::optional<std::string> CoreDumper::find_for_debugger(const std::string& path,
                                                         const std::string& source,
                                                         const CoreFile& core,
                                                         std::uint64_t& room) const {
  if (auto real = find_on_machine(path, source, core)) return real;
  std::error_code error;
  const std::uint64_t size = fs::file_size(source, error);
  if (error || size > room / 2) return std::nullopt;
  const fs::path copy = fs::path(core.path + kCopiesSuffix) / fs::path(path).filename();
  fs::create_directories(on_machine(copy.parent_path()), error);
  if (!fs::copy_file(source, on_machine(copy), error)) return std::nullopt;
  room -= size;
  return copy;
}

void CoreDumper::write(CoreProcess process, const ProcessMemory& memory, pid_t thread,
                       CoreFile& core) const {
  std::error_code error;
  fs::create_directories(on_machine(order_.folder), error);
  for (const char* suffix : {"", kCopiesSuffix})
    fs::remove_all(on_machine(core.path + suffix), error);
  const Descriptor file(
      ::open(on_machine(core.path).c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (file.get() < 0) {
    core.error = fmt::format("cannot create {}: {}", core.path, std::strerror(errno));
    return;
  }
  std::uint64_t room = order_.bytes_max;
  const std::string link = fmt::format("/proc/{}/exe", thread);
  const std::string executable = fs::read_symlink(link, error);
  std::map<std::string, std::optional<std::string>> code = {
      {executable, find_for_debugger(executable, link, core, room)}};
  core.executable = code.at(executable).value_or(executable);
  for (const Mapping& one : memory.mappings()) {
    if (!one.has_file() || !one.has_right('x') || code.contains(one.name)) continue;
    code[one.name] = find_for_debugger(one.name, one.name, core, room);
    if (code[one.name] && (core.root.empty() || !code[one.name]->starts_with(core.root)))
      add_library_folder(*code[one.name], core.library_folders);
  }
  for (Mapping one : memory.mappings()) {
    const std::optional<std::string> path = code.contains(one.name) ? code.at(one.name)
                                            : one.has_file() && !one.has_right('w')
                                                ? find_on_machine(one.name, one.name, core)
                                                : std::nullopt;
    if (!path) continue;
    one.name = *path;
    process.files.push_back(std::move(one));
  }
  ElfCore elf(file.get(), process, room);
  core.bytes_left_out = add_all_memory(process, memory, elf);
  if (const int number = elf.finish(); number != 0) {
    core.error = fmt::format("cannot write {}: {}", core.path, std::strerror(number));
    fs::remove(on_machine(core.path), error);
  }
}

}  // namespace plumbline::supervisor
