#include "real/command_line/refusal.h"

#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <utility>

#include "nodes/base/nearest.h"

namespace plumbline {
namespace {

// The commands that may come next, and the options of those that were given.
void add_names(const CLI::App& app, std::vector<std::string>& names) {
  for (const CLI::App* command : app.get_subcommands({})) names.push_back(command->get_name());
  for (const CLI::Option* option : app.get_options()) {
    for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
    for (const std::string& name : option->get_snames()) names.push_back("-" + name);
  }
  for (const CLI::App* command : app.get_subcommands()) add_names(*command, names);
}

// A word like -5 is a value.
bool looks_like_option(const std::string& word) {
  return word.size() > 1 && word[0] == '-' && std::isdigit(word[1]) == 0;
}

std::string unknown_option(const std::vector<std::string>& names, int argc, char** argv) {
  for (int i = 1; i < argc && std::string(argv[i]) != "--"; ++i) {
    const std::string argument = argv[i];
    const std::string word = argument.substr(0, argument.find('='));
    const bool known = std::find(names.begin(), names.end(), word) != names.end();
    if (looks_like_option(word) && !known) return word;
  }
  return {};
}

bool takes_arguments(const CLI::App& app) {
  const auto options = app.get_options();
  const auto given = app.get_subcommands();
  return std::any_of(options.begin(), options.end(),
                     [](const CLI::Option* option) { return option->get_positional(); }) ||
         std::any_of(given.begin(), given.end(),
                     [](const CLI::App* command) { return takes_arguments(*command); });
}

// Without the prefix, which would make all of them look alike.
void add_variables(const CLI::App& app, std::string_view prefix, std::vector<std::string>& names) {
  for (const CLI::Option* option : app.get_options()) {
    const std::string name = option->get_envname();
    if (name.starts_with(prefix)) names.push_back(name.substr(prefix.size()));
  }
  for (const CLI::App* command : app.get_subcommands({})) add_variables(*command, prefix, names);
}

}  // namespace

std::string refusal(const CLI::App& app, const CLI::ParseError& error, int argc, char** argv) {
  std::vector<std::string> names;
  add_names(app, names);
  std::string line = error.what();
  std::string word = unknown_option(names, argc, argv);
  // A single letter is near to too many words.
  std::erase_if(names, [](const std::string& name) { return name.size() == 2; });
  if (!word.empty()) {
    line = "there is no option " + word;
  } else if (app.get_subcommands().empty() && argc > 1) {
    word = argv[1];
    line = "there is no command " + word;
  }
  const std::string nearest = nearest_name(word, names);
  if (!nearest.empty()) return line + ", did you mean " + nearest + "?";
  const bool may_be_value = word.starts_with("-") && takes_arguments(app);
  return may_be_value ? line + "; write -- before an argument that begins with -" : line;
}

std::vector<std::string> unknown_variables(const CLI::App& app, std::string_view prefix) {
  std::vector<std::string> names;
  add_variables(app, prefix, names);
  std::vector<std::string> lines;
  for (char** variable = ::environ; *variable != nullptr; ++variable) {
    std::string_view text = *variable;
    if (!text.starts_with(prefix)) continue;
    text.remove_prefix(prefix.size());
    const std::string name(text.substr(0, text.find('=')));
    if (std::find(names.begin(), names.end(), name) != names.end()) continue;
    std::string line = "ignores the environment variable " + std::string(prefix) + name;
    const std::string nearest = nearest_name(name, names);
    if (!nearest.empty()) line += ", did you mean " + std::string(prefix) + nearest + "?";
    lines.push_back(std::move(line));
  }
  return lines;
}

}  // namespace plumbline
