#include "reports/run_links.h"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "reports/page.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

// The text that stands before the path in a command, and the file of the run that it needs.
constexpr std::array<std::pair<std::string_view, std::string_view>, 3> kFilesOfCommands = {{
    {"; check' ", "nodes/check.in"},
    {" replay ", "run.json"},
    {" check ", "history.jsonl"},
}};

std::string url_of(std::string_view path) {
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./";
  std::string url;
  for (const char c : path) {
    url += kPlain.contains(c) ? std::string(1, c)
                              : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return url;
}

// With its quotes, as shell_word() writes them.
std::string_view first_word_of(std::string_view text) {
  bool is_quoted = false;
  std::size_t end = 0;
  for (; end < text.size() && (is_quoted || text[end] != ' '); ++end) {
    if (text[end] == '\'') is_quoted = !is_quoted;
    if (text[end] == '\\' && !is_quoted) ++end;
  }
  return text.substr(0, end);
}

}  // namespace

std::string page_link(std::string_view path, std::string_view words) {
  return fmt::format("<a href=\"{}\">{}</a>", url_of(path), markup(words));
}

std::string run_command_box(std::string_view command, std::string_view folder) {
  for (const auto& [before, file] : kFilesOfCommands) {
    const std::size_t at = command.find(before);
    if (at == std::string_view::npos) continue;
    std::string_view rest = command.substr(at + before.size());
    // The check of a script reads its file from the standard input, after the script's name.
    if (const std::size_t name = first_word_of(rest).size(); rest.substr(name).starts_with(" <"))
      rest.remove_prefix(name + 2);
    if (rest.starts_with("--")) break;
    return command_box(
        command, fmt::format(R"( data-word="{}" data-file="{}{}{}")", markup(first_word_of(rest)),
                             url_of(folder), folder.empty() ? "" : "/", file));
  }
  return command_box(command);
}

std::string seed_command_box(std::string_view command) {
  if (command.empty()) return "";
  return "<details><summary>Without the files of the run</summary>\n" + command_box(command) +
         "</details>\n";
}

}  // namespace plumbline::reports
