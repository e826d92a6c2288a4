#include "scenarios/cli/real_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "nodes/base/for_terminal.h"
#include "reports/campaign/first_writes.h"
#include "reports/text.h"
#include "scenarios/run/first_writes.h"
#include "scenarios/spec/fault_kinds.h"

namespace plumbline::cli {
namespace {

using scenarios::RunResult;
using scenarios::RunVerdict;

std::string operations_table(const RunResult& result) {
  scenarios::Outcomes all;
  std::string text =
      fmt::format("{:<20} {:>8} {:>8} {:>8}\n", "operation", "ok", "fail", "unknown");
  const auto row = [&](const std::string& name, const scenarios::Outcomes& outcomes) {
    text += fmt::format("{:<20} {:>8} {:>8} {:>8}\n", name, outcomes.ok, outcomes.fail,
                        outcomes.unknown);
  };
  for (const auto& [function, outcomes] : result.functions) {
    row(function, outcomes);
    all.ok += outcomes.ok;
    all.fail += outcomes.fail;
    all.unknown += outcomes.unknown;
  }
  row("all", all);
  return text;
}

// The most frequent reasons for which operations did not succeed.
std::string notes_table(const RunResult& result) {
  constexpr std::size_t kRowsMax = 5;
  std::map<std::string_view, std::uint64_t> counts;
  for (const checker::Operation& op : result.history.operations) {
    if (op.outcome != checker::Outcome::kOk && !op.note().empty()) ++counts[op.note()];
  }
  std::vector<std::pair<std::string_view, std::uint64_t>> rows(counts.begin(), counts.end());
  std::ranges::stable_sort(rows, [](const auto& a, const auto& b) { return a.second > b.second; });
  rows.resize(std::min(rows.size(), kRowsMax));
  std::string text;
  for (const auto& [note, count] : rows)
    text += fmt::format("{:>6}  {}\n", count,
                        for_terminal(reports::shortened(note.substr(0, note.find('\n')), 110)));
  return text.empty() ? text : " times  note\n" + text + "\n";
}

std::string faults_table(const RunResult& result) {
  std::string text = fmt::format("{:<20} {:>8} {:>8}\n", "fault", "drawn", "struck");
  for (const auto& [kind, tally] : result.faults) {
    const bool impossible =
        std::find(result.faults_impossible.begin(), result.faults_impossible.end(), kind) !=
        result.faults_impossible.end();
    text += fmt::format("{:<20} {:>8} {:>8}{}\n", scenarios::name_of(kind), tally.drawn,
                        tally.struck, impossible ? "  not possible with processes" : "");
  }
  return text;
}

// How long clients waited for a write: from each fault's start, from its end, and at the longest
// while it was in force.
std::string waits_table(const RunResult& result) {
  const auto ms = [](const std::vector<Duration>& waits) {
    std::vector<double> values;
    values.reserve(waits.size());
    for (const Duration wait : waits) values.push_back(static_cast<double>(wait.ns) / 1e6);
    return reports::spread_of(std::move(values));
  };
  std::string text;
  const auto row = [&](const std::string& kind, const char* what, const reports::Spread& spread) {
    if (spread.count == 0) return;
    text += fmt::format("{:<20} {:<24} {:>6} {:>10.1f} {:>10.1f} {:>10.1f}\n", kind, what,
                        spread.count, spread.median, spread.p95, spread.max);
  };
  const auto silences = scenarios::longest_silences(result.fault_periods, result.history);
  for (const auto& [kind, waits] : result.first_writes) {
    row(kind, "first write from start", ms(waits.after_start));
    row(kind, "first write from end", ms(waits.after_end));
    const auto silence = silences.find(kind);
    if (silence != silences.end()) row(kind, "longest silence", ms(silence->second));
  }
  if (text.empty()) return text;
  return fmt::format("{:<20} {:<24} {:>6} {:>10} {:>10} {:>10}\n", "fault", "clients waited for",
                     "times", "median ms", "p95 ms", "max ms") +
         text + "\n";
}

std::string pace_text(const RunResult& result, std::optional<std::uint64_t> leader_changes,
                      std::pair<TrueTime, TrueTime> measured, std::int64_t asked_rate) {
  const auto [from, to] = measured;
  const double seconds =
      static_cast<double>(std::max<std::int64_t>(1, (std::min(to, result.ended) - from).ns)) / 1e9;
  double sent = 0;
  double done = 0;
  for (const checker::Operation& op : result.history.operations) {
    if (op.invoked_at < from.ns || op.invoked_at >= to.ns) continue;
    ++sent;
    done += op.outcome == checker::Outcome::kOk ? 1 : 0;
  }
  std::string text = fmt::format("{:.0f} successful operations per second", done / seconds);
  if (2 * sent / seconds < static_cast<double>(asked_rate))
    text += fmt::format(" (the clients sent only {:.0f} of {}; raise --clients)", sent / seconds,
                        asked_rate);
  if (leader_changes) text += ", " + reports::counted(*leader_changes, "change") + " of the leader";
  const std::string anomalies = checker::count_anomalies(result.checked.reports);
  return anomalies.empty() ? text : text + "\nanomalies: " + anomalies;
}

std::string checked_text(const RunResult& result) {
  const checker::CheckResult& checked = result.checked;
  std::set<std::string> checks;
  for (const checker::Report& report : checked.reports) checks.insert(report.property);
  // With other semantics, such as those of caches, only some operations are linearizable.
  const std::string& semantics = result.history.meta.semantics;
  if (checks.contains("linearizability") &&
      (semantics.empty() || semantics.ends_with("register"))) {
    return fmt::format("all {} operations are linearizable", checked.operations);
  }
  if (checks.empty()) return fmt::format("no violation among {} operations", checked.operations);
  return fmt::format("{} operations were checked for {}", checked.operations,
                     fmt::join(checks, ", "));
}

}  // namespace

std::string real_tables(const RunResult& result, std::optional<std::uint64_t> leader_changes,
                        std::pair<TrueTime, TrueTime> measured, std::int64_t asked_rate) {
  return operations_table(result) + "\n" + notes_table(result) + faults_table(result) + "\n" +
         waits_table(result) + pace_text(result, leader_changes, measured, asked_rate);
}

std::string real_verdict(const RunResult& result) {
  if (result.verdict == RunVerdict::kPass) {
    const std::string untested = scenarios::names_of(result.faults_impossible);
    return "pass: " + checked_text(result) +
           (result.sentence.empty() ? "" : "; " + result.sentence) +
           (untested.empty() ? ""
                             : "; not tested, because not possible with processes: " + untested);
  }
  const std::string verdict = scenarios::name_of(result.verdict);
  return verdict + (verdict == result.property ? "" : " (" + result.property + ")") + ": " +
         result.sentence;
}

}  // namespace plumbline::cli
