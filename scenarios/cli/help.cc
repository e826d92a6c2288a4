#include "scenarios/cli/help.h"

#include <algorithm>
#include <cctype>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/verdict/wrap.h"
#include "scenarios/cli/shared_options.h"

namespace plumbline::cli {
namespace {

constexpr std::size_t kTextColumn = 26;
constexpr std::size_t kBriefColumnsMax = 80;

// For other options, the value has the name of the option, or N.
constexpr std::pair<std::string_view, const char*> kValueNames[] = {
    {"--until", "MOMENT"},       {"--from", "MOMENT"},         {"--to", "MOMENT"},
    {"--grep", "PATTERN"},       {"--set", "NAME=VALUE"},      {"--scenario", "PATH"},
    {"--html", "FILE"},          {"--export-edn", "FILE"},     {"--plant", "ID"},
    {"--plumbd", "PROGRAM"},     {"--upgrade-from", "FOLDER"}, {"--latency", "MILLISECONDS"},
    {"--availability", "SHARE"}, {"--check", "COMMAND"},       {"--setup", "COMMAND"},
    {"--disk", "FOLDER"}};

const SharedOption* shared_row_of(const CLI::Option& option) {
  const auto all = shared_options();
  const auto row = std::ranges::find(all, option.get_name(), &SharedOption::name);
  return row == all.end() ? nullptr : &*row;
}

bool has_value(const CLI::Option& option) {
  return !option.get_positional() && option.get_items_expected_max() > 0;
}

// "SECONDS" in place of "INT". The man page has these names too.
void name_value(CLI::Option& option) {
  const std::string type = option.get_type_name();
  const SharedOption* const row = shared_row_of(option);
  std::string value = option.get_single_name();
  value.erase(0, value.rfind('-') + 1);
  for (char& letter : value) letter = static_cast<char>(std::toupper(letter & 0xff));
  if (type.starts_with("INT") || type.starts_with("UINT") || type.starts_with("FLOAT")) value = "N";
  for (const auto& [name, its_value] : kValueNames) {
    if (name == option.get_name()) value = its_value;
  }
  option.type_name(row != nullptr && *row->value != 0 ? row->value : value);
}

// "-w,--workload NAME", "--format text|json"
std::string usage_of(const CLI::Option& option, bool with_other_names) {
  if (option.get_positional()) return option.get_name(/*positional=*/true);
  std::vector<std::string> names;
  for (const std::string& name : option.get_snames()) names.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) names.push_back("--" + name);
  const std::string text = with_other_names ? CLI::detail::join(names, ",") : option.get_name();
  if (!has_value(option)) return text;
  const std::string type = option.get_type_name();
  const std::size_t open = type.find(":{");
  if (open == std::string::npos) return text + " " + type.substr(0, type.find(':'));
  std::string choices = type.substr(open + 2, type.find('}', open) - open - 2);
  std::ranges::replace(choices, ',', '|');
  return text + " " + choices;
}

std::string default_of(const CLI::Option& option) {
  std::string value = option.get_default_str();
  if (value.starts_with('[')) value = value.substr(1, value.size() - 2);  // a list
  return value.empty() || value == "{}" || !has_value(option) ? "" : " (default: " + value + ")";
}

std::string help_line(std::string usage, const std::string& text) {
  std::string lines = checker::wrapped(text, kTextColumn);
  usage.insert(0, "  ");
  if (usage.size() >= kTextColumn || lines.size() < kTextColumn) return usage + "\n" + lines;
  return lines.replace(0, usage.size(), usage);
}

std::string whole_entry(const CLI::Option& option) {
  std::string text = option.get_description() + default_of(option);
  if (option.get_required()) text += "; required";
  if (!option.get_envname().empty()) text += " (Env:" + option.get_envname() + ")";
  return help_line(usage_of(option, /*with_other_names=*/true), text);
}

std::string brief_entry(const CLI::Option& option, const std::string& brief) {
  const std::string whole = brief + default_of(option);
  return help_line(usage_of(option, /*with_other_names=*/false),
                   kTextColumn + whole.size() <= kBriefColumnsMax ? whole : brief);
}

// Headings with their lines, in the order of their first lines.
class HelpSections {
 public:
  void add(const std::string& heading, const std::string& lines) {
    const auto known = std::ranges::find(all_, heading, &Section::first);
    (known == all_.end() ? all_.emplace_back(heading, "") : *known).second += lines;
  }
  std::string text(const char* gap) const {
    std::string text;
    for (const auto& [heading, lines] : all_) text.append(gap).append(heading + ":\n") += lines;
    return text;
  }

 private:
  using Section = std::pair<std::string, std::string>;
  std::vector<Section> all_;
};

class HelpByTask final : public CLI::Formatter {
 public:
  std::string make_help(const CLI::App* command, std::string name,
                        CLI::AppFormatMode mode) const override {
    // The others have few options. The last one is `maelstrom test`.
    const bool has_tasks =
        std::set<std::string>{"sim", "real", "test"}.contains(command->get_name());
    const bool is_brief = has_tasks && mode != CLI::AppFormatMode::All;
    std::string usage = CLI::detail::trim_copy(make_usage(command, ""));
    usage.insert(usage.find(':') + 1, " " + name);
    const std::string head = command->get_description() + "\n" + usage + "\n";
    HelpSections sections;
    for (const SharedOption& row : has_tasks ? shared_options() : std::span<const SharedOption>()) {
      const CLI::Option* const option = command->get_option_no_throw(std::string(row.name));
      if (option == nullptr || (is_brief && row.brief == nullptr)) continue;
      sections.add(row.task, is_brief ? brief_entry(*option, row.brief) : whole_entry(*option));
    }
    if (is_brief)
      return head + sections.text("") + "--help-all has all options, and their other names.\n";
    std::vector<const CLI::Option*> options = command->get_options();
    std::stable_partition(options.begin(), options.end(),
                          [](const CLI::Option* one) { return one->get_positional(); });
    for (const CLI::Option* const option : options) {
      if (option->get_group().empty() || (has_tasks && shared_row_of(*option) != nullptr)) continue;
      const bool is_plain = CLI::detail::to_lower(option->get_group()) == "options";
      sections.add(option->get_positional() ? "Arguments"
                   : !is_plain              ? option->get_group()
                   : has_tasks              ? "Further options"
                                            : "Options",
                   whole_entry(*option));
    }
    for (const CLI::App* const below : command->get_subcommands({})) {
      if (!below->get_group().empty())
        sections.add("Subcommands", help_line(below->get_name(), below->get_description()));
    }
    const std::string footer = command->get_footer();
    return head + sections.text("\n") + (footer.empty() ? "" : "\n" + footer + "\n");
  }
};

}  // namespace

void add_help(CLI::App& command) {
  command.formatter(std::make_shared<HelpByTask>());
  command.set_help_all_flag("--help-all", "Print the help with all options, and exit")
      ->group(command.get_help_ptr() != nullptr ? command.get_help_ptr()->get_group() : "");
  for (CLI::Option* const option : command.get_options()) {
    if (has_value(*option)) name_value(*option);
  }
  for (CLI::App* const below : command.get_subcommands({})) add_help(*below);
}

}  // namespace plumbline::cli
