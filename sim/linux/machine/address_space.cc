// Invariants: the addresses of a process's mappings follow from its own calls. Code from a file has
// a breakpoint in place of each cpuid and xgetbv before it runs; only the process's private copy of
// the page changes.

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <map>
#include <optional>
#include <tuple>

#include "nodes/base/hash.h"
#include "sim/linux/debug/memory_map.h"
#include "sim/linux/debug/symbols/processor_queries.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/machine_probe.h"

namespace plumbline::supervisor {
namespace {

// int3, and bytes that no compiler puts after it. If a thread blocks the signal of a trap, the
// kernel removes its handler, and programs need that of SIGTRAP least.
constexpr std::string_view kCpuidTrap = "\xcc\xa2";
constexpr std::string_view kXgetbvTrap = "\xcc\xa3\xd0";

const std::vector<symbols::ProcessorQuery>& queries_in(Program& program, const std::string& path) {
  static std::map<std::optional<std::uint64_t>, std::vector<symbols::ProcessorQuery>> known = {
      {std::nullopt, {}}};
  const auto [entry, is_new] = known.try_emplace(version_of_file(path));
  auto& queries = entry->second;
  if (!is_new) return queries;
  const Descriptor opened(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  program.children.do_aside([&] { queries = symbols::find_processor_queries(opened.get()); });
  return queries;
}

void set_traps(Program& program, const Thread& thread, const std::string& path,
               const Mapping& code) {
  for (const auto& [offset, bytes] : queries_in(program, path)) {
    if (offset < code.offset || offset - code.offset >= code.end - code.start) continue;
    const Word address = code.start + offset - code.offset;
    long word = ::ptrace(PTRACE_PEEKTEXT, thread.tid(), address, 0);
    if (std::memcmp(&word, bytes.data(), bytes.size()) != 0) continue;
    std::memcpy(&word, (bytes == symbols::kCpuid ? kCpuidTrap : kXgetbvTrap).data(), bytes.size());
    ::ptrace(PTRACE_POKETEXT, thread.tid(), address, word);
  }
  thread.breakpoints->entries.arm(program, thread, path, code);
}

Word round_to_pages(Word size) { return (size + kPageBytes - 1) / kPageBytes * kPageBytes; }

// Some kernels align a large mapping for huge pages, depending on its file system. This takes the
// top of the highest gap, as all kernels do for a small one.
Call with_fixed_address(const Thread& thread, const Call& call) {
  const Word hint = call.args[0], size = round_to_pages(call.args[1]), flags = call.args[3];
  if (call.args[1] < kHugePageBytes || (flags & (MAP_FIXED | MAP_FIXED_NOREPLACE | MAP_32BIT)) != 0)
    return call;
  const auto at = [&](Word start) {
    return call.with(0, start).with(3, flags | MAP_FIXED_NOREPLACE);
  };
  Word highest = 0, last_end = kHugePageBytes;
  for (const Mapping& next : read_mappings(thread.tid())) {
    if (next.start > thread.scratch) break;  // the first mapping after the exec
    if (next.start >= last_end && next.start - last_end >= size) {
      if (hint >= last_end && hint <= next.start - size) return at(hint / kPageBytes * kPageBytes);
      highest = next.start - size;
    }
    last_end = next.end;
  }
  return highest != 0 ? at(highest) : call;
}

bool is_of_kernel(const Mapping& mapping) {
  return mapping.name == "[vdso]" || mapping.name.starts_with("[vvar");
}

}  // namespace

void unmap_vdso_of_kernel(Thread& thread, const std::vector<Mapping>& mappings) {
  const auto first = std::ranges::find_if(mappings, is_of_kernel);
  const auto after = std::find_if_not(first, mappings.end(), is_of_kernel);
  if (first != after) thread.inject({SYS_munmap, {first->start, (after - 1)->end - first->start}});
}

void trap_processor_queries(Program& program, const Thread& thread,
                            const std::vector<Mapping>& mappings) {
  for (const Mapping& code : mappings) {
    if (!code.has_right('x') || !code.has_file()) continue;
    const bool has_name = !code.name.ends_with(" (deleted)");
    set_traps(program, thread, has_name ? code.name : fmt::format("/proc/{}/exe", thread.tid()),
              code);
  }
}

long attempt_mapping(Program& program, Thread& thread, const Call& call) {
  program.scheduler.make_call_instant();
  const Word flags = call.args[3];
  fail_unless((flags & MAP_HUGETLB) == 0, ENOMEM);
  const long result = thread.attempt(with_fixed_address(thread, call));
  const auto start = static_cast<Word>(result);
  if (result > 0 && (call.args[2] & PROT_EXEC) != 0 &&
      (flags & (MAP_SHARED | MAP_ANONYMOUS)) == 0) {
    set_traps(program, thread, thread.path_of(call.int_arg(4)),
              {start, start + call.args[1], call.args[5]});
  }
  return result;
}

void answer_cpuid(Thread& thread) {
  user_regs_struct& registers = thread.change_registers();
  const auto [eax, ebx, ecx, edx] =
      fixed_processor().cpuid(static_cast<std::uint32_t>(registers.rax),
                              static_cast<std::uint32_t>(registers.rcx), thread.processor());
  std::tie(registers.rax, registers.rbx, registers.rcx, registers.rdx) =
      std::tuple(eax, ebx, ecx, edx);
}

bool answer_processor_query(Thread& thread) {
  const long word = ::ptrace(PTRACE_PEEKTEXT, thread.tid(), thread.registers().rip - 1, 0);
  const std::string_view code(reinterpret_cast<const char*>(&word), sizeof word);
  user_regs_struct& registers = thread.change_registers();
  if (code.starts_with(kCpuidTrap)) {
    answer_cpuid(thread);
    registers.rip += kCpuidTrap.size() - 1;
  } else if (code.starts_with(kXgetbvTrap)) {
    registers.rax = fixed_processor().saved_registers();
    registers.rdx = 0;
    registers.rip += kXgetbvTrap.size() - 1;
  } else {
    return false;
  }
  return true;
}

// Kernels differ in which anonymous neighbours they join or call [heap], and in [vsyscall].
std::string maps_text(const Thread& thread, const ShowFile& show) {
  std::vector<Mapping> shown;
  for (Mapping& next : read_mappings(thread.tid())) {
    if (next.name == "[heap]") next.name.clear();
    if (!shown.empty() && shown.back().name.empty() && next.name.empty() &&
        shown.back().end == next.start && shown.back().rights == next.rights) {
      shown.back().end = next.end;
    } else if (next.name != "[vsyscall]") {
      shown.push_back(next);
    }
  }
  const std::vector<std::string> fields = stat_fields_of(thread.tid());
  const Word heap = fields.size() >= 47 ? std::stoull(fields[47 - 1]) : 0;
  std::string text;
  for (Mapping& one : shown) {
    if (one.name.empty() && one.start <= heap && heap < one.end) one.name = "[heap]";
    std::optional<FileKey> file = one.has_file() ? show(one.name) : FileKey();
    if (!file) file = {makedev(8, 1), hash_name(one.name) >> 33};
    const std::string numbers =
        fmt::format("{:08x}-{:08x} {} {:08x} {:02x}:{:02x} {} ", one.start, one.end, one.rights,
                    one.offset, major(file->first), minor(file->first), file->second);
    text += one.name.empty() ? numbers + "\n" : fmt::format("{:72} {}\n", numbers, one.name);
  }
  return text;
}

}  // namespace plumbline::supervisor
