#include "checker/txn/txn.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "checker/history/names.h"
#include "checker/txn/causal.h"
#include "checker/txn/completion.h"
#include "checker/txn/cycles.h"
#include "checker/txn/explain.h"
#include "checker/txn/fractures.h"
#include "checker/txn/graph.h"
#include "checker/txn/naming.h"
#include "checker/txn/open_orders.h"
#include "checker/txn/order_search.h"

namespace plumbline::checker {
namespace {

// Up to this number of reads and writes, a violation is named by the weakest anomaly that proves
// it. That takes one search for each anomaly.
constexpr std::size_t kStepsNamedExactly = 2'000;

// From this number of transactions on, the likely order is tried before the search, because it
// needs much less memory.
constexpr std::size_t kLongHistory = 50'000;

class Judge {
 public:
  Judge(const History& history, AnomalySet forbidden, const TxnOptions& options)
      : history_(history),
        forbidden_(forbidden),
        options_(options),
        compiled_(history, options.initial),
        versions_(txn::find_versions(compiled_, findings_)) {}

  std::vector<Report> judge() {
    steps_ = compiled_.steps.size();
    const txn::Graph graph(compiled_, versions_);
    txn::CycleSearch search(compiled_, graph, options_.step_budget);
    search.run(findings_);
    steps_ += search.steps();
    unfinished_ = search.unfinished();
    if (findings_.found().meets(forbidden_)) return violations();
    if (auto unclear = unclear_key(); !unclear.empty()) return {unknown(std::move(unclear))};
    if (unfinished_.meets(forbidden_)) {
      if (auto reports = judge_by_search(); !reports.empty()) return reports;
      return {unknown("undecided because the budget of " + std::to_string(options_.step_budget) +
                      " steps was spent in the search for an anomaly that " + options_.level +
                      " forbids; --budget sets a larger one")};
    }
    if (options_.level == kCausalLevel) return judge_causality();
    if (needs_whole_transactions()) return judge_fractures();
    // Anti-dependencies tell where an append that was not read belongs, if all cycles count.
    if (forbidden_.has(Anomaly::kG2Item)) {
      std::erase_if(versions_.loose_keys,
                    [&](std::uint32_t key) { return compiled_.keys[key].is_list(); });
    }
    // Without anti-dependencies, any order that agrees with the other dependencies will do.
    if (versions_.loose_keys.empty() || !forbidden_.has(Anomaly::kGSingle)) return {valid()};
    const bool is_long = compiled_.transactions.size() >= kLongHistory;
    if (is_long && some_order_holds()) return {valid()};
    if (auto reports = judge_by_search(); !reports.empty()) return reports;
    if (!is_long && some_order_holds()) return {valid()};
    if (search_spent_ && !is_long) return {undecided_order()};
    return judge_open_orders();
  }

 private:
  // Weaker levels do not ask for that, and stronger ones for more.
  bool needs_whole_transactions() const {
    return forbidden_.has(Anomaly::kGMonotonic) && !forbidden_.has(Anomaly::kGSingle);
  }

  // What must not be torn orders versions. If that order has no cycle, it can be completed.
  std::vector<Report> judge_fractures() {
    const bool monotonic = !forbidden_.has(Anomaly::kFracturedRead);
    versions_.orders = txn::orders_without_fractures(compiled_, versions_, monotonic);
    const std::optional<txn::Cycle> cycle = cycle_within({Anomaly::kG0, Anomaly::kG1c});
    if (!cycle) return {valid()};
    txn::Refutation proof = proof_by(*cycle);
    proof.anomaly = monotonic ? Anomaly::kGMonotonic : Anomaly::kFracturedRead;
    return {refuted(proof)};
  }

  // A read that misses a write of its past closes a cycle with at most one anti-dependency,
  // whatever the order of versions is. The level allows other cycles of that shape, such as a lost
  // update.
  std::vector<Report> judge_causality() {
    const std::optional<txn::Cycle> cycle = cycle_of_missed_past();
    return {cycle ? refuted(proof_by(*cycle)) : valid()};
  }

  std::optional<txn::Cycle> cycle_of_missed_past() {
    const txn::CausalPast past(compiled_, versions_);
    steps_ += past.steps();
    if (past.missed_write()) return past.missed_write();
    versions_.orders = past.orders();
    std::optional<txn::Cycle> cycle = cycle_within(cycles_up_to(Anomaly::kG1cProcess));
    versions_.orders = past.orders_on(cycle.value_or(txn::Cycle()));
    return cycle;
  }

  // Returns nothing if the search does not decide. For the levels just below snapshot isolation,
  // only a refutation by cycles with one anti-dependency counts.
  std::vector<Report> judge_by_search() {
    if (!forbidden_.has(Anomaly::kGSingle)) return {};
    const txn::Rules rules{!forbidden_.has(Anomaly::kG2Item), forbidden_.has(Anomaly::kG0Process),
                           forbidden_.has(Anomaly::kG0Realtime)};
    const txn::OrderSearch search =
        txn::search_orders(compiled_, versions_, rules, options_.step_budget);
    steps_ += search.steps;
    if (search.found) return {valid()};
    search_spent_ = !search.refutation;
    if (search_spent_) return {};
    const txn::Refutation proof = txn::named(compiled_, versions_, *search.refutation);
    if (!forbidden_.has(proof.anomaly)) return {};
    if (compiled_.steps.size() <= kStepsNamedExactly && !versions_.loose_keys.empty()) {
      std::vector<Report> reports = judge_open_orders();
      if (reports[0].verdict == Verdict::kInvalid) return reports;
    }
    return {refuted(proof)};
  }

  // The likely order is wrong. So the versions are ordered as the level demands. If that closes a
  // cycle, the weakest demand that does so names the anomaly.
  std::vector<Report> judge_open_orders() {
    const txn::Versions known = versions_;
    std::vector<Anomaly> cycles;
    for (std::size_t i = 0; i < kAnomalies; ++i) {
      const auto anomaly = static_cast<Anomaly>(i);
      const bool orders = anomaly >= Anomaly::kG0 && shape_of(anomaly) >= Anomaly::kGSingle;
      if (orders && forbidden_.has(anomaly)) cycles.push_back(anomaly);
    }
    steps_ += txn::order_without(cycles.back(), compiled_, options_.step_budget, versions_);
    if (!cycle_within(forbidden_)) return {some_order_holds() ? valid() : undecided_order()};
    for (const Anomaly anomaly : cycles) {
      versions_ = known;
      steps_ += txn::order_without(anomaly, compiled_, options_.step_budget, versions_);
      const std::optional<txn::Cycle> cycle = cycle_within(cycles_up_to(anomaly));
      if (cycle) return {refuted(proof_by(*cycle))};
    }
    return {undecided_order()};
  }

  std::optional<txn::Cycle> cycle_within(AnomalySet anomalies) {
    const txn::Graph graph(compiled_, versions_);
    txn::CycleSearch search(compiled_, graph, options_.step_budget);
    txn::Findings findings;
    search.run(findings);
    steps_ += search.steps();
    for (const txn::Finding& finding : findings.cases()) {
      if (anomalies.has(finding.anomaly)) return finding.cycle;
    }
    return std::nullopt;
  }

  // Nothing is wrong as far as the order of versions is known. It is right if there is one order of
  // the others with which nothing is wrong.
  bool some_order_holds() {
    const txn::Graph graph(compiled_, versions_, forbidden_.has(Anomaly::kG0Process));
    const txn::Versions versions =
        txn::completed(compiled_, versions_, graph, forbidden_.has(Anomaly::kG0Realtime));
    const txn::Graph whole(compiled_, versions, forbidden_.has(Anomaly::kG0Process));
    if (forbidden_.has(Anomaly::kG2Item) && !txn::Components(whole, ~0U).on_cycles().empty()) {
      return false;
    }
    txn::CycleSearch search(compiled_, whole, options_.step_budget);
    txn::Findings findings;
    search.run(findings);
    steps_ += search.steps();
    return !findings.found().meets(forbidden_) && !search.unfinished().meets(forbidden_);
  }

  txn::Refutation proof_by(const txn::Cycle& cycle) {
    return txn::named(compiled_, versions_, {std::move(versions_.orders), {{{}, cycle}}});
  }

  // For a violation that shows only when the versions are ordered.
  Report refuted(const txn::Refutation& proof) {
    const txn::Finding finding{proof.anomaly, txn::Detail::kPlain, proof.cases[0].cycle};
    findings_.add(finding);
    const txn::Explainer explainer(history_, compiled_, versions_, proof.orders);
    Report report =
        proof.cases.size() == 1 ? explainer.report(finding) : explainer.report_cases(proof);
    complete(report);
    return report;
  }

  std::vector<Report> violations() {
    const txn::Explainer explainer(history_, compiled_, versions_);
    std::vector<Report> reports;
    for (const txn::Finding& finding : findings_.cases()) {
      if (!forbidden_.has(finding.anomaly)) continue;
      Report report = explainer.report(finding);
      complete(report);
      const std::uint64_t count = findings_.count(finding.anomaly);
      if (std::ranges::count(reports, report.topic, &Report::topic) == 0)
        report.more = count - std::min<std::uint64_t>(count, txn::Findings::kCasesMax);
      reports.push_back(std::move(report));
    }
    // What fewer transactions show is easier to see. Of equals, the earliest comes first.
    std::stable_sort(reports.begin(), reports.end(), [](const Report& a, const Report& b) {
      return std::pair(a.witness.size(), a.to) < std::pair(b.witness.size(), b.to);
    });
    return reports;
  }

  Report valid() {
    const txn::Explainer explainer(history_, compiled_, versions_);
    Report report;
    complete(report);
    for (const txn::Finding& finding : findings_.cases()) {
      report.argument.push_back(std::string(name_of(finding.anomaly)) + ", which " +
                                report.property + " allows: " + explainer.sentence(finding) + ".");
    }
    return report;
  }

  Report unknown(std::string sentence) {
    Report report = undecided(options_.level, std::move(sentence));
    complete(report);
    return report;
  }

  void complete(Report& report) const {
    report.property = options_.level;
    report.steps = steps_;
    report.ruled_out = levels_ruled_out(findings_.found());
    if (options_.level == kCausalLevel && report.verdict == Verdict::kInvalid) {
      report.ruled_out.emplace_back(kCausalLevel);
    }
    report.still_possible = levels_still_possible(findings_.found());
  }

  std::string text_of(std::uint32_t key) const { return to_text(*compiled_.keys[key].name); }

  // Why a key could not be judged, of the first such key.
  std::string unclear_key() const {
    for (std::uint32_t key = 0; key < compiled_.keys.size(); ++key) {
      const txn::Key& info = compiled_.keys[key];
      if (!info.is_unclear()) continue;
      const std::string begin = "undecided because key " + text_of(key) + " ";
      if (info.twice == txn::kNone) return begin + "is both appended to and overwritten";
      const txn::Element& second = compiled_.elements[info.twice];
      const std::string who =
          " by #" + std::to_string(compiled_.transactions[second.transaction].index);
      if (txn::same(*second.value, compiled_.initial)) {
        return begin + "was given its initial value " + to_text(*second.value) + who +
               ", so a read of it does not tell which of both it saw";
      }
      return begin + "was given " + to_text(*second.value) + " a second time" + who +
             ", so the writer of the value that a read returned is not known";
    }
    return "";
  }

  Report undecided_order() {
    const std::uint32_t key = versions_.loose_keys.front();
    Report report = unknown(
        "undecided because the order of the versions of key " + text_of(key) +
        (versions_.loose_keys.size() == 1
             ? " is"
             : " and " + std::to_string(versions_.loose_keys.size() - 1) + " other keys is") +
        " not known: their writers neither read the replaced value nor have a revision");
    if (search_spent_) {
      report.sentence += ", and the search for an order spent its budget of " +
                         std::to_string(options_.step_budget) +
                         " steps; --budget sets a larger one";
    }
    for (std::uint32_t element = 0; element < compiled_.elements.size(); ++element) {
      const txn::Element& info = compiled_.elements[element];
      if (info.key != key || versions_.before[versions_.version_of(element)] == txn::kNone)
        continue;
      report.undecided.push_back(compiled_.transactions[info.transaction].index);
    }
    return report;
  }

  const History& history_;
  AnomalySet forbidden_;
  const TxnOptions& options_;
  txn::Findings findings_;
  txn::Compiled compiled_;
  txn::Versions versions_;
  AnomalySet unfinished_;
  bool search_spent_ = false;
  std::uint64_t steps_ = 0;
};

}  // namespace

std::vector<std::string_view> checked_txn_levels() {
  std::vector<std::string_view> names(txn_level_names().begin(), txn_level_names().end());
  names.push_back(kCausalLevel);
  return names;
}

std::vector<Report> check_transactions(const History& history, const TxnOptions& options) {
  if (options.level == kCausalLevel) {
    AnomalySet forbidden = forbidden_by(TxnLevel::kReadAtomic);
    forbidden.add(forbidden_by(TxnLevel::kStrongSessionReadCommitted));
    return Judge(history, forbidden, options).judge();
  }
  const Result<TxnLevel> level = txn_level_named(options.level);
  if (level) return Judge(history, forbidden_by(level.value()), options).judge();
  return {undecided(options.level, "not judged because of an " +
                                       unknown_name("level", options.level, checked_txn_levels()))};
}

}  // namespace plumbline::checker
