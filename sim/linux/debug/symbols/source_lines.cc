#include "sim/linux/debug/symbols/source_lines.h"

#include <cxxabi.h>
#include <dwarf.h>
#include <fmt/format.h>
#include <gelf.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <optional>

#include "sim/linux/debug/symbols/go_table.h"

namespace plumbline::symbols {
namespace {

// Go and clang write no table of the units' addresses.
Dwarf_Die* unit_at(Dwfl_Module* module, Dwarf_Addr address, Dwarf_Addr& bias) {
  Dwarf_Die* unit = dwfl_module_addrdie(module, address, &bias);
  if (unit != nullptr && dwarf_haspc(unit, address - bias) == 1) return unit;
  unit = nullptr;
  while ((unit = dwfl_module_nextcu(module, unit, &bias)) != nullptr) {
    if (dwarf_haspc(unit, address - bias) == 1) break;
  }
  return unit;
}

// The outermost function is first. GCC puts the code of a lambda below its type.
bool find_functions(Dwarf_Die& parent, Dwarf_Addr address, std::vector<Dwarf_Die>& functions) {
  Dwarf_Die child;
  for (int end = dwarf_child(&parent, &child); end == 0; end = dwarf_siblingof(&child, &child)) {
    const int tag = dwarf_tag(&child);
    const bool has_address = dwarf_haspc(&child, address) == 1;
    if (has_address && (tag == DW_TAG_subprogram || tag == DW_TAG_inlined_subroutine))
      functions.push_back(child);
    if (find_functions(child, address, functions) || has_address) return true;
  }
  return false;
}

std::string name_of(Dwarf_Die& function) {
  Dwarf_Attribute attribute;
  for (const int kind : {DW_AT_linkage_name, DW_AT_name}) {
    const char* const name = dwarf_formstring(dwarf_attr_integrate(&function, kind, &attribute));
    if (name != nullptr) return demangled(name);
  }
  return "";
}

SourceCall call_at(const char* path, Dwarf_Word line) {
  if (path == nullptr) return {};
  return {"", path, static_cast<int>(line)};
}

SourceCall call_of(Dwarf_Die& unit, Dwarf_Die& inlined) {
  Dwarf_Attribute attribute;
  Dwarf_Word file = 0;
  Dwarf_Word line = 0;
  Dwarf_Files* files = nullptr;
  dwarf_formudata(dwarf_attr(&inlined, DW_AT_call_file, &attribute), &file);
  dwarf_formudata(dwarf_attr(&inlined, DW_AT_call_line, &attribute), &line);
  if (dwarf_getsrcfiles(&unit, &files, nullptr) != 0) return {};
  return call_at(dwarf_filesrc(files, file, nullptr, nullptr), line);
}

std::string_view bytes_of(Elf_Scn* section) {
  const Elf_Data* const data = elf_getdata(section, nullptr);
  if (data == nullptr || data->d_buf == nullptr) return {};
  return {static_cast<char*>(data->d_buf), data->d_size};
}

std::vector<frames::Frame> frames_of_go(Dwfl_Module* module, Dwarf_Addr address) {
  Dwarf_Addr bias = 0;
  Elf* const elf = dwfl_module_getelf(module, &bias);
  std::size_t names = 0;
  if (elf == nullptr || elf_getshdrstrndx(elf, &names) != 0) return {};
  std::string_view table;
  std::string_view module_data;
  std::uint64_t text = 0;
  for (Elf_Scn* section = nullptr; (section = elf_nextscn(elf, section)) != nullptr;) {
    GElf_Shdr header{};
    gelf_getshdr(section, &header);
    const char* const found = elf_strptr(elf, names, header.sh_name);
    const std::string_view name = found != nullptr ? found : "";
    if (name == ".text") text = header.sh_addr;
    if (name.ends_with(".gopclntab")) table = bytes_of(section);
    if (name == ".go.module") module_data = bytes_of(section);
  }
  text = start_of_go_code(module_data).value_or(text);
  const std::optional<frames::Frame> frame = find_in_go_table(table, text, address - bias);
  return frame ? std::vector{*frame} : std::vector<frames::Frame>();
}

// "void Log::append<int>(int) const" becomes "Log::append".
std::string without_signature(std::string_view function) {
  std::string name;
  int depth = 0;
  for (const char c : function) {
    if (depth == 0 && name.ends_with("operator")) return name;
    depth += c == '<' || c == '(' || c == '[' ? 1 : 0;
    if (depth == 0) name += c;
    depth -= depth > 0 && (c == '>' || c == ')' || c == ']') ? 1 : 0;
  }
  return name;
}

}  // namespace

std::string demangled(std::string_view symbol) {
  const std::string name(symbol.substr(0, symbol.find('@')));
  if (!name.starts_with("_Z")) return name;
  const std::unique_ptr<char, void (*)(void*)> plain(
      abi::__cxa_demangle(name.c_str(), nullptr, nullptr, nullptr), std::free);
  return plain ? plain.get() : name;
}

std::string short_name(std::string_view function) {
  const bool is_of_go = function.find(".(") != function.npos;
  std::string name = is_of_go ? std::string(function) : without_signature(function);
  for (const char* const suffix : {".isra.", ".part.", ".constprop.", ".lto_priv.", ".llvm."})
    name.erase(std::min(name.size(), name.find(suffix)));
  // Rust ends each name with a hash.
  const std::size_t hash = name.rfind("::h");
  if (hash != name.npos && hash + 19 == name.size()) name.erase(hash);
  for (const std::string_view end : {" ", ".cold", ".abi0", " const"}) {
    if (name.ends_with(end)) name.erase(name.size() - end.size());
  }
  for (std::size_t at = 0; (at = name.find(" const::")) != name.npos;) name.erase(at, 6);
  for (std::size_t at = 0; (at = name.find("::::")) != name.npos;) name.erase(at, 2);
  name.erase(0, name.rfind(' ') + 1);  // the type that a template returns
  return name.starts_with("::") ? name.substr(2) : name;
}

std::string function_at(Dwfl_Module* module, Dwarf_Addr address) {
  GElf_Off within = 0;
  GElf_Sym symbol{};
  const char* const name =
      dwfl_module_addrinfo(module, address, &within, &symbol, nullptr, nullptr, nullptr);
  return name != nullptr && within < symbol.st_size ? demangled(name) : "";
}

std::vector<SourceCall> source_calls(Dwfl_Module* module, Dwarf_Addr address) {
  Dwarf_Addr bias = 0;
  Dwarf_Die* const unit = unit_at(module, address, bias);
  if (unit == nullptr) return {};
  Dwarf_Line* const line = dwarf_getsrc_die(unit, address - bias);
  int number = 0;
  dwarf_lineno(line, &number);
  SourceCall call = call_at(dwarf_linesrc(line, nullptr, nullptr), number);
  std::vector<Dwarf_Die> functions;
  find_functions(*unit, address - bias, functions);
  if (functions.empty()) return {call};
  std::vector<SourceCall> calls;
  for (auto function = functions.rbegin(); function != functions.rend(); ++function) {
    call.function = name_of(*function);
    calls.push_back(call);
    call = call_of(*unit, *function);
  }
  return calls;
}

std::vector<frames::Frame> source_frames(Dwfl_Module* module, Dwarf_Addr address) {
  std::vector<frames::Frame> found;
  for (const SourceCall& call : source_calls(module, address)) {
    const std::string file = std::filesystem::path(call.file).filename();
    found.push_back(
        {short_name(call.function), call.line == 0 ? "" : fmt::format("{}:{}", file, call.line)});
  }
  return found.empty() ? frames_of_go(module, address) : found;
}

}  // namespace plumbline::symbols
