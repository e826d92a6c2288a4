#include "sim/linux/debug/symbols/sites.h"

#include <elfutils/libdw.h>
#include <gelf.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "sim/linux/debug/symbols/go_table.h"
#include "sim/linux/debug/symbols/instructions.h"

namespace plumbline::symbols {
namespace {

constexpr int kRsp = 4;
constexpr int kRbp = 5;
constexpr int kR14 = 14;  // in Go, the goroutine

bool starts_with_any(std::string_view text, std::initializer_list<std::string_view> prefixes) {
  return std::ranges::any_of(prefixes, [&](auto prefix) { return text.starts_with(prefix); });
}

bool is_sync_function(std::string_view name) {
  return starts_with_any(
      name, {"pthread_mutex_", "pthread_rwlock_", "pthread_spin_", "pthread_cond_",
             "pthread_barrier_", "pthread_once", "pthread_join", "pthread_create", "sem_", "mtx_",
             "cnd_", "__atomic_", "__cxa_guard_", "__tsan_atomic",
             // C++: libstdc++, and libc++
             "_ZNSt18condition_variable", "_ZNSt28__atomic_futex", "_ZNSt6thread",
             "_ZNSt3__15mutex", "_ZNSt3__118condition_variable",
             // Go
             "runtime.chan", "runtime.select", "runtime.closechan", "runtime.newproc", "sync.",
             "sync/atomic.", "internal/sync."});
}

// Of the standard library, only the locks and the containers that programs share have sites.
bool has_sites_in_go(std::string_view name) {
  constexpr std::string_view kStandard =
      " archive bufio cmp compress crypto database debug embed encoding errors expvar flag fmt go "
      "hash html image index internal io iter log maps math mime net os path plugin reflect regexp "
      "runtime slices sort strconv strings structs syscall testing text time type unicode unique "
      "vendor weak ";
  if (starts_with_any(name, {"runtime.map", "internal/runtime/maps.", "internal/sync."}))
    return true;
  const std::size_t end = name.find_first_of("/.:");
  if (end == name.npos) return false;  // assembly of the runtime
  // A module's path may begin with a host, such as go.etcd.io.
  const std::string_view path = name.substr(0, name.find_first_of("/(["));
  const bool has_host = name[end] == '.' && name.substr(path.size()).starts_with('/');
  return has_host || !kStandard.contains(" " + std::string(name.substr(0, end)) + " ");
}

// Otherwise rbp is a register like the others.
bool has_frame_pointer(std::string_view code) {
  constexpr std::size_t kPrologueMax = 32;
  return code.substr(0, kPrologueMax).contains("\x48\x89\xe5");  // mov %rsp,%rbp
}

std::uint64_t target_of(const Instruction& instruction, std::uint64_t address) {
  return address + instruction.size + static_cast<std::uint64_t>(instruction.distance);
}

}  // namespace

class Sites::Reader {
 public:
  Reader(std::string_view file, Sites& sites)
      : file_(file), sites_(sites), elf_(open_elf(file), elf_end) {}

  void read() {
    std::size_t names = 0;
    if (GElf_Ehdr header; gelf_getehdr(elf_.get(), &header) == nullptr ||
                          header.e_machine != EM_X86_64 ||
                          elf_getshdrstrndx(elf_.get(), &names) != 0)
      return;
    for (Elf_Scn* next = nullptr; (next = elf_nextscn(elf_.get(), next)) != nullptr;) {
      Section section{next};
      if (gelf_getshdr(next, &section.header) == nullptr) continue;
      const std::string_view name = text_at(names, section.header.sh_name);
      if (section.header.sh_type == SHT_RELA) read_relocations(section);
      if (section.header.sh_offset > file_.size() || section.header.sh_type == SHT_NOBITS) continue;
      section.bytes = file_.substr(section.header.sh_offset, section.header.sh_size);
      sections_[name.ends_with(".gopclntab") ? ".gopclntab" : name] = section;
      if ((section.header.sh_flags & SHF_EXECINSTR) != 0)
        (name.starts_with(".plt") ? stubs_ : code_).push_back(section);
    }
    for (const Section& section : stubs_) read_stubs(section);
    read_unwind_table(sections_[".eh_frame"]);
    read_go_table();
  }

 private:
  struct Section {
    Elf_Scn* handle = nullptr;
    GElf_Shdr header = {};
    std::string_view bytes = {};
  };

  static Elf* open_elf(std::string_view file) {
    elf_version(EV_CURRENT);
    return elf_memory(const_cast<char*>(file.data()), file.size());
  }

  std::string_view text_at(std::size_t section, std::size_t offset) const {
    const char* const text = elf_strptr(elf_.get(), section, offset);
    return text != nullptr ? text : "";
  }

  void read_relocations(const Section& section) {
    Elf_Scn* const table = elf_getscn(elf_.get(), section.header.sh_link);
    GElf_Shdr header{};
    if (gelf_getshdr(table, &header) == nullptr || header.sh_type != SHT_DYNSYM) return;
    Elf_Data* const rows = elf_getdata(section.handle, nullptr);
    Elf_Data* const symbols = elf_getdata(table, nullptr);
    GElf_Rela row{};
    for (int i = 0; gelf_getrela(rows, i, &row) != nullptr; ++i) {
      const auto type = GELF_R_TYPE(row.r_info);
      GElf_Sym symbol{};
      if ((type != R_X86_64_JUMP_SLOT && type != R_X86_64_GLOB_DAT) ||
          gelf_getsym(symbols, static_cast<int>(GELF_R_SYM(row.r_info)), &symbol) == nullptr)
        continue;
      if (is_sync_function(text_at(header.sh_link, symbol.st_name)))
        sites_.sync_targets_.insert(row.r_offset);
    }
  }

  // A stub begins at a multiple of 8, and soon jumps through the word of its function.
  void read_stubs(const Section& section) {
    constexpr std::size_t kStubBytes = 16;
    for (std::size_t at = 0; at < section.bytes.size(); at += 8) {
      std::size_t jump = at;
      std::optional<Instruction> next;
      while ((next = decode_instruction(section.bytes.substr(jump))) && !next->is_branch &&
             jump < at + kStubBytes)
        jump += next->size;
      if (!next || next->base != Instruction::kNextInstruction) continue;
      if (sites_.sync_targets_.contains(target_of(*next, section.header.sh_addr + jump)))
        sites_.sync_targets_.insert(section.header.sh_addr + at);
    }
  }

  // Compilers for x86-64 begin each entry with the distance to its function, and with the size.
  void read_unwind_table(const Section& section) {
    Elf_Data data{.d_buf = const_cast<char*>(section.bytes.data()), .d_size = section.bytes.size()};
    const auto* const identity = reinterpret_cast<const unsigned char*>(file_.data());
    Dwarf_CFI_Entry entry{};
    for (Dwarf_Off at = 0; dwarf_next_cfi(identity, &data, true, at, &at, &entry) == 0;) {
      std::array<std::int32_t, 2> words{};
      if (dwarf_cfi_cie_p(&entry) || entry.fde.end - entry.fde.start < std::ptrdiff_t{sizeof words})
        continue;
      std::memcpy(words.data(), entry.fde.start, sizeof words);
      const std::int64_t distance =
          reinterpret_cast<const char*>(entry.fde.start) - section.bytes.data() + words[0];
      add({.address = section.header.sh_addr + static_cast<std::uint64_t>(distance),
           .size = static_cast<std::uint32_t>(words[1])});
    }
  }

  void read_go_table() {
    const std::uint64_t text =
        start_of_go_code(sections_[".go.module"].bytes).value_or(sections_[".text"].header.sh_addr);
    for (const GoFunction& one : functions_in_go_table(sections_[".gopclntab"].bytes, text)) {
      if (is_sync_function(one.name)) sites_.sync_targets_.insert(one.address);
      if (one.name == "runtime.freeSomeWbufs") add_spin({.address = one.address, .size = one.size});
      if (has_sites_in_go(one.name))
        add({.address = one.address, .size = one.size, .is_of_go = true});
    }
  }

  // Sets its offset.
  bool locate(Function& function) const {
    return std::ranges::any_of(code_, [&](const Section& section) {
      const std::uint64_t within = function.address - section.header.sh_addr;
      function.offset = section.header.sh_offset + within;
      return within < section.bytes.size() && function.size <= section.bytes.size() - within;
    });
  }

  void add(Function function) {
    if (!locate(function)) return;
    sites_.code_bytes_ += function.size;
    sites_.functions_.push_back(function);
  }

  // The sweeper of the heap calls it in each round. It begins with the check of its stack.
  void add_spin(Function function) {
    if (!locate(function)) return;
    const std::string_view code = file_.substr(function.offset, function.size);
    for (std::size_t at = 0; sites_.spins_.size() < 2;) {
      const std::optional<Instruction> next = decode_instruction(code.substr(at));
      if (!next) return;
      if (next->size > 1) sites_.spins_.push_back({function.offset + at, Site::Kind::kSpin});
      at += next->size;
    }
  }

  std::string_view file_;
  Sites& sites_;
  std::unique_ptr<Elf, int (*)(Elf*)> elf_;
  std::map<std::string_view, Section> sections_;
  std::vector<Section> code_;
  std::vector<Section> stubs_;
};

bool is_build_tool(std::string_view path) {
  constexpr std::string_view kTools =
      " go asm cgo compile link vet cargo rustc rustdoc rustup rust-lld ld ld.gold ld.lld lld mold "
      "cmake ctest make ninja ";
  return (path.contains("/bin/") || path.contains("/pkg/tool/")) &&
         kTools.contains(" " + std::string(path.substr(path.rfind('/') + 1)) + " ");
}

bool is_runtime_module(std::string_view name) {
  return starts_with_any(
      name, {"ld-",        "libc.",     "libc-",        "libm.",       "libdl.",  "librt.",
             "libpthread", "libgcc_s.", "libstdc++.",   "libc++",      "libstd-", "libasan.",
             "libtsan.",   "libubsan.", "libjemalloc.", "libtcmalloc", "libjvm.", "libjava.",
             "libjimage.", "libjli.",   "libjsvml."});
}

// The note with its build id is in the first pages.
bool is_program_in_go(std::string_view file) {
  return file.substr(0, 32 << 10).contains(std::string_view("\4\0\0\0Go\0\0", 8));
}

Sites::Sites(std::string_view file) { Reader(file, *this).read(); }

std::vector<Site> Sites::find(std::string_view file, const Function& function) const {
  const std::string_view code = file.substr(function.offset, function.size);
  const int own_base = function.is_of_go ? kR14 : has_frame_pointer(code) ? kRbp : kRsp;
  std::vector<Site> found;
  for (std::size_t at = 0; at < code.size();) {
    const std::optional<Instruction> next = decode_instruction(code.substr(at));
    if (!next) return {};
    const bool has_target = next->is_branch && next->distance != 0;
    const std::uint64_t target = target_of(*next, function.address + at);
    const bool uses_memory =
        next->base != Instruction::kNoMemory && next->base != kRsp && next->base != own_base;
    if (next->is_atomic || (has_target && sync_targets_.contains(target))) {
      found.push_back({function.offset + at, Site::Kind::kSync});
    } else if (uses_memory || (has_target && target - function.address >= function.size)) {
      found.push_back({function.offset + at, Site::Kind::kMemory});
    }
    at += next->size;
  }
  return found;
}

}  // namespace plumbline::symbols
