#include "sim/linux/threads/entries.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <initializer_list>
#include <optional>
#include <string_view>
#include <system_error>

#include "nodes/base/hash.h"
#include "sim/linux/debug/symbols/mapped_file.h"
#include "sim/linux/debug/symbols/own_functions.h"
#include "sim/linux/debug/symbols/processor_queries.h"
#include "sim/linux/protocol/sdk_paths.h"
#include "sim/linux/supervisor/host.h"
#include "sim/linux/threads/program.h"
#include "sim/linux/threads/vdso.h"

namespace plumbline::supervisor {
namespace {

using coverage::Table;

constexpr char kTrapByte = '\xcc';

enum class Owner : std::uint8_t {
  kOther,
  kUser,
  kMachine,  // an installed executable, which may be a server or a tool
};

Owner owner_of(const std::filesystem::path& file) {
  constexpr std::string_view kLanguageTools =
      " sh ash bash dash zsh busybox python pypy node nodejs deno bun java ruby perl php lua "
      "luajit dotnet cc c++ gcc g++ clang clang++ ";
  const std::string& path = file.native();
  const auto has = [&](std::string_view part) { return path.contains(part); };
  const auto is_in = [&](std::string_view folder) { return path.starts_with(folder); };
  const std::string name = file.filename();
  const std::string tool = name.substr(0, name.find_last_not_of("0123456789.-") + 1);
  const bool is_library = name.contains(".so");
  if ((has("/bin/") && kLanguageTools.contains(" " + tool + " ")) || is_in(kSdkFolder) ||
      symbols::is_runtime_module(name) || symbols::is_build_tool(path) ||
      name.starts_with("libpython") ||
      std::ranges::any_of(std::array{"/lib/python", "/node_modules/", "jdk", "/jre", "/jvm/",
                                     "/erts-", "/dotnet/", "/toolchains/", "/pkg/tool/", "/gcc/"},
                          has))
    return Owner::kOther;
  if (is_in("/usr/src/") ||
      std::ranges::none_of(std::array{"/usr/", "/bin/", "/sbin/", "/lib/", "/lib64/"}, is_in))
    return Owner::kUser;
  return is_library ? Owner::kOther : Owner::kMachine;
}

Table::Module* find_module(Table& table, std::uint64_t Table::Module::* key, std::uint64_t value) {
  for (Table::Module& module : table.modules()) {
    if (module.is_complete && module.*key == value) return &module;
  }
  return nullptr;
}

Table::Module* add_functions(Table& table, std::string_view file) {
  const std::vector<symbols::OwnFunction> all = symbols::own_functions(file);
  Table::Module* const module = table.add_module(all.size());
  for (std::size_t i = 0; module != nullptr && i < all.size(); ++i) {
    Table::Function& function = table.functions_of(*module)[i];
    const std::string_view code = file.substr(all[i].offset);
    const bool is_unknown = all[i].is_inlined || code.starts_with(kTrapByte) ||
                            code.starts_with(symbols::kCpuid) || code.starts_with(symbols::kXgetbv);
    function.offset = all[i].offset;
    function.size = is_unknown ? 0 : all[i].size;
    function.source = table.add_text(all[i].source);
    function.name = table.add_text(all[i].name);
    function.first_byte = is_unknown ? kTrapByte : code[0];
    function.has_run = is_unknown;
  }
  return module;
}

// Null if the file cannot be read, or if the table is full.
Table::Module* open_module_in(Table& table, const std::string& path, const std::string& name) {
  const std::optional<std::uint64_t> version = version_of_file(path);
  if (!version) return nullptr;
  Table::Module* module = find_module(table, &Table::Module::version, *version);
  if (module != nullptr) return module;
  const symbols::MappedFile mapped(path);
  const std::string_view file = mapped.bytes();
  if (file.empty()) return nullptr;
  const std::uint64_t content = hash_bytes(file);  // each seed may copy or build its program
  module = find_module(table, &Table::Module::content, content);
  if (module == nullptr && !table.is_full() && (module = add_functions(table, file)) != nullptr) {
    module->version = *version;
    module->content = content;
    module->name = table.add_text(name);
    module->is_complete = !table.is_full();
  }
  return module;
}

// Returns whether there was a breakpoint to remove.
bool remove_entry(const Thread& thread, Word address, char first_byte) {
  const Breakpoints::Site* const site = thread.breakpoints->find(address);
  if (first_byte == kTrapByte || (site != nullptr && site->is_armed)) return false;
  const Word aligned = address / sizeof(Word) * sizeof(Word);
  long word = ::ptrace(PTRACE_PEEKTEXT, thread.tid(), aligned, 0);
  char& byte = reinterpret_cast<char*>(&word)[address - aligned];
  if (byte != kTrapByte) return false;
  byte = first_byte;
  return ::ptrace(PTRACE_POKETEXT, thread.tid(), aligned, word) == 0;
}

}  // namespace

std::span<Table::Function> Entries::Code::functions(Word from, Word to) const {
  const auto all = Table::get()->functions_of(*module);
  const auto first_from = [&](Word address) {
    return std::ranges::lower_bound(all, std::clamp(address, start, end) - start + offset, {},
                                    &Table::Function::offset);
  };
  return {first_from(from), first_from(to)};
}

void Entries::arm(Program& program, const Thread& thread, const std::string& path,
                  const Mapping& mapping) {
  const Host* const host = program.host;
  if (Table::get() == nullptr || (host != nullptr && !host->under_test.contains(thread.command)))
    return;
  std::erase_if(mapped_, [&](const Code& one) {
    return one.start >= mapping.start && one.end <= mapping.end;
  });
  std::error_code error;
  const std::filesystem::path file =
      path.starts_with("/proc/") ? std::filesystem::read_symlink(path, error).native() : path;
  const Owner owner = owner_of(file);
  const bool is_of_server = host != nullptr && host->roles.at(thread.command) == Role::kServer;
  if (owner == Owner::kOther || (owner == Owner::kMachine && !is_of_server)) return;
  program.children.do_aside([&] {
    const Code code{mapping.start, mapping.end, mapping.offset,
                    open_module_in(*Table::get(), path, file.filename())};
    if (code.module == nullptr) return;
    mapped_.push_back(code);
    if (owner == Owner::kUser) code.module->is_listed = true;
    if (!write_pages(thread, code)) code.module->lacks_breakpoints = true;
  });
}

// The kernel has to copy each page that changes, so the others stay as they are.
bool Entries::write_pages(const Thread& thread, const Code& code) {
  const Descriptor memory(
      ::open(fmt::format("/proc/{}/mem", thread.tid()).c_str(), O_RDWR | O_CLOEXEC));
  std::array<char, kPageBytes> bytes{};
  for (Word page = code.start; page < code.end; page += kPageBytes) {
    const auto functions = code.functions(page, page + kPageBytes);
    if (std::ranges::all_of(functions, &Table::Function::has_run)) continue;
    const auto at = static_cast<off_t>(page);
    if (::pread(memory.get(), bytes.data(), kPageBytes, at) != kPageBytes) return false;
    for (const Table::Function& function : functions) {
      char& byte = bytes[code.address_of(function) - page];
      if (function.has_run) continue;
      if (byte != function.first_byte) return false;
      byte = kTrapByte;
    }
    if (::pwrite(memory.get(), bytes.data(), kPageBytes, at) != kPageBytes) return false;
  }
  return true;
}

bool Entries::pass(const Thread& thread, Word address) {
  for (const Code& code : mapped_) {
    const auto found = code.functions(address, address + 1);
    if (found.empty()) continue;
    const bool has_run_before = found[0].has_run.exchange(true);
    if (!remove_entry(thread, address, found[0].first_byte)) continue;
    // The fork of a snapshot still has the breakpoints that other seeds have hit since.
    const Word page = address / kPageBytes * kPageBytes;
    for (const Table::Function& other :
         code.functions(page, has_run_before ? page + kPageBytes : page)) {
      if (other.has_run) remove_entry(thread, code.address_of(other), other.first_byte);
    }
    return true;
  }
  return false;
}

bool Entries::take_hit(Program& program, Thread& thread, int status) {
  const Word address = thread.registers().rip - 1;
  if (status != W_STOPCODE(SIGTRAP) || !pass(thread, address)) return false;
  thread.change_registers().rip = address;
  undo_trap(program, thread, /*is_of_go=*/false);
  return true;
}

void Entries::note_listener() {
  for (const Code& code : mapped_) code.module->is_listed = true;
}

}  // namespace plumbline::supervisor
