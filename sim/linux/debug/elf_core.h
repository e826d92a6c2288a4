#pragma once

#include <elf.h>
#include <sys/user.h>

#include <csignal>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/debug/memory_map.h"

namespace plumbline::supervisor {

struct CoreThread {
  int id = 0;
  user_regs_struct registers = {};
  user_fpregs_struct float_registers = {};
};

// All of a process that is not its memory.
struct CoreProcess {
  int id = 0;
  int parent = 0;
  std::string name = {};
  std::string command = {};
  std::string auxiliary_vector = {};
  std::optional<siginfo_t> signal = {};
  std::vector<CoreThread> threads = {};  // a debugger selects the first
  std::vector<Mapping> files = {};       // which a debugger can open under these names
};

// Writes a core file of Linux on x86-64. It takes the memory in any order and stops at a size, so
// its table of segments comes last. Pages of zeros take no space.
class ElfCore {
 public:
  // `file` is empty, and stays open.
  ElfCore(int file, const CoreProcess& process, std::uint64_t bytes_max);

  // Adds a range of a mapping, which has zeros except in `pages`. Returns the address up to which
  // the range has fitted.
  std::uint64_t add_memory(const Mapping& range, const std::vector<std::uint64_t>& pages,
                           const ProcessMemory& memory, bool is_in_files);
  // Returns the errno of the first write that has failed, or 0.
  int finish();

 private:
  void write_at(std::uint64_t offset, std::string_view bytes);
  bool has_room_up_to(std::uint64_t offset) const;

  int file_;
  std::uint64_t bytes_max_;
  std::uint64_t size_ = 0;  // a multiple of pages
  std::vector<Elf64_Phdr> segments_;
  int error_ = 0;
};

}  // namespace plumbline::supervisor
