#include "real/command_line/manual.h"

#include <cstdio>
#include <string_view>

namespace plumbline {
namespace {

struct Command {
  std::string path;  // "plumbctl members add"
  const CLI::App* app = nullptr;
};

// An empty group hides a command or an option from --help.
std::vector<const CLI::App*> shown_commands(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App* one) { return !one->get_group().empty(); });
}

std::vector<const CLI::Option*> shown_options(const CLI::App& app) {
  return app.get_options([](const CLI::Option* one) { return !one->get_group().empty(); });
}

void collect_commands(const Command& command, std::vector<Command>& all) {
  all.push_back(command);
  for (const CLI::App* one : shown_commands(*command.app)) {
    collect_commands({command.path + " " + one->get_name(), one}, all);
  }
}

// The program itself is the first.
std::vector<Command> all_commands(const CLI::App& app) {
  std::vector<Command> all;
  collect_commands({app.get_name(), &app}, all);
  return all;
}

std::vector<std::string> names_of(const CLI::Option& option) {
  std::vector<std::string> names;
  for (const std::string& name : option.get_snames()) names.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) names.push_back("--" + name);
  return names;
}

// The only values that the option takes, from its type "TEXT:{text,json}"; otherwise none.
std::vector<std::string> choices_of(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  const std::size_t open = type.find(":{");
  if (open == std::string::npos) return {};
  return CLI::detail::split(type.substr(open + 2, type.find('}', open) - open - 2), ',');
}

bool takes_value(const CLI::Option& option) { return option.get_items_expected_max() > 0; }

// One line of text for roff.
std::string roff(std::string_view text) {
  std::string out = "\\&";
  for (const char c : text) {
    switch (c) {
      case '\\': out += "\\e"; break;
      case '-': out += "\\-"; break;
      case '\'': out += "\\(aq"; break;
      case '`': out += "\\(ga"; break;
      case '\n': out += ' '; break;
      default: out += c;
    }
  }
  return out + "\n";
}

std::string tagged(const std::string& tag, const std::string& text) {
  return ".TP\n.B\n" + roff(tag) + roff(text);
}

std::string option_entry(const CLI::Option& option) {
  std::string tag = CLI::detail::join(names_of(option), ", ");
  const std::string type = option.get_type_name();
  const std::vector<std::string> choices = choices_of(option);
  if (tag.empty()) {
    tag = option.get_name(/*positional=*/true);
  } else if (takes_value(option)) {
    tag +=
        " " + (choices.empty() ? type.substr(0, type.find(':')) : CLI::detail::join(choices, "|"));
  }
  std::string text = option.get_description();
  if (option.get_required()) text += "; required";
  if (takes_value(option) && !option.get_default_str().empty())
    text += "; default: " + option.get_default_str();
  if (!option.get_envname().empty()) text += "; variable: " + option.get_envname();
  return tagged(tag, text);
}

std::string man_page(const CLI::App& app, const Manual& manual) {
  const std::string& name = app.get_name();
  std::string page = ".TH " + name +
                     " 1 \"\" \"Plumbline " PLUMBLINE_VERSION "\"\n.ad l\n.nh\n.SH NAME\n" + name +
                     " \\- " + roff(app.get_description()) + ".SH SYNOPSIS\n.B " + name +
                     "\n.I COMMAND\n.RI [ OPTION ...]\n.SH EXAMPLES\n";
  for (const auto& [command, effect] : manual.first_commands) page += tagged(command, effect);
  for (const Command& command : all_commands(app)) {
    const bool is_program = command.app == &app;
    page += is_program ? ".SH OPTIONS\n"
                       : ".SS\n" + roff(command.path) + roff(command.app->get_description());
    for (const CLI::Option* option : shown_options(*command.app)) page += option_entry(*option);
    if (is_program) page += ".SH COMMANDS\n";
  }
  page += ".SH EXIT STATUS\n";
  for (const auto& [code, meaning] : manual.exit_codes)
    page += tagged(std::to_string(code), meaning);
  return page;
}

// Words that no case completes are file names.
std::string bash_completion(const CLI::App& app) {
  const std::vector<Command> all = all_commands(app);
  std::vector<std::string> paths;
  std::string values;
  std::string words;
  for (const Command& command : all) {
    paths.push_back("'" + command.path + "'");
    std::vector<std::string> options;
    std::vector<std::string> commands;
    for (const CLI::App* one : shown_commands(*command.app)) commands.push_back(one->get_name());
    for (const CLI::Option* option : shown_options(*command.app)) {
      for (const std::string& name : names_of(*option)) {
        options.push_back(name);
        if (!takes_value(*option)) continue;
        values += "    '" + command.path + " " + name + "') words='" +
                  CLI::detail::join(choices_of(*option), " ") + "' ;;\n";
      }
    }
    words += "    '" + command.path + "') options='" + CLI::detail::join(options, " ") +
             "' words='" + CLI::detail::join(commands, " ") + "' ;;\n";
  }
  const std::string& name = app.get_name();
  return "_" + name + "() {\n  local command=" + name +
         " word options words\n"
         "  for word in \"${COMP_WORDS[@]:1:COMP_CWORD-1}\"; do\n"
         "    case \"$command $word\" in " +
         CLI::detail::join(paths, " | ") +
         ") command+=\" $word\" ;; esac\n"
         "  done\n  case $command in\n" +
         words +
         "  esac\n"
         "  [[ $2 == -* ]] && words=$options\n"
         "  case \"$command $3\" in\n" +
         values +
         "  esac\n"
         "  mapfile -t COMPREPLY < <(compgen -W \"$words\" -- \"$2\")\n}\n"
         "complete -o default -F _" +
         name + " " + name + "\n";
}

}  // namespace

void add_manual_options(CLI::App& app, Manual manual) {
  const auto add = [&app](const char* name, const char* help, auto make_text) {
    const auto print = [make_text] {
      std::fputs(make_text().c_str(), stdout);
      throw CLI::Success();
    };
    // At once, because later versions of CLI11 would first miss the subcommand.
    app.add_flag_callback(name, print, help)->trigger_on_parse();
  };
  add("--man-page", "Print the man page, and exit",
      [&app, manual = std::move(manual)] { return man_page(app, manual); });
  add("--bash-completion", "Print the completion for Bash, and exit",
      [&app] { return bash_completion(app); });
}

std::string first_steps(const CLI::App& app, const Manual& manual) {
  std::string text = app.get_name() + ": a subcommand is required. To begin:\n";
  for (const auto& [command, effect] : manual.first_commands) {
    text += "\n  " + command + "\n      " + effect + "\n";
  }
  return text + "\n" + app.get_name() + " --help lists all commands.\n";
}

}  // namespace plumbline
