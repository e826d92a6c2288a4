#include "real/command_line/parse.h"

#include <cstdlib>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "nodes/base/typed_text.h"
#include "real/command_line/help_layout.h"

namespace plumbline {
namespace {

using Variables = std::vector<std::pair<CLI::Option*, std::string>>;

// CLI11 lets a flag override only its own variable, and refuses that of an option which it
// excludes.
void find_overridden(CLI::App& app, const std::string& flag, Variables& found) {
  if (const CLI::Option* const option = app.get_option_no_throw(flag)) {
    for (CLI::Option* const other : option->get_excludes())
      found.emplace_back(other, other->get_envname());
  }
  for (CLI::App* const command : app.get_subcommands({})) find_overridden(*command, flag, found);
}

// Empty if the option has no variable, or if that is not set.
std::string variable_of(const CLI::Option& option) {
  const char* const value = std::getenv(option.get_envname().c_str());
  return value == nullptr ? "" : value;
}

// A file of variables may have been saved with CR LF.
void trim_variables(CLI::App& app) {
  for (const CLI::Option* const option : app.get_options()) {
    if (const std::string value = variable_of(*option); value.ends_with('\r'))
      ::setenv(option->get_envname().c_str(), std::string(trimmed(value)).c_str(), /*replace=*/1);
  }
  for (CLI::App* const command : app.get_subcommands({})) trim_variables(*command);
}

// From version 2.4 on, CLI11 ignores a variable whose value is invalid. This throws its error.
void refuse_ignored_variables(CLI::App& app) {
  for (CLI::Option* const option : app.get_options()) {
    if (const std::string value = variable_of(*option); !value.empty() && option->count() == 0)
      option->add_result(value)->run_callback();
  }
  for (CLI::App* const command : app.get_subcommands()) refuse_ignored_variables(*command);
}

// CLI11 can set this callback, but not return it.
struct ParseComplete : CLI::App {
  static std::function<void()> of(const CLI::App& app) {
    return app.*&ParseComplete::parse_complete_callback_;
  }
};

// Later versions of CLI11 read the value [[11]] as an escaped [1]. This escapes such values, so
// that they arrive as they were given.
std::string with_escaped_brackets(const std::string& word) {
  const std::size_t start = word.starts_with("--") ? word.find('=') + 1 : 0;
  const std::string value = word.substr(start);
  if (!value.starts_with("[[")) return word;
  CLI::App trial;
  if (trial.add_option("value")->add_result(value)->results().front() == value) return word;
  std::string escaped = word.substr(0, start);
  for (const char letter : value) escaped.append(2, letter);
  return escaped;
}

}  // namespace

std::optional<CLI::ParseError> parse_arguments(CLI::App& app, int argc, const char* const* argv) {
  trim_variables(app);
  Variables overridden;
  for (int i = 1; i < argc && std::string_view(argv[i]) != "--"; ++i) {
    const std::string word = argv[i];
    if (word.starts_with("--")) find_overridden(app, word.substr(0, word.find('=')), overridden);
  }
  for (const auto& [option, variable] : overridden) option->envname("");
  use_help_layout(app);
  const std::function<void()> of_caller = ParseComplete::of(app);
  app.parse_complete_callback([&] {
    refuse_ignored_variables(app);
    if (of_caller) of_caller();
  });
  std::optional<CLI::ParseError> ended;
  std::vector<std::string> last_first;
  for (int i = argc - 1; i > 0; --i) last_first.push_back(with_escaped_brackets(argv[i]));
  if (app.get_name().empty()) app.name(argv[0]);
  try {
    app.parse(last_first);
  } catch (const CLI::ParseError& error) {
    ended = error;
  }
  app.parse_complete_callback(of_caller);
  for (const auto& [option, variable] : overridden) option->envname(variable);
  if (ended && ended->get_exit_code() == 0) app.exit(*ended);
  return ended;
}

}  // namespace plumbline
