#include "sim/linux/inputs/secrets.h"

#include <algorithm>
#include <array>
#include <bitset>
#include <cctype>
#include <set>
#include <unordered_map>
#include <utility>

#include "nodes/base/base64.h"
#include "nodes/base/hex.h"
#include "sim/linux/inputs/escapes.h"

namespace plumbline::inputs {
namespace {

// A shorter value occurs by chance within other words.
constexpr std::size_t kDistinctMin = 5;
constexpr std::size_t kPlainWordMax = 16;
// A piece of a value counts from this length on: before "...", as a whole word, and anywhere.
constexpr std::size_t kPieceBeforeDotsMin = 3;
constexpr std::size_t kPieceMin = 6;
constexpr std::size_t kPieceAnywhereMin = 16;

bool is_in_word(char c) { return std::isalnum(c & 0xff) != 0; }
bool is_digit_char(char c) { return c >= '0' && c <= '9'; }
bool is_lower_char(char c) { return c >= 'a' && c <= 'z'; }
bool is_upper_char(char c) { return c >= 'A' && c <= 'Z'; }

// "spin", "loses-tail" or "DEBUG", but not "xKcD".
bool is_plain_word(std::string_view text) {
  const auto is_plain = [](char c) { return std::isalpha(c & 0xff) != 0 || c == '-' || c == '_'; };
  const auto rises = [](char a, char b) { return is_lower_char(a) && is_upper_char(b); };
  return text.size() <= kPlainWordMax && std::ranges::all_of(text, is_plain) &&
         std::ranges::adjacent_find(text, rises) == text.end();
}

bool begins_word(std::string_view text, std::size_t at) {
  return at == 0 || !is_in_word(text[at - 1]) || !is_in_word(text[at]) ||
         ends_with_escape(text.substr(0, at));
}

bool ends_word(std::string_view text, std::size_t end) {
  return end == text.size() || !is_in_word(text[end]) || !is_in_word(text[end - 1]);
}

bool begins_with_dots(std::string_view text) {
  if (text.starts_with('"') || text.starts_with(' ')) text.remove_prefix(1);
  return text.starts_with("...") || text.starts_with("\u2026");
}

// Whether the word at this place of a sentence is in double quotes, or a part of a path.
bool is_quoted(std::string_view text, std::size_t at) {
  const std::size_t token = text.find_last_of(" \n", at) + 1;
  if (text.substr(token, text.find_first_of(" \n", at) - token).find('/') != std::string_view::npos)
    return true;
  bool is_open = false;
  for (std::size_t i = text.rfind('\n', at) + 1; i < at; i += text[i] == '\\' ? 2 : 1)
    is_open = is_open != (text[i] == '"');
  return is_open;
}

std::vector<std::string_view> split_at(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    const std::string_view part = text.substr(0, text.find_first_of(separators));
    if (!part.empty()) parts.push_back(part);
    text.remove_prefix(std::min(text.size(), part.size() + 1));
  }
  return parts;
}

std::string_view without_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t")));
  return text.substr(0, text.find_last_not_of(" \t") + 1);
}

// One way in which a value may appear.
struct SecretForm {
  enum class Kind {
    kWord,   // only as a whole word
    kWhole,  // anywhere, but its pieces are common, as those of a path are
    kAny,    // its pieces count too
  };
  std::string text;
  std::string name;
  Kind kind;

  // Whether the `size` bytes from `from` on count, if they are `text[at, end)`.
  bool counts(std::size_t from, std::size_t size, std::string_view in, std::size_t at,
              std::size_t end) const {
    if (size == text.size() && kind != Kind::kWord) return true;
    if (size == text.size()) return begins_word(in, at) && ends_word(in, end);
    if (size >= kPieceBeforeDotsMin && begins_with_dots(in.substr(end)))
      return size >= kPieceMin || begins_word(in, at);
    if (kind != Kind::kAny || size < kPieceMin) return false;
    if (size >= kPieceAnywhereMin) return true;
    // "postgres" is no piece of a URL.
    const bool is_prose = text.find_first_of(": ") != std::string::npos &&
                          std::ranges::all_of(text.substr(from, size), is_lower_char);
    const bool is_cut = from == 0 && (end == in.size() || !is_in_word(in[end]));
    return !is_prose && (is_cut || from + size == text.size());
  }
};

Secrets& secrets_of_process() {
  static Secrets secrets;
  return secrets;
}

}  // namespace

struct Secrets::Index {
  using Kind = SecretForm::Kind;

  explicit Index(std::vector<std::string> all) : variables(std::move(all)) {
    for (const std::string_view one : variables) {
      const std::size_t equals = one.find('=');
      add_value(std::string(one.substr(0, equals)), one.substr(equals + 1));
    }
    for (const SecretForm& form : forms) add_to_tables(form);
  }

  static std::size_t pair_at(std::string_view text, std::size_t at) {
    return (text[at] & 0xff) << 8 | (at + 1 < text.size() ? text[at + 1] & 0xff : 0);
  }

  void add_to_tables(const SecretForm& form) {
    const std::string_view text = form.text;
    // Each other character than a letter or a digit may be escaped.
    const bool begins_plainly = text.size() > 1 && is_in_word(text[0]) && is_in_word(text[1]);
    const std::string firsts = text[0] + std::string(is_in_word(text[0]) ? "" : kEscapeOpeners);
    for (const char first : firsts) {
      by_first_byte[first & 0xff].push_back(&form);
      for (int second = 0; second < 256 && !begins_plainly; ++second)
        first_pairs.set((first & 0xff) << 8 | second);
    }
    first_pairs.set(pair_at(text, 0));
    for (std::size_t i = 1; form.kind == Kind::kAny && i + kPieceMin <= text.size(); ++i) {
      by_piece.emplace(text.substr(i, kPieceMin), std::pair(&form, i));
      first_pairs.set(pair_at(text, i));
    }
  }

  void add_form(const std::string& name, std::string_view text, Kind kind) {
    if (!text.empty() && known.emplace(text).second)
      forms.push_back({std::string(text), name, kind});
  }

  void add_value(const std::string& name, std::string_view value) {
    const std::vector<std::string_view> lines = split_at(value, "\r\n");
    for (const std::string_view line : lines) {
      if (lines.size() == 1 || std::ranges::count_if(line, is_in_word) > 1)
        add_line(name, without_blanks(line));
    }
    if (value.size() < kDistinctMin) return;
    add_form(name, to_hex(value), Kind::kWhole);
    // The digits of base64 that do not depend on the bytes before and after the value.
    for (std::size_t shift = 0; shift < 3; ++shift) {
      const std::string digits = encode_base64(std::string(shift, ' ').append(value));
      add_form(name, digits.substr(0, (shift + value.size()) * 4 / 3).substr((shift * 4 + 2) / 3),
               Kind::kWhole);
    }
  }

  void add_line(const std::string& name, std::string_view line) {
    if (line.size() < kDistinctMin || is_plain_word(line)) return add_form(name, line, Kind::kWord);
    if ((line.starts_with('/') || line.starts_with("./")) && std::ranges::count(line, '/') > 1)
      return add_form(name, line, Kind::kWhole);
    add_form(name, line, Kind::kAny);
    // A program may print the password of a URL alone.
    for (const std::string_view part : split_at(line, " \t:/@=&?;,\"'")) {
      const bool is_mixed =
          std::ranges::any_of(part, is_digit_char) &&
          (std::ranges::any_of(part, is_lower_char) || std::ranges::any_of(part, is_upper_char));
      if (part.size() >= (is_mixed ? kDistinctMin : kPieceAnywhereMin))
        add_form(name, part, Kind::kWord);
    }
  }

  // The form with the longest match at this place, and the end of that match.
  std::pair<const SecretForm*, std::size_t> find(std::string_view text, std::size_t at,
                                                 bool may_begin_piece) const {
    std::pair<const SecretForm*, std::size_t> best(nullptr, at);
    const auto consider = [&](const SecretForm* form, std::size_t from) {
      const CommonStart common =
          common_start(text.substr(at), std::string_view(form->text).substr(from));
      const std::size_t end = at + common.of_text;
      if (end > best.second && form->counts(from, common.of_value, text, at, end))
        best = {form, end};
    };
    for (const SecretForm* const form : by_first_byte[text[at] & 0xff]) consider(form, 0);
    if (!may_begin_piece) return best;
    for (auto [one, end] = by_piece.equal_range(text.substr(at, kPieceMin)); one != end; ++one)
      consider(one->second.first, one->second.second);
    return best;
  }

  std::string mask(std::string_view text, bool is_sentence) const {
    std::string shown;
    std::size_t copied = 0;
    for (std::size_t at = 0; at < text.size();) {
      if (!first_pairs[pair_at(text, at)]) {
        ++at;
        continue;
      }
      const auto [form, end] = find(text, at, at == copied || begins_word(text, at));
      const bool is_spared = form != nullptr && form->kind == Kind::kWord &&
                             ((is_sentence && is_plain_word(form->text) && !is_quoted(text, at)) ||
                              text.substr(0, at).ends_with("${"));
      if (form == nullptr || is_spared) {
        ++at;
        continue;
      }
      shown.append(text.substr(copied, at - copied)).append("${" + form->name + "}");
      at = copied = end;
    }
    return shown.append(text.substr(copied));
  }

  std::vector<std::string> variables;
  std::set<std::string> known;
  std::vector<SecretForm> forms;
  // The first two bytes of each possible match. All that the programs write passes this filter.
  std::bitset<1 << 16> first_pairs;
  std::array<std::vector<const SecretForm*>, 256> by_first_byte;
  // Each piece of kPieceMin bytes that is not at the beginning of its form, with its offset.
  std::unordered_multimap<std::string_view, std::pair<const SecretForm*, std::size_t>> by_piece;
};

Secrets::Secrets(std::vector<std::string> variables) {
  if (!variables.empty()) index_ = std::make_shared<const Index>(std::move(variables));
}

const std::vector<std::string>& Secrets::variables() const {
  static const std::vector<std::string> kNone;
  return empty() ? kNone : index_->variables;
}

Secrets Secrets::with(std::vector<std::string> more) const {
  more.insert(more.begin(), variables().begin(), variables().end());
  return Secrets(std::move(more));
}

std::string Secrets::mask(std::string_view text) const {
  return empty() ? std::string(text) : index_->mask(text, /*is_sentence=*/false);
}

std::string Secrets::mask_quoted(std::string_view sentence) const {
  return empty() ? std::string(sentence) : index_->mask(sentence, /*is_sentence=*/true);
}

void use_secrets(Secrets secrets) { secrets_of_process() = std::move(secrets); }
const Secrets& secrets_in_use() { return secrets_of_process(); }

std::string take_whole_lines(std::string& unfinished, std::string_view bytes) {
  constexpr std::size_t kUnfinishedBytesMax = 4 << 20;
  const std::size_t whole =
      unfinished.size() > kUnfinishedBytesMax ? bytes.size() : bytes.rfind('\n') + 1;
  if (whole > 0)
    return std::exchange(unfinished, bytes.substr(whole)).append(bytes.substr(0, whole));
  unfinished += bytes;
  return {};
}

std::string LogMask::append(std::string_view bytes, std::string& log) {
  // Otherwise each piece of a very long line would mask all of it again.
  constexpr std::size_t kShownBytesMax = 4 << 10;
  std::string lines = take_whole_lines(unfinished_, bytes);
  if (secrets_in_use().empty()) {
    log += bytes;
  } else if (!lines.empty() || unfinished_.size() - bytes.size() <= kShownBytesMax) {
    const std::string last = masked(unfinished_);
    log.resize(log.size() - std::min(log.size(), std::exchange(shown_, last.size())));
    log.append(masked(lines)).append(last);
  }
  return lines;
}

}  // namespace plumbline::inputs
