#include "scenarios/run/identity.h"

#include <algorithm>
#include <cctype>
#include <sstream>

#include "checker/verdict/loss.h"

namespace plumbline::scenarios {
namespace {

constexpr int kGistWordsMax = 6;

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

}  // namespace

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
  const std::string& stuck = result.stuck.empty() ? result.sentence : result.stuck;
  const std::string cause = as_word(result.cause.empty() ? gist_of(stuck) : result.cause);
  return cause.empty() ? kind : kind + "/" + cause;
}

std::string former_kind_of_failure(const RunResult& result) {
  if (result.former_property.empty()) return {};
  return kind_of_failure(
      {.verdict = result.verdict, .property = result.former_property, .cause = result.cause});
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
