#include "checker/excerpt.h"

#include <algorithm>
#include <charconv>
#include <span>
#include <string>
#include <utility>

#include "checker/earlier_writes.h"
#include "checker/history/text.h"
#include "checker/proofs.h"

namespace plumbline::checker {
namespace {

// Turns a report on the assumed writes and the excerpt into one on the excerpt.
class Renumbering {
 public:
  explicit Renumbering(std::span<const Operation> assumed) : assumed_(assumed) {}

  void apply(Report& report) const {
    rename(report.sentence);
    for (std::string& line : report.argument) rename(line);
    for (const std::uint64_t index : report.witness) {
      if (!is_assumed(index)) continue;
      report.argument.push_back(name(index) + ", " + client_text(assumed_[index]) +
                                ", stands for a write that the excerpt lacks.");
    }
    renumber(report.witness);
    renumber(report.undecided);
    renumber(report.cycle);
    renumber(report.cited);
    for (Lemma& lemma : report.lemmas) renumber(lemma);
    report.orders.clear();
    report.valid_order.reset();
  }

 private:
  bool is_assumed(std::uint64_t index) const { return index < assumed_.size(); }

  std::string name(std::uint64_t index) const {
    return is_assumed(index) ? "U" + std::to_string(index + 1)
                             : "#" + std::to_string(index - assumed_.size());
  }

  // An index is a word such as #12, outside of quoted values.
  void rename(std::string& text) const {
    bool quoted = false;
    for (std::size_t i = 0; i < text.size(); i += text[i] == '\\' ? 2 : 1) {
      if (text[i] == '"') quoted = !quoted;
      if (quoted || text[i] != '#' || (i > 0 && text[i - 1] != ' ' && text[i - 1] != '(')) continue;
      std::uint64_t index = 0;
      const auto [end, error] = std::from_chars(&text[i + 1], text.data() + text.size(), index);
      if (error == std::errc()) text.replace(i, end - &text[i], name(index));
    }
  }

  void renumber(std::vector<std::uint64_t>& indices) const {
    std::erase_if(indices, [&](std::uint64_t index) { return is_assumed(index); });
    for (std::uint64_t& index : indices) index -= assumed_.size();
  }

  // An edge from an assumed write becomes a part of the edge before it.
  void renumber(std::vector<CycleEdge>& cycle) const {
    const auto is_real = [&](const CycleEdge& edge) { return !is_assumed(edge.from); };
    if (std::ranges::count_if(cycle, is_real) < 2) return cycle.clear();
    std::rotate(cycle.begin(), std::ranges::find_if(cycle, is_real), cycle.end());
    for (CycleEdge& edge : std::exchange(cycle, {})) {
      rename(edge.why);
      if (is_real(edge)) {
        cycle.push_back({edge.from - assumed_.size(), 0, edge.kind, edge.why, edge.from_step});
      } else {
        cycle.back().why += ", and " + edge.why;
      }
      if (!is_assumed(edge.to)) cycle.back().to = edge.to - assumed_.size();
      cycle.back().to_step = edge.to_step;
    }
  }

  void renumber(std::vector<CitedStep>& cited) const {
    std::erase_if(cited, [&](const CitedStep& step) { return is_assumed(step.operation); });
    for (CitedStep& step : cited) step.operation -= assumed_.size();
  }

  // Edges with an assumed write become words of the claim.
  void renumber(Lemma& lemma) const {
    renumber(lemma.cited);
    const bool is_real = std::ranges::none_of(lemma.edges, [&](const CycleEdge& edge) {
      return is_assumed(edge.from) || is_assumed(edge.to);
    });
    const char* joint = ": ";
    for (CycleEdge& edge : lemma.edges) {
      rename(edge.why);
      if (!is_real) lemma.claim += std::exchange(joint, ", and ") + edge.why;
      edge.from -= assumed_.size();
      edge.to -= assumed_.size();
    }
    if (!is_real) lemma.edges.clear();
  }

  std::span<const Operation> assumed_;
};

}  // namespace

CheckResult check_excerpt(const History& history, CheckOptions options) {
  const Subject subject = subject_of(history, options).value();
  const std::vector<Operation> assumed =
      assume_earlier_writes(history, subject, options.params.initial.value_or(Value()));
  History whole{history.meta, assumed};
  for (const Operation& op : history.operations) {
    whole.operations.push_back(op);
    // A replay by revision needs all changes since the empty store.
    if (subject.family == Subject::Family::kLinear) whole.operations.back().revision = {};
  }
  options.params.excerpt = false;
  options.model = subject.model;
  CheckResult result = judge_without_proofs(whole, options);
  result.operations = history.operations.size();
  const bool times_out =
      std::ranges::count(history.operations, Outcome::kUnknown, &Operation::outcome) > 0;
  const auto first = std::ranges::find(result.reports, Verdict::kInvalid, &Report::verdict);
  if (times_out && first != result.reports.end() && subject.family == Subject::Family::kLinear) {
    first->argument.emplace_back(
        "This assumes that no write that timed out before the excerpt has "
        "a value that the excerpt writes too.");
  }
  if (assumed.empty()) return result;
  for (Report& report : result.reports) {
    Renumbering(assumed).apply(report);
    if (!report.witness.empty()) report.from = history.operations[report.witness[0]].invoked_at;
  }
  if (result.verdict == Verdict::kValid && !result.reports.empty()) {
    result.reports[0].argument.push_back("This assumes writes that the excerpt lacks, " +
                                         std::to_string(assumed.size()) + " in all.");
  }
  return result;
}

bool may_be_excerpt(const History& history, const CheckOptions& options,
                    const CheckResult& result) {
  const auto lacks_writer = [](const Report& report) {
    return report.topic == "garbage-read" || report.topic == "unexpected-element" ||
           report.topic == "future-read" || report.topic == "release-without-acquire";
  };
  if (!options.workload.empty()) return false;
  if (options.params.excerpt || std::ranges::none_of(result.reports, lacks_writer)) return false;
  const Result<Subject> subject = subject_of(history, options);
  const Value initial = options.params.initial.value_or(Value());
  return subject && allows_excerpts(subject.value()) &&
         !assume_earlier_writes(history, subject.value(), initial).empty();
}

}  // namespace plumbline::checker
