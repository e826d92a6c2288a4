#include "reports/text.h"

#include <fmt/format.h>

#include <algorithm>

#include "checker/history/utf8.h"

namespace plumbline::reports {
namespace {

constexpr std::string_view kReplacement = "\xEF\xBF\xBD";  // U+FFFD

// REQUIRES: `character` is one character in UTF-8.
std::uint32_t code_point_of(std::string_view character) {
  std::uint32_t point = static_cast<unsigned char>(character.front());
  if (character.size() > 1) point &= 0x7FU >> character.size();
  for (const char c : character.substr(1))
    point = point << 6 | (static_cast<unsigned char>(c) & 0x3FU);
  return point;
}

bool reorders_text(std::uint32_t point) {
  return (point >= 0x202A && point <= 0x202E) || (point >= 0x2066 && point <= 0x2069);
}

bool is_noncharacter(std::uint32_t point) { return (point & 0xFFFEU) == 0xFFFEU; }

std::string cleaned(std::string_view value, bool keep_lines) {
  std::string out;
  out.reserve(value.size());
  for (std::size_t at = 0; at < value.size();) {
    const std::size_t length = checker::utf8_length(value.substr(at));
    const std::uint32_t point = length == 0 ? 0 : code_point_of(value.substr(at, length));
    if (length == 0 || is_noncharacter(point)) {
      out += kReplacement;
    } else if (keep_lines && point == '\n') {
      out += '\n';
    } else if (point < 0x20 || (point >= 0x7F && point < 0xA0)) {
      out += fmt::format("\\x{:02x}", point);
    } else if (reorders_text(point)) {
      out += fmt::format("\\u{:04x}", point);
    } else {
      out += value.substr(at, length);
    }
    at += std::max<std::size_t>(length, 1);
  }
  return out;
}

std::string escaped(const std::string& text) {
  std::string out;
  out.reserve(text.size() + text.size() / 8);
  for (const char c : text) {
    switch (c) {
      case '&': out += "&amp;"; break;
      case '<': out += "&lt;"; break;
      case '>': out += "&gt;"; break;
      case '"': out += "&quot;"; break;
      case '\'': out += "&#39;"; break;
      default: out += c;
    }
  }
  return out;
}

// The byte offset of the `index`th character of valid UTF-8.
std::size_t offset_of(std::string_view text, std::size_t index) {
  std::size_t at = 0;
  for (std::size_t seen = 0; at < text.size(); ++at) {
    if (checker::begins_character(text[at]) && seen++ == index) break;
  }
  return at;
}

// GitHub finds these after it has removed the escapes, but not within code.
bool becomes_link(std::string_view word) {
  const auto has = [&](std::string_view part) { return word.find(part) != word.npos; };
  return word.size() > 1 && (has("://") || has("www.") || has("@") || has("#"));
}

}  // namespace

std::string plain(std::string_view value) { return cleaned(value, false); }
std::string markup(std::string_view value) { return escaped(cleaned(value, false)); }
std::string markup_lines(std::string_view value) { return escaped(cleaned(value, true)); }

std::string markdown(std::string_view value) {
  constexpr std::string_view kBetweenWords = " |`*[]\\!$<>&\"'(),;";
  const std::string text = plain(value);
  std::string out;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string word(
        rest.substr(0, std::max<std::size_t>(1, rest.find_first_of(kBetweenWords))));
    rest.remove_prefix(word.size());
    if (becomes_link(word)) {
      out += "`" + word + "`";
      continue;
    }
    for (const char c : word) {
      if (std::string_view("|`*_[]\\~#!$").find(c) != std::string_view::npos) out += '\\';
      out += c == '<' || c == '>' || c == '&' ? escaped({c}) : std::string{c};
    }
  }
  return out;
}

std::string without_ci_commands(std::string_view lines) {
  std::string out;
  bool is_indent = true;  // which may have any space of Unicode
  for (; !lines.empty(); lines.remove_prefix(1)) {
    const char c = lines.front();
    const bool is_command = (is_indent && lines.starts_with("::")) || lines.starts_with("##[") ||
                            lines.starts_with("##vso[") || lines.starts_with("##teamcity[");
    // In this form, a string of JSON keeps its value.
    out += is_command ? fmt::format("\\u{:04x}", static_cast<int>(c)) : std::string{c};
    is_indent = c == '\n' || (is_indent && (c <= ' ' || c > '~'));
  }
  return out;
}

std::string shortened(std::string_view value, std::size_t characters_max) {
  const std::string text = plain(value);
  const std::size_t characters = checker::count_characters(text);
  if (characters <= characters_max || characters_max < 3) return text;
  const std::size_t head = characters_max * 2 / 3;
  const std::size_t tail = characters_max - head - 1;
  return text.substr(0, offset_of(text, head)) + "…" +
         text.substr(offset_of(text, characters - tail));
}

std::string shell_word(std::string_view value) {
  constexpr std::string_view kHarmless =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+./:,@%";
  if (value.size() > 1 && value.front() == '-') return shell_word("./" + std::string(value));
  if (!value.empty() && value.find_first_not_of(kHarmless) == std::string_view::npos) {
    return std::string(value);
  }
  std::string word = "'";
  for (const char c : value) word += c == '\'' ? "'\\''" : std::string(1, c);
  return word + "'";
}

std::vector<std::string_view> lines_of(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) {
    lines.push_back(text.substr(0, text.find('\n')));
    text.remove_prefix(std::min(lines.back().size() + 1, text.size()));
  }
  return lines;
}

std::string with_commas(std::uint64_t number) {
  std::string digits = std::to_string(number);
  for (std::size_t at = digits.size(); at > 3;) {
    at -= 3;
    digits.insert(at, ",");
  }
  return digits;
}

std::string seconds_number(std::int64_t nanoseconds, int decimals) {
  return fmt::format("{:.{}f}", static_cast<double>(nanoseconds) / 1e9, decimals);
}

std::string seconds_text(std::int64_t nanoseconds) { return seconds_number(nanoseconds, 3) + " s"; }

std::string percent_text(std::uint64_t part, std::uint64_t whole) {
  if (whole == 0) return "-";
  return fmt::format("{:.1f} %", 100.0 * static_cast<double>(part) / static_cast<double>(whole));
}

std::string counted(std::uint64_t number, std::string_view noun) {
  return fmt::format("{} {}{}", with_commas(number), noun,
                     number == 1           ? ""
                     : noun.ends_with('s') ? "es"
                                           : "s");
}

std::string seed_text(std::uint64_t seed) { return fmt::format("0x{:x}", seed); }

std::string shell_options(const std::vector<std::string>& words) {
  std::string text;
  for (const std::string& word : words) {
    // Dashes and an equals sign need no quotes here, as they would in a file name or a command.
    std::string tame = word;
    std::ranges::replace_if(
        tame, [](char c) { return c == '-' || c == '='; }, '_');
    text += " " + (shell_word(tame) == tame ? word : shell_word(word));
  }
  return text;
}

std::string check_command(std::string_view program, std::string_view file,
                          const std::vector<std::string>& options) {
  return std::string(program) + " check " + shell_word(file) + shell_options(options);
}

}  // namespace plumbline::reports
