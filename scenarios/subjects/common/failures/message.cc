#include "scenarios/subjects/common/failures/message.h"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <iterator>
#include <sstream>
#include <vector>

#include "nodes/base/lower_case.h"
#include "reports/text.h"
#include "sim/linux/debug/frames/printed.h"
#include "sim/linux/protocol/lines.h"

namespace plumbline::programs {
namespace {

constexpr std::size_t kMessageLineBytesMax = 2'000;
constexpr std::size_t kMessageTailBytes = 64 << 10;
constexpr std::ptrdiff_t kLinesOfMessageMax = 4;
constexpr std::string_view kWordsOfDates =
    " Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec Mon Tue Wed Thu Fri Sat Sun ";
constexpr std::string_view kWordsAfterNumbers = " s ms us ns and AM PM ";

bool is_listed(std::string_view list, const std::string& word) {
  return list.find(" " + word + " ") != list.npos;
}

// The length of the colour, the list or the quoted value with which `text` begins, or 0.
std::size_t value_at(std::string_view text) {
  if (text.starts_with("\x1b[")) return text.find('m') + 1;
  if (text.front() == '[') return text.find(']') + 1;
  if (text.front() != '"' && text.front() != '\'') return 0;
  const std::size_t end = text.find(text.front(), 1);
  return end < text.find(' ') ? end + 1 : 0;
}

// In a line of JSON, the quotes have the message.
std::string without_values(std::string_view line) {
  const bool is_json = line.starts_with('{');
  const std::string_view separators = is_json ? "=\":," : "=";
  std::string rest;
  while (!line.empty()) {
    const std::size_t value = is_json ? 0 : value_at(line);
    rest += value > 0 || separators.find(line.front()) != line.npos ? ' ' : line.front();
    line.remove_prefix(std::max<std::size_t>(value, 1));
  }
  return rest;
}

// The last ones that have words.
std::vector<std::string_view> last_worded_lines(std::string_view log) {
  const std::vector<std::string_view> all =
      reports::lines_of(log.substr(log.size() - std::min(log.size(), kMessageTailBytes)));
  std::vector<std::string_view> lines;
  for (auto line = all.rbegin(); line != all.rend() && std::ssize(lines) < kLinesOfMessageMax;
       ++line) {
    const bool is_note = line->starts_with(supervisor::kNotePrefix) || line->starts_with("note: ");
    if (!is_note && !words_of_message(*line).empty()) lines.insert(lines.begin(), *line);
  }
  return lines;
}

bool mentions_failure(std::string_view line) {
  const std::string lower = lower_case(line);
  return std::ranges::any_of(
      std::initializer_list<const char*>{"error", "fail", "fatal", "panic", "exception"},
      [&](const char* word) { return lower.find(word) != lower.npos; });
}

std::string message_in(std::string_view log) {
  const std::vector<std::string_view> lines = last_worded_lines(log);
  if (lines.empty()) return "";
  const frames::Stacks printed = frames::read_final_stack(log);
  std::string error = printed.empty() ? "" : words_of_message(printed.front().state);
  const bool is_uncaught = !printed.empty() && !printed.front().cause.empty();
  const std::string last = words_of_message(lines.back());
  std::string message = is_uncaught ? error : last;
  if (printed.empty()) {
    const auto found = std::find_if(lines.rbegin(), lines.rend(), mentions_failure);
    if (found != lines.rend()) error = words_of_message(*found);
  }
  // A single word, such as AssertionError or FAIL, says less than the line before it.
  if (error == last && last.find('-') == std::string::npos && lines.size() > 1)
    return words_of_message(lines.rbegin()[1]) + "-" + last;
  return error.empty() || error == message ? message : error + "-" + message;
}

}  // namespace

std::string words_of_message(std::string_view line) {
  std::istringstream words(without_values(line.substr(0, kMessageLineBytesMax)));
  std::string all;
  bool follows_number = false;
  for (std::string word; words >> word;) {
    const bool is_value = word.find_first_of("0123456789/") != std::string::npos;
    std::erase_if(word, [](unsigned char c) { return c != '-' && std::ispunct(c) != 0; });
    const bool is_left_out = is_value || word.find_first_not_of('-') == std::string::npos ||
                             is_listed(kWordsOfDates, word) ||
                             (follows_number && is_listed(kWordsAfterNumbers, word));
    follows_number = is_value;
    if (!is_left_out) all += (all.empty() ? "" : "-") + word;
  }
  return reports::plain(all);
}

std::string reason_of(int status, std::string_view log) {
  const std::string message = message_in(log);
  return message.empty() ? "status-" + std::to_string(status) : message;
}

std::string abort_message_in(std::string_view log) {
  std::string words;
  for (const std::string_view line : last_worded_lines(log)) {
    const std::size_t start = std::min(line.find("Assertion "), line.find("what(): "));
    if (start != line.npos) words = words_of_message(line.substr(start));
  }
  return words;
}

}  // namespace plumbline::programs
