#pragma once

#include <csignal>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/linux/debug/elf_core.h"
#include "sim/linux/descriptors/descriptor.h"
#include "sim/linux/protocol/core_notes.h"
#include "sim/linux/threads/program.h"

namespace plumbline::supervisor {

// Writes the core files of a CoreOrder. It only reads the programs, so it changes no run. A core
// has the ids that the program knows, because a debugger also finds them in its memory.
class CoreDumper {
 public:
  // Make it before the supervisor hides the machine's files, or makes them read-only.
  explicit CoreDumper(CoreOrder order);

  bool is_ordered() const { return !order_.folder.empty(); }
  // The thread is about to get this fatal signal. Some signals, such as SIGTERM, leave no core.
  void dump_crash(const Program& program, const Thread& thread, const siginfo_t& signal);
  // One core for each process.
  void dump_all(const Program& program);
  // The same, if the program has stopped with a hang and the order asks for its cores.
  void dump_hang(const Program& program, const Stopped& stopped);
  std::vector<CoreFile> take_written() { return std::exchange(written_, {}); }

 private:
  std::optional<std::string> name_if_ordered(const Program& program) const;
  void dump(const Program& program, const Thread& first, const std::string& name,
            const std::optional<siginfo_t>& signal);
  void write(CoreProcess process, const ProcessMemory& memory, pid_t thread, CoreFile& core) const;
  // Where a debugger finds a file that the program knows by `path`, and that `source` leads to.
  std::optional<std::string> find_on_machine(const std::string& path, const std::string& source,
                                             const CoreFile& core) const;
  // The same, but a file that only the host has is copied beside the core, if `room` suffices.
  std::optional<std::string> find_for_debugger(const std::string& path, const std::string& source,
                                               const CoreFile& core, std::uint64_t& room) const;
  std::filesystem::path on_machine(const std::string& path) const { return machine_.path() + path; }

  CoreOrder order_;
  Descriptor machine_;  // its root
  std::vector<CoreFile> written_;
};

}  // namespace plumbline::supervisor
