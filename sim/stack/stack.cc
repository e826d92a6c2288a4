#include "sim/stack/stack.h"

#include <cxxabi.h>
#include <dlfcn.h>

#include <algorithm>
#include <cstdlib>

#include "sim/stack/libbacktrace.h"

namespace plumbline::sim {
namespace {

// A frame without information is shown as such.
void ignore_error(void* /*data*/, const char* /*message*/, int /*number*/) {}

std::string function_of(const char* symbol) {
  if (symbol == nullptr) return {};
  const bool is_mangled = std::string_view(symbol).starts_with("_Z");
  char* const plain = is_mangled ? abi::__cxa_demangle(symbol, nullptr, nullptr, nullptr) : nullptr;
  std::string name = short_name(plain == nullptr ? symbol : plain);
  std::free(plain);
  return name;
}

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

std::vector<Frame> frames_of(std::uintptr_t address) {
  static auto* const state = libbacktrace::create_state(nullptr, 0, ignore_error, nullptr);
  std::vector<Frame> frames;
  const auto add = [](void* data, std::uintptr_t, const char* file, int line, const char* symbol) {
    static_cast<std::vector<Frame>*>(data)->push_back(
        {function_of(symbol), file == nullptr ? "" : file, line});
    return 0;
  };
  libbacktrace::pcinfo(state, address, add, ignore_error, &frames);
  if (frames.empty()) frames.emplace_back();
  // Unlike a table of lines, the symbol also has the class and the namespace.
  const auto name = [](void* data, std::uintptr_t, const char* symbol, std::uintptr_t,
                       std::uintptr_t) {
    if (symbol != nullptr) static_cast<Frame*>(data)->function = function_of(symbol);
  };
  libbacktrace::syminfo(state, address, name, ignore_error, &frames.back());
  Dl_info info{};
  ::dladdr(reinterpret_cast<void*>(address), &info);  // NOLINT(performance-no-int-to-ptr)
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
  std::vector<Frame> frames;
  for (const std::uintptr_t address : addresses) {
    for (Frame& frame : frames_of(address)) frames.push_back(std::move(frame));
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
