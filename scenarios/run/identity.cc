#include "scenarios/run/identity.h"

#include <algorithm>
#include <cctype>
#include <sstream>

#include "checker/verdict/loss.h"
#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "scenarios/run/assertion_verdict.h"

namespace plumbline::scenarios {
namespace {

constexpr int kGistWordsMax = 6;
constexpr std::size_t kWordBytesMax = 160;
// reports/campaign/tracked_failure.cc knows it too.
constexpr std::string_view kDetailMark = "/with:";

// Blanks and control characters become single dashes.
std::string as_word(std::string_view text) {
  std::string word;
  for (const char c : text) {
    const bool is_gap = static_cast<unsigned char>(c) <= ' ' || c == '\x7f';
    if (!is_gap) word += c;
    if (is_gap && !word.empty() && word.back() != '-') word += '-';
  }
  return word.substr(0, word.find_last_not_of('-') + 1);
}

// Without what stands in quotes or brackets, and only up to the end of the first clause.
std::string first_clause(std::string_view sentence) {
  std::string clause;
  int depth = 0;
  bool is_quoted = false;
  for (std::size_t i = 0; i < sentence.size(); ++i) {
    const char c = sentence[i];
    if (is_quoted) {
      i += c == '\\' ? 1 : 0;
      is_quoted = c != '"';
    } else if (c == '"') {
      is_quoted = true;
    } else if (c == '(' || c == '[' || c == '{') {
      ++depth;
    } else if (depth > 0) {
      depth -= c == ')' || c == ']' || c == '}' ? 1 : 0;
    } else if (c == ';' || c == '\n') {
      break;
    } else {
      clause += c;
    }
  }
  return clause;
}

std::string cause_or_gist(const RunResult& result) {
  if (!result.cause.empty()) return result.cause;
  return gist_of(result.stuck.empty() ? result.sentence : result.stuck);
}

}  // namespace

std::string bounded_word(std::string_view text) {
  const std::string word = as_word(text);
  if (word.size() <= kWordBytesMax) return word;
  std::size_t end = kWordBytesMax;
  while (end > 0 && (word[end] & 0xc0) == 0x80) --end;  // within a character of UTF-8
  return word.substr(0, end) + "~" + hex16(hash_bytes(word)).substr(0, 8);
}

std::string with_detail(const std::string& cause, std::string_view detail) {
  return detail.empty() ? cause : cause + std::string(kDetailMark) + bounded_word(detail);
}

void add_detail(std::string_view detail, RunResult& result) {
  if (!detail.empty()) result.cause = with_detail(cause_or_gist(result), detail);
}

std::string detail_in(std::string_view text) {
  const std::size_t mark = text.find(kDetailMark);
  return mark == text.npos ? "" : std::string(text.substr(mark + kDetailMark.size()));
}

std::string without_detail(std::string_view text) {
  return std::string(text.substr(0, text.find(kDetailMark)));
}

std::string gist_of(std::string_view sentence) {
  std::istringstream words(first_clause(sentence));
  std::string gist;
  int count = 0;
  bool follows_number = false;
  for (std::string word; count < kGistWordsMax && words >> word;) {
    const bool is_value = word.find_first_of("0123456789/=") != std::string::npos;
    std::erase_if(word, [](char c) { return c != '-' && std::ispunct(c & 0xff) != 0; });
    const bool is_unit = follows_number && (word == "s" || word == "ms" || word == "and");
    follows_number = is_value;
    if (is_value || is_unit || word.empty()) continue;
    gist += (count++ == 0 ? "" : "-") + word;
  }
  return gist;
}

std::string kind_of_failure(const RunResult& result) {
  if (result.verdict == RunVerdict::kPass || result.verdict == RunVerdict::kIndeterminate ||
      result.verdict == RunVerdict::kInfrastructure)
    return {};
  std::string kind = name_of(result.verdict);
  if (result.property != kind) kind += "/" + as_word(result.property);
  if (result.verdict == RunVerdict::kNondeterminism) return kind;
  const std::string cause = as_word(cause_or_gist(result));
  return cause.empty() ? kind : kind + "/" + cause;
}

std::string former_kind_of_failure(const RunResult& result) {
  if (result.property == kAssertionProperty && !detail_in(result.cause).empty())
    return without_detail(kind_of_failure(result));
  if (result.former_property.empty() ||
      (result.verdict != RunVerdict::kCrash && result.property != kTestProperty))
    return {};
  return kind_of_failure(
      {.verdict = RunVerdict::kCrash, .property = result.former_property, .cause = "node"});
}

bool has_identity(const Scenario& scenario, const std::string& kind, const std::string& former_kind,
                  const std::string& identity) {
  const auto is_it = [&](const std::string& one) { return identity_of(scenario, one) == identity; };
  return !identity.empty() && (is_it(kind) || is_it(without_detail(kind)) || is_it(former_kind));
}

bool has_identity(const Scenario& scenario, const RunResult& result, const std::string& identity) {
  return has_identity(scenario, kind_of_failure(result), former_kind_of_failure(result), identity);
}

// Of "assertion failed: x at nodes/log/log.cc:82", the folder and the line change with edits.
std::string kind_of_death(std::string_view verdict, std::string_view property) {
  std::string name(property);
  const std::size_t colon = name.find_last_not_of("0123456789");
  const std::size_t at = name.rfind(" at ");
  if (colon + 1 < name.size() && at != std::string::npos && name[colon] == ':') {
    name.resize(colon);
    name.erase(at + 4, name.find_last_of("/ ") - at - 3);
  }
  return std::string(verdict) + "/" + as_word(name);
}

std::string identity_of(const Scenario& scenario, const std::string& kind) {
  return kind.empty() ? kind : scenario.system + "/" + kind;
}

// The property identifies a failure while its run is shrunk, and a shorter run may no longer prove
// a loss. So a lost write keeps the property of the check that it breaks.
Violation violation_of(const checker::Report& finding, const checker::CheckResult& checked) {
  const auto broken = std::ranges::find_if(checked.reports, [](const checker::Report& report) {
    return report.verdict == checker::Verdict::kInvalid && report.property != checker::kLostWrite;
  });
  const bool is_loss = finding.property == checker::kLostWrite && broken != checked.reports.end();
  return {.property = is_loss ? broken->property : finding.property,
          .sentence = finding.sentence,
          .at = TrueTime{finding.to},
          .cause = finding.topic.empty() ? gist_of(finding.sentence) : finding.topic};
}

}  // namespace plumbline::scenarios
