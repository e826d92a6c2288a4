#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string>

namespace plumbline {

// An option for which an empty text differs from none. With add_option(), later versions of CLI11
// would leave `text` without a value.
inline CLI::Option* add_text_option(CLI::App& command, const char* name,
                                    std::optional<std::string>& text, const char* help) {
  return command.add_option_function<std::string>(
      name, [&text](const std::string& given) { text = given; }, help);
}

}  // namespace plumbline
