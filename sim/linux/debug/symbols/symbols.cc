#include "sim/linux/debug/symbols/symbols.h"

#include <elfutils/libdwfl.h>
#include <fmt/format.h>
#include <sys/uio.h>

#include <algorithm>
#include <bit>
#include <filesystem>
#include <string_view>
#include <utility>

#include "sim/linux/debug/symbols/local_files.h"
#include "sim/linux/debug/symbols/source_lines.h"

namespace plumbline::symbols {
namespace {

constexpr std::size_t kResumptionsMax = 100;
constexpr std::size_t kStackPointer = 7;

bool read_word(pid_t thread, std::uint64_t address, std::uint64_t& word) {
  const iovec here{&word, sizeof word};
  const iovec there{std::bit_cast<void*>(address), sizeof word};
  return ::process_vm_readv(thread, &here, 1, &there, 1, 0) == sizeof word;
}

bool is_of_c_runtime(std::string_view module) {
  return std::ranges::any_of(
      std::initializer_list<const char*>{"libc.so", "libc-2", "libpthread", "libstdc++", "libc++",
                                         "libgcc_s", "ld-linux", "ld-musl"},
      [&](const char* prefix) { return module.starts_with(prefix); });
}

bool is_own(const Place& place) {
  return !place.function.empty() && !is_of_c_runtime(place.module) &&
         !frames::is_library_function(short_name(place.function));
}

int add_resumption(Dwfl_Frame* frame, void* found) {
  auto& stack = *static_cast<std::vector<Resumption>*>(found);
  Dwarf_Addr address = 0;
  bool is_interrupted = false;
  if (!dwfl_frame_pc(frame, &address, &is_interrupted)) return DWARF_CB_ABORT;
  stack.push_back({address, !is_interrupted});
  return stack.size() < kResumptionsMax ? DWARF_CB_OK : DWARF_CB_ABORT;
}

}  // namespace

// The library's own callbacks would attach to the thread, which has a tracer already.
struct Unwinding {
  static constexpr Dwfl_Thread_Callbacks kCallbacks{
      .next_thread = [](Dwfl*, void*, void**) -> pid_t { return 0; },
      .get_thread = [](Dwfl*, pid_t, void* symbols, void** out) { return *out = symbols, true; },
      .memory_read =
          [](Dwfl*, Dwarf_Addr address, Dwarf_Word* word, void* symbols) {
            return read_word(static_cast<Symbols*>(symbols)->thread_, address, *word);
          },
      .set_initial_registers =
          [](Dwfl_Thread* thread, void* symbols) {
            const Registers& all = static_cast<Symbols*>(symbols)->registers_;
            return dwfl_thread_state_registers(thread, 0, all.size(), all.data());
          }};
};

std::string Place::text() const {
  return fmt::format("{}{}{:#x}", module, module.empty() ? "" : "+", offset);
}

Symbols::~Symbols() { dwfl_end(session_); }

void Symbols::read_modules(pid_t thread) {
  if (session_ == nullptr) session_ = dwfl_begin(&kLocalFiles);
  dwfl_report_begin(session_);
  dwfl_linux_proc_report(session_, thread);
  bool has_lost_module = false;
  const auto note_loss = [](Dwfl_Module*, void*, const char*, Dwarf_Addr, void* flag) {
    *static_cast<bool*>(flag) = true;
    return 0;
  };
  dwfl_report_end(session_, note_loss, &has_lost_module);
  // The unwinder borrows its description of the processor from the first module that it saw.
  if (has_lost_module && dwfl_pid(session_) >= 0) {
    dwfl_end(std::exchange(session_, nullptr));
    read_modules(thread);
  }
}

Place Symbols::place_of(pid_t thread, std::uint64_t address) {
  read_modules(thread);
  return place_of(address);
}

Place Symbols::place_of(std::uint64_t address) const {
  Dwfl_Module* const module = dwfl_addrmodule(session_, address);
  Dwarf_Addr start = 0;
  Dwarf_Addr end = 0;
  const char* const path =
      dwfl_module_info(module, nullptr, &start, &end, nullptr, nullptr, nullptr, nullptr);
  // For an address between two modules, the library may return the one before.
  if (path == nullptr || address < start || address >= end) return {"", address};
  Dwarf_Addr bias = 0;
  if (dwfl_module_getelf(module, &bias) == nullptr) bias = start;
  Place place{std::filesystem::path(path).filename(), address - bias};
  // The library reads all symbols for each address.
  const auto [known, is_new] = known_functions_.try_emplace({path, place.offset});
  if (is_new) known->second = function_at(module, address);
  place.function = known->second;
  return place;
}

std::uint64_t Symbols::address_of(pid_t thread, std::string_view beginning) {
  read_modules(thread);
  std::pair<std::string_view, GElf_Addr> search{beginning, 0};
  const auto look = [](Dwfl_Module* module, void**, const char*, Dwarf_Addr, void* given) -> int {
    auto& [wanted, found] = *static_cast<decltype(search)*>(given);
    for (int i = dwfl_module_getsymtab(module) - 1; i > 0; --i) {
      GElf_Sym symbol{};
      GElf_Addr address = 0;
      const char* const name =
          dwfl_module_getsym_info(module, i, &symbol, &address, nullptr, nullptr, nullptr);
      if (name == nullptr || symbol.st_shndx == SHN_UNDEF ||
          GELF_ST_BIND(symbol.st_info) == STB_LOCAL || !std::string_view(name).starts_with(wanted))
        continue;
      found = address;
      return DWARF_CB_ABORT;
    }
    return DWARF_CB_OK;
  };
  dwfl_getmodules(session_, look, &search, 0);
  return search.second;
}

Place Symbols::place_with_caller(pid_t thread, const Registers& registers) {
  Place place = place_of(thread, registers.back());
  const bool needs_caller = !is_own(place) && !place.module.empty();
  place.function = short_name(place.function);
  if (!needs_caller) return place;
  for (const Resumption& frame : unwind(thread, registers)) {
    const Place caller = frame.follows_call ? place_of(frame.address - 1) : Place();
    if (!is_own(caller)) continue;
    place.function +=
        (place.function.empty() ? "a callee of " : ", a callee of ") + short_name(caller.function);
    break;
  }
  return place;
}

std::vector<Resumption> Symbols::unwind(pid_t thread, const Registers& registers) {
  read_modules(thread);
  thread_ = thread;
  registers_ = registers;
  if (dwfl_pid(session_) < 0)
    dwfl_attach_state(session_, nullptr, thread, &Unwinding::kCallbacks, this);
  std::vector<Resumption> stack;
  // After a call through a wild pointer, the return address is on top of the stack.
  std::uint64_t code = 0;
  if (!read_word(thread, registers.back(), code) &&
      read_word(thread, registers[kStackPointer], registers_.back())) {
    stack.push_back({registers.back()});
    registers_[kStackPointer] += sizeof code;
    --registers_.back();
  }
  dwfl_getthread_frames(session_, thread, add_resumption, &stack);
  if (stack.empty()) stack.push_back({registers.back()});
  return stack;
}

// The lines of the C library would cost more time than all others, and short texts leave them out.
std::vector<frames::Frame> Symbols::frames_at(const Resumption& resumption) const {
  const std::uint64_t address = resumption.address - (resumption.follows_call ? 1 : 0);
  const Place place = place_of(address);
  const bool is_foreign =
      place.module.empty() || is_of_c_runtime(place.module) || place.module.ends_with(" (deleted)");
  std::vector<frames::Frame> found;
  if (!is_foreign) found = source_frames(dwfl_addrmodule(session_, address), address);
  if (found.empty()) found.emplace_back();
  if (!place.function.empty()) found.back().function = short_name(place.function);
  for (frames::Frame& frame : found) {
    frame.place = place.text();
    frame.is_of_runtime = is_foreign || frames::is_library_function(frame.function);
  }
  return found;
}

std::vector<frames::Frame> Symbols::frames_of(const std::vector<Resumption>& stack) {
  std::vector<frames::Frame> all;
  for (const Resumption& one : stack) {
    const char* const path = dwfl_module_info(dwfl_addrmodule(session_, one.address), nullptr,
                                              nullptr, nullptr, nullptr, nullptr, nullptr, nullptr);
    std::vector<frames::Frame>& known =
        known_frames_[{path != nullptr ? path : "", one.address - (one.follows_call ? 1 : 0)}];
    if (known.empty()) known = frames_at(one);
    all.insert(all.end(), known.begin(), known.end());
  }
  return all;
}

}  // namespace plumbline::symbols
