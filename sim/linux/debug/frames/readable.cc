#include "sim/linux/debug/frames/readable.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

namespace plumbline::frames {
namespace {

// Of Rust's older scheme.
constexpr std::pair<std::string_view, std::string_view> kRustEscapes[] = {
    {"_$", "$"},    {"$LT$", "<"},  {"$GT$", ">"},  {"$LP$", "("}, {"$RP$", ")"}, {"$RF$", "&"},
    {"$u20$", " "}, {"$u7b$", "{"}, {"$u7d$", "}"}, {"$C$", ","},  {"..", "::"}};

// A symbol of Rust's scheme v0 has each name after its length. Other numbers end with `_`. The
// result has the names of generic arguments too, after those of the function.
std::string names_in_rust_symbol(std::string_view symbol) {
  std::string names;
  while (!symbol.empty()) {
    std::size_t size = 0;
    const char* const end = std::from_chars(symbol.begin(), symbol.end(), size).ptr;
    if (end == symbol.begin() || symbol[0] == '0') {
      const bool is_number = symbol[0] == 's' || symbol[0] == 'B';
      symbol.remove_prefix(is_number ? std::min(symbol.find('_'), symbol.size() - 1) + 1 : 1);
      continue;
    }
    symbol = {end, symbol.end()};
    if (symbol.starts_with('_')) symbol.remove_prefix(1);
    names.append(names.empty() ? "" : "::").append(symbol.substr(0, size));
    symbol.remove_prefix(std::min(size, symbol.size()));
  }
  return names;
}

}  // namespace

Frame for_reader(Frame frame) {
  std::string& name = frame.function;
  if (name.starts_with("_RN") || name.starts_with("_RI")) name = names_in_rust_symbol(name);
  if (name.contains("$LT$") || name.contains("$u7b$")) {
    for (const auto& [code, text] : kRustEscapes) {
      for (std::size_t at = 0; (at = name.find(code, at)) != std::string::npos; at += text.size())
        name.replace(at, code.size(), text);
    }
  }
  frame.is_of_runtime = frame.is_of_runtime || name.starts_with("__gthread_") ||
                        is_library_function(std::string_view(name).substr(name.starts_with('<')));
  return frame;
}

}  // namespace plumbline::frames
