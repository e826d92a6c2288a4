#include "sim/stack/stack.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstdlib>
#include <map>

#include "sim/linux/debug/symbols/local_files.h"
#include "sim/linux/debug/symbols/source_lines.h"

namespace plumbline::sim {
namespace {

bool has_any(std::string_view text, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(parts, [&](auto part) { return text.find(part) != text.npos; });
}

bool is_library(const Frame& frame, std::string_view object) {
  return frame.function.starts_with("std::") || frame.function.starts_with("__") ||
         has_any(frame.function, {"plumbline::UniqueFunction", "plumbline::assert_failed",
                                  "call_at_stack_bottom"}) ||
         has_any(frame.file,
                 {"/include/c++/", "-gnu/bits/", "base/unique_function.h", "stack_bottom.h"}) ||
         has_any(object, {"/libc.so", "/libstdc++", "/libgcc_s", "san.so", "linux-vdso"});
}

// Null if the object has no file, as the vDSO. The program is opened through /proc, because a
// build may have replaced its file since it started.
Dwfl_Module* module_of(const link_map& object) {
  static Dwfl* const session = dwfl_begin(&symbols::kLocalFiles);
  static std::map<std::pair<std::string, std::uintptr_t>, Dwfl_Module*> modules;
  const char* const path = *object.l_name == '\0' ? "/proc/self/exe" : object.l_name;
  Dwfl_Module*& module = modules[{path, object.l_addr}];
  const int file = module == nullptr ? ::open(path, O_RDONLY | O_CLOEXEC) : -1;
  if (file < 0) return module;
  // A separate debug file is beside the real one.
  char real_path[PATH_MAX];
  const char* const name = ::realpath(path, real_path) == nullptr ? path : real_path;
  dwfl_report_begin_add(session);
  module = dwfl_report_elf(session, name, name, file, object.l_addr, /*add_p_vaddr=*/true);
  dwfl_report_end(session, nullptr, nullptr);
  if (module == nullptr) ::close(file);
  return module;
}

std::vector<Frame> frames_in(Dwfl_Module* module, std::uintptr_t address) {
  if (module == nullptr) return {Frame()};
  std::vector<Frame> frames;
  for (const symbols::SourceCall& call : symbols::source_calls(module, address))
    frames.push_back({short_name(call.function), call.file, call.line});
  if (frames.empty()) frames.emplace_back();
  // Unlike a table of lines, the symbol also has the class and the namespace.
  const std::string symbol = symbols::function_at(module, address);
  if (!symbol.empty()) frames.back().function = short_name(symbol);
  return frames;
}

std::vector<Frame> frames_of(std::uintptr_t address) {
  Dl_info info{};
  link_map* loaded = nullptr;
  // NOLINTNEXTLINE(performance-no-int-to-ptr)
  if (::dladdr1(reinterpret_cast<void*>(address), &info, reinterpret_cast<void**>(&loaded),
                RTLD_DL_LINKMAP) == 0)
    return {Frame()};
  std::vector<Frame> frames = frames_in(module_of(*loaded), address);
  const std::string_view object = info.dli_fname == nullptr ? "" : info.dli_fname;
  for (Frame& frame : frames) {
    frame.is_library = is_library(frame, object);
    if (frame.file.empty()) frame.file = object.substr(object.rfind('/') + 1);
  }
  return frames;
}

// The length of the name of an operator at the beginning of `text`, or 0.
std::size_t operator_length(std::string_view text) {
  constexpr std::string_view kWord = "operator";
  if (!text.starts_with(kWord)) return 0;
  const std::string_view rest = text.substr(kWord.size());
  if (rest.starts_with("()")) return kWord.size() + 2;
  if (rest.starts_with(' ')) return kWord.size() + 1;
  return kWord.size() + std::min(rest.find_first_not_of("<>=-[]"), rest.size());
}

}  // namespace

std::string Frame::text() const {
  const std::string name = function.empty() ? "?" : function;
  if (line > 0) return name + " at " + file + ":" + std::to_string(line);
  return file.empty() ? name : name + " in " + file;
}

std::vector<Frame> frames_at(std::span<const std::uintptr_t> addresses) {
  // libdw reads all symbols for each address, and a recursion or a hang repeats its addresses.
  static std::map<std::uintptr_t, std::vector<Frame>> known;
  std::vector<Frame> frames;
  for (const std::uintptr_t address : addresses) {
    std::vector<Frame>& found = known[address];
    if (found.empty()) found = frames_of(address);
    frames.insert(frames.end(), found.begin(), found.end());
  }
  return frames;
}

std::string short_name(std::string_view name) {
  std::string result;
  for (int depth = 0; !name.empty();) {
    const char c = name.front();
    std::size_t length = operator_length(name);
    for (const std::string_view noise : {"(anonymous namespace)::", " const", " &&", " &"}) {
      if (length == 0 && name.starts_with(noise)) length = noise.size();
    }
    if (length > 0) {
      if (depth == 0 && c == 'o') result += name.substr(0, length);
    } else if (c == '(' || c == '<' || c == '[') {
      ++depth;
    } else if (c == ')' || c == '>' || c == ']') {
      depth = std::max(0, depth - 1);
    } else if (depth == 0 && c != ' ') {
      result += c;
    } else if (depth == 0 && !name.starts_with(" [") && !name.starts_with(" <")) {
      result.clear();  // that was the return type
    }
    name.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return result;
}

}  // namespace plumbline::sim
