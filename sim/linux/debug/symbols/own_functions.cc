#include "sim/linux/debug/symbols/own_functions.h"

#include <elfutils/libdw.h>
#include <gelf.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "sim/linux/debug/symbols/go_table.h"
#include "sim/linux/debug/symbols/sites.h"
#include "sim/linux/debug/symbols/source_lines.h"

namespace plumbline::symbols {
namespace {

// More would take several seconds to read.
constexpr std::uint64_t kDebugBytesMax = 32 << 20;

constexpr std::string_view kForeignFolders[] = {"/usr/include/",     "/include/c++/",
                                                "/rustc/",           "/rust/deps/",
                                                "/.cargo/registry/", "/runtime/cgo/"};
constexpr std::string_view kCratesOfStd =
    " addr2line adler2 compiler_builtins getopts gimli hashbrown memchr miniz_oxide object "
    "panic_unwind rustc_demangle std_detect test ";

using Replacements = std::initializer_list<std::pair<std::string_view, std::string_view>>;
// Of its older mangling, which is otherwise that of C++.
constexpr Replacements kEscapesOfRust = {
    {"_$LT$", "<"}, {"$LT$", "<"},  {"$GT$", ">"},  {"$u20$", " "},  {"$RF$", "&"},
    {"$C$", ","},   {"$u7b$", "{"}, {"$u7d$", "}"}, {"::_{", "::{"}, {"..", "::"}};

bool begins_with_one(std::string_view text, std::initializer_list<std::string_view> starts) {
  return std::ranges::any_of(starts, [&](auto start) { return text.starts_with(start); });
}

std::string replaced(std::string text, Replacements pairs) {
  for (const auto& [from, to] : pairs) {
    for (std::size_t at = 0; (at = text.find(from, at)) != text.npos; at += to.size())
      text.replace(at, from.size(), to);
  }
  return text;
}

// The identifiers of a symbol in Rust's mangling v0. The first one is the crate that has the code.
std::string path_in_rust(std::string_view symbol) {
  std::string path;
  for (std::size_t at = 0; (at = symbol.find_first_of("sB123456789.", at)) != symbol.npos;) {
    if (symbol[at] == '.') break;
    std::size_t size = 0;
    at = std::from_chars(&symbol[at], symbol.data() + symbol.size(), size).ptr - symbol.data();
    if (size == 0) at = symbol.find('_', at);  // the end of a number
    if (at >= symbol.size()) break;
    if (symbol[at] == '_') ++at;
    if (size > 0) (path += path.empty() ? "" : "::") += symbol.substr(at, size);
    at += std::min(size, symbol.size());
  }
  return path;
}

// What a file says about the functions at its addresses.
class FunctionFacts {
 public:
  explicit FunctionFacts(std::string_view file)
      : elf_(elf_memory(const_cast<char*>(file.data()), file.size()), elf_end) {
    std::size_t names = 0;
    elf_getshdrstrndx(elf_.get(), &names);
    std::optional<std::uint64_t> go_text;
    for (Elf_Scn* section = nullptr; (section = elf_nextscn(elf_.get(), section)) != nullptr;) {
      GElf_Shdr header{};
      gelf_getshdr(section, &header);
      const std::string_view name = text_at(names, header.sh_name);
      const auto bytes = file.substr(std::min(header.sh_offset, file.size()), header.sh_size);
      if (header.sh_type == SHT_SYMTAB || header.sh_type == SHT_DYNSYM)
        read_symbols(section, header);
      if (name == ".debug_info" && header.sh_size <= kDebugBytesMax) has_dwarf_ = true;
      if (name == ".text") text_ = header.sh_addr;
      if (name == ".go.module") go_text = start_of_go_code(bytes);
      if (name.ends_with(".gopclntab")) go_table_ = bytes;
    }
    text_ = go_text.value_or(text_);
    if (!go_table_.empty()) read_go_path(file);
    if (has_dwarf_) read_dwarf();
  }

  // Nothing if it is not the program's own.
  std::optional<OwnFunction> describe(const Sites::Function& code) {
    const Definition& definition = definitions_[code.address];
    OwnFunction function{code.offset, code.size, "", definition.file,
                         inlined_.contains(definition.line_and_name)};
    const bool is_own = code.is_of_go ? name_in_go(code.address, function)
                                      : code.address < c_library_ &&
                                            name_by_symbol(symbols_[code.address], function);
    return is_own ? std::optional(std::move(function)) : std::nullopt;
  }

 private:
  struct Definition {
    std::string file;
    std::pair<int, std::string> line_and_name;  // the same in each unit that has the function
  };

  std::string_view text_at(std::size_t section, std::size_t offset) const {
    const char* const text = elf_strptr(elf_.get(), section, offset);
    return text != nullptr ? text : "";
  }

  void read_symbols(Elf_Scn* section, const GElf_Shdr& header) {
    is_stripped_ = is_stripped_ && header.sh_type != SHT_SYMTAB;
    Elf_Data* const rows = elf_getdata(section, nullptr);
    GElf_Sym row{};
    for (int i = 0; gelf_getsym(rows, i, &row) != nullptr; ++i) {
      if (GELF_ST_TYPE(row.st_info) != STT_FUNC) continue;
      // Most functions of a static C library have an alias that gives them away.
      std::string_view& name = symbols_[row.st_value];
      if (!name.starts_with("__")) name = text_at(header.sh_link, row.st_name);
      if (name.starts_with("__libc_start_main") && row.st_shndx != SHN_UNDEF)
        c_library_ = row.st_value;
    }
  }

  // The build information of Go has the path of the main package. Its host and first folder stand
  // for the project, which may consist of several modules.
  void read_go_path(std::string_view file) {
    constexpr std::string_view kMark = "\xe6\xd6\x18\xe6path\t";
    const std::size_t mark = file.find(kMark);
    if (mark == file.npos) return;
    std::string_view path = file.substr(mark + kMark.size());
    path = path.substr(0, std::min(path.find('\n'), path.find(".test\n")));
    if (path != "command-line-arguments")
      project_ = path.substr(0, path.find('/', path.find('/') + 1));
  }

  void read_dwarf() {
    const std::unique_ptr<Dwarf, int (*)(Dwarf*)> dwarf(
        dwarf_begin_elf(elf_.get(), DWARF_C_READ, nullptr), dwarf_end);
    const auto add = [](Dwarf_Die* function, void* facts) {
      static_cast<FunctionFacts*>(facts)->add_definition(function);
      return int{DWARF_CB_OK};
    };
    Dwarf_Die root{};
    for (Dwarf_CU* unit = nullptr;
         dwarf_get_units(dwarf.get(), unit, &unit, nullptr, nullptr, &root, nullptr) == 0;)
      dwarf_getfuncs(&root, add, this, 0);
  }

  void add_definition(Dwarf_Die* function) {
    const char* const name = dwarf_diename(function);
    if (name == nullptr) return;
    Definition definition{"", {0, name}};
    dwarf_decl_line(function, &definition.line_and_name.first);
    // Go has no lines for what it has inlined, but complete names.
    if (!go_table_.empty()) definition.line_and_name.first = 0;
    if (dwarf_func_inline(function) == 1) inlined_.insert(definition.line_and_name);
    Dwarf_Addr base = 0, start = 0, end = 0;
    for (std::ptrdiff_t at = 0; (at = dwarf_ranges(function, at, &base, &start, &end)) > 0;) {
      if (const char* const file = dwarf_decl_file(function)) definition.file = file;
      definitions_[start] = definition;
    }
  }

  bool name_in_go(std::uint64_t address, OwnFunction& function) const {
    const frames::Frame frame =
        find_in_go_table(go_table_, text_, address).value_or(frames::Frame());
    // A wrapper for a pointer may have the code of the method for the value.
    function.name = replaced(frame.function, {{"(*", ""}, {")", ""}, {"-fm", ""}});
    if (frame.source.starts_with("<autogenerated>")) function.size = 0;
    const std::string path = function.name.substr(0, function.name.find('['));
    function.source = path.substr(0, path.find('.', path.rfind('/') + 1));
    const bool has_host = function.source.find('.') < function.source.find('/');
    if (has_host)
      return function.source.starts_with(project_) && !frames::is_library_function(path);
    return !frames::is_library_function(path) && !begins_with_one(path, {"bytes.", "container/"});
  }

  bool name_by_symbol(std::string_view symbol, OwnFunction& function) const {
    if (is_stripped_ && !go_table_.empty()) return false;  // mostly the runtime of cgo
    if (symbol.empty()) return is_stripped_;
    const bool is_of_rust =
        symbol.starts_with("_R") || symbol.contains("17h");  // the length of a hash
    function.name = symbol.starts_with("_R")
                        ? path_in_rust(symbol)
                        : replaced(short_name(demangled(symbol)), kEscapesOfRust);
    const std::string owner = replaced(function.name, {{"<", ""}, {"&", ""}, {"mut ", ""}});
    if (function.source.empty() && owner.contains("::"))
      function.source = owner.substr(0, owner.find("::"));
    const auto is_from = [&](std::string_view folder) { return function.source.contains(folder); };
    return !frames::is_library_function(owner) && !symbol.contains(".cold") &&
           !begins_with_one(symbol,
                            {"_ZT", "_GLOBAL_", "_IO_", "_dl_", "_Unwind", "_cgo", "x_cgo"}) &&
           !begins_with_one(owner, {"__", "testing::"}) &&
           !(is_of_rust && kCratesOfStd.contains(" " + owner.substr(0, owner.find(':')) + " ")) &&
           std::ranges::none_of(kForeignFolders, is_from);
  }

  std::unique_ptr<Elf, int (*)(Elf*)> elf_;
  std::map<std::uint64_t, std::string_view> symbols_;
  std::uint64_t c_library_ = UINT64_MAX;  // a static one follows the program
  bool is_stripped_ = true;
  bool has_dwarf_ = false;
  std::map<std::uint64_t, Definition> definitions_;
  std::set<std::pair<int, std::string>> inlined_;
  std::string_view go_table_;
  std::uint64_t text_ = 0;
  std::string_view project_;  // empty if it is unknown
};

}  // namespace

std::vector<OwnFunction> own_functions(std::string_view file) {
  const Sites sites(file);
  if (sites.functions().empty()) return {};
  FunctionFacts facts(file);
  std::vector<OwnFunction> all;
  for (const Sites::Function& code : sites.functions()) {
    if (code.size == 0) continue;
    if (std::optional<OwnFunction> own = facts.describe(code)) all.push_back(std::move(*own));
  }
  std::ranges::stable_sort(all, {}, &OwnFunction::offset);
  const auto repeated = std::ranges::unique(all, {}, &OwnFunction::offset);
  all.erase(repeated.begin(), repeated.end());
  return all;
}

}  // namespace plumbline::symbols
