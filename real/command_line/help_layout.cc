#include "real/command_line/help_layout.h"

#include <algorithm>
#include <memory>
#include <string>
#include <typeinfo>
#include <vector>

#include "nodes/base/typed_text.h"

namespace plumbline {
namespace {

constexpr std::size_t kDescriptionColumn = 30;

std::string help_row(const std::string& name, const std::string& description) {
  const std::string new_line = "\n" + std::string(kDescriptionColumn, ' ');
  std::string row = "  " + name;
  if (row.size() < kDescriptionColumn) {
    row.resize(kDescriptionColumn, ' ');
  } else if (!description.empty()) {
    row += new_line;
  }
  return row + CLI::detail::find_and_replace(description, "\n", new_line) + "\n";
}

std::string help_section(const std::string& title, const std::string& rows) {
  return rows.empty() ? "" : "\n" + title + ":\n" + rows;
}

class HelpLayout final : public CLI::Formatter {
 public:
  explicit HelpLayout(const CLI::Formatter& with_labels) : CLI::Formatter(with_labels) {}

  std::string make_help(const CLI::App* command, std::string name,
                        CLI::AppFormatMode /*mode*/) const override {
    // Without a name, each version begins the line with "Usage:".
    std::string usage(trimmed(make_usage(command, "")));
    usage.insert(usage.find(':') + 1, " " + name);
    std::string text =
        command->get_description() + "\n" + usage + "\n" + describe_options(*command);
    std::string rows;
    for (const CLI::App* const below : command->get_subcommands({})) {
      if (!below->get_group().empty())
        rows += help_row(below->get_display_name(/*with_aliases=*/true), below->get_description());
    }
    const std::string footer = command->get_footer();
    return text + help_section("Subcommands", rows) + (footer.empty() ? "" : "\n" + footer + "\n");
  }

 private:
  std::string describe_option(const CLI::Option* option) const {
    const std::string value = option->get_default_str();
    return help_row(make_option_name(option, option->get_positional()) +
                        CLI::detail::find_and_replace(make_option_opts(option), " [" + value + "] ",
                                                      "=" + value),
                    option->get_description());
  }

  std::string describe_options(const CLI::App& command) const {
    std::vector<std::string> groups = command.get_groups();
    std::erase(groups, "");  // hidden options
    std::stable_partition(groups.begin(), groups.end(),
                          [](const auto& group) { return group != kTuningGroup; });
    std::string positionals;
    std::string sections;
    for (const std::string& group : groups) {
      std::string rows;
      for (const CLI::Option* const option : command.get_options()) {
        if (option->get_group() == group)
          (option->get_positional() ? positionals : rows) += describe_option(option);
      }
      sections +=
          help_section(group == CLI::OptionDefaults().get_group() ? "Options" : group, rows);
    }
    return help_section("Positionals", positionals) + sections;
  }
};

}  // namespace

void use_help_layout(CLI::App& command) {
  const CLI::FormatterBase& present = *command.get_formatter();
  const bool is_default =
      typeid(present) == typeid(CLI::Formatter) && present.get_column_width() == kDescriptionColumn;
  if (is_default)
    command.formatter(std::make_shared<HelpLayout>(static_cast<const CLI::Formatter&>(present)));
  for (CLI::App* const below : command.get_subcommands({})) use_help_layout(*below);
}

}  // namespace plumbline
