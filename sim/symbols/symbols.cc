#include "sim/symbols/symbols.h"

#include <cxxabi.h>
#include <elfutils/libdwfl.h>
#include <fmt/format.h>

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string_view>

namespace plumbline::symbols {
namespace {

// The standard search for debug files would also ask the servers in $DEBUGINFOD_URLS.
constexpr Dwfl_Callbacks kLocalFiles{.find_elf = dwfl_linux_proc_find_elf,
                                     .find_debuginfo = dwfl_build_id_find_debuginfo};

std::string demangled(std::string_view symbol) {
  const std::string name(symbol.substr(0, symbol.find('@')));  // without its version
  if (!name.starts_with("_Z")) return name;
  const std::unique_ptr<char, void (*)(void*)> plain(
      abi::__cxa_demangle(name.c_str(), nullptr, nullptr, nullptr), std::free);
  return plain ? plain.get() : name;
}

}  // namespace

std::string Place::text() const {
  return fmt::format("{}{}{:#x}", module, module.empty() ? "" : "+", offset);
}

Symbols::~Symbols() { dwfl_end(session_); }

Place Symbols::place_of(pid_t thread, std::uint64_t address) {
  if (session_ == nullptr) session_ = dwfl_begin(&kLocalFiles);
  dwfl_report_begin(session_);
  dwfl_linux_proc_report(session_, thread);
  dwfl_report_end(session_, nullptr, nullptr);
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
  GElf_Off within = 0;
  GElf_Sym symbol{};
  const char* const name =
      dwfl_module_addrinfo(module, address, &within, &symbol, nullptr, nullptr, nullptr);
  if (name != nullptr && within < symbol.st_size) place.function = demangled(name);
  return place;
}

}  // namespace plumbline::symbols
