#include "scenarios/processes/launch/launch_command.h"

#include <algorithm>
#include <cctype>
#include <string_view>

namespace plumbline::harness {

std::string quote_for_shell(const std::string& word) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 ||
           std::string_view("/.:,=_-").find(static_cast<char>(c)) != std::string_view::npos;
  };
  if (std::all_of(word.begin(), word.end(), is_plain)) return word;
  std::string quoted = "'";
  for (const char c : word) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

Result<std::string> fill_in(const std::string& command,
                            const std::map<std::string, std::string>& values) {
  std::string filled;
  for (std::size_t at = 0; at < command.size(); ++at) {
    const std::size_t end = command.find_first_not_of("abcdefghijklmnopqrstuvwxyz_-", at + 1);
    if (command[at] != '{' || filled.ends_with('$') || end == std::string::npos || end == at + 1 ||
        command[end] != '}') {
      filled += command[at];
      continue;
    }
    const auto value = values.find(command.substr(at + 1, end - at - 1));
    if (value == values.end()) {
      std::string line =
          "--launch has no placeholder " + command.substr(at, end - at + 1) + "; use";
      for (const auto& [name, text] : values) line += " {" + name + "}";
      return Error{Errc::kInvalid, line};
    }
    filled += quote_for_shell(value->second);
    at = end;
  }
  return filled;
}

}  // namespace plumbline::harness
