#include "checker/verdict/verdict.h"

#include <algorithm>
#include <map>
#include <utility>

#include "checker/history/utf8.h"
#include "checker/verdict/loss.h"

namespace plumbline::checker {

std::string_view name_of(Verdict verdict) {
  switch (verdict) {
    case Verdict::kValid: return "valid";
    case Verdict::kUnknown: return "unknown";
    case Verdict::kInvalid: return "invalid";
  }
  return "";
}

Report undecided(std::string_view property, std::string sentence) {
  return {.verdict = Verdict::kUnknown,
          .property = std::string(property),
          .sentence = std::move(sentence)};
}

Verdict worst_of(std::span<const Report> reports) {
  Verdict verdict = Verdict::kValid;
  for (const Report& report : reports) verdict = merge(verdict, report.verdict);
  return verdict;
}

void CheckResult::add(Report report) {
  // Callers may look for a binary key in the sentence, so only ASCII controls are escaped here.
  std::string sentence;
  for (const char c : report.sentence) {
    const bool is_ascii = static_cast<unsigned char>(c) < 0x80;
    sentence += is_ascii ? with_controls_escaped({&c, 1}) : std::string(1, c);
  }
  report.sentence = std::move(sentence);
  verdict = merge(verdict, report.verdict);
  reports.push_back(std::move(report));
}

void CheckResult::add(std::vector<Report> more) {
  for (Report& report : more) add(std::move(report));
}

const Report* CheckResult::finding() const { return main_finding(reports); }

std::string count_anomalies(std::span<const Report> reports) {
  std::map<std::string_view, std::uint64_t> counts;
  for (const Report& report : reports) {
    // A report without a witness only sums up others.
    if (report.verdict == Verdict::kInvalid && !report.topic.empty() && !report.witness.empty())
      counts[report.topic] += 1 + report.more;
  }
  std::string text;
  for (const auto& [topic, count] : counts)
    text += (text.empty() ? "" : ", ") + std::to_string(count) + " " + std::string(topic);
  return text;
}

const Report* main_finding(std::span<const Report> reports) {
  if (const Report* loss = find_loss(reports)) return loss;
  const auto first = std::ranges::max_element(reports, {}, &Report::verdict);
  if (first == reports.end() || first->verdict == Verdict::kValid) return nullptr;
  const auto proven = std::find_if(first, reports.end(), [&](const Report& report) {
    return report.is_proof && report.property == first->property;
  });
  return proven == reports.end() ? &*first : &*proven;
}

}  // namespace plumbline::checker
