#include "scenarios/programs/checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "checker/guarantees/final_reads.h"
#include "checker/history/text.h"
#include "checker/own_checks.h"
#include "scenarios/programs/lagging_reads.h"
#include "scenarios/programs/unseen_writes.h"
#include "scenarios/programs/workloads.h"

namespace plumbline::programs {
namespace {

using checker::Function;
using checker::History;
using checker::Objection;
using checker::Operation;
using checker::Outcome;
using checker::Value;
using checker::Verdict;

// If no request at all is answered, the failure of liveness has the better advice.
std::optional<Objection> check_echo(const History& history) {
  if (std::ranges::count(history.operations, Outcome::kOk, &Operation::outcome) == 0)
    return std::nullopt;
  for (std::size_t i = 0; i < history.operations.size(); ++i) {
    const Operation& op = history.operations[i];
    if (op.note() == kTimeout || op.note().view().starts_with("error")) {
      return Objection{fmt::format("a request was not echoed back: {} at {} ({})", client_text(op),
                                   op.server().view(), op.note().view()),
                       {i}};
    }
    if (op.outcome != Outcome::kOk || op.results == op.arguments) continue;
    return Objection{
        "an answer differs from its request: " + client_text(op) + " returned " + results_text(op),
        {i}};
  }
  return std::nullopt;
}

// At a weak level, other transactions may write between two steps.
bool reflects_writes(const Value& read, const Value::List& own) {
  if (own.empty()) return true;
  if (!read.is_list())
    return read == own.back() || (!read.is_nil() && std::ranges::count(own, read) == 0);
  auto next = own.begin();
  for (const Value& element : read.list()) {
    if (next != own.end() && element == *next) ++next;
  }
  return next == own.end();
}

std::optional<Objection> check_order_of_steps(const History& history) {
  for (std::size_t i = 0; i < history.operations.size(); ++i) {
    std::map<Value, Value::List> written;
    for (const Value& step : history.operations[i].results) {
      Value::List& own = written[step.list()[1]];
      if (step.list()[0] != "r") {
        own.push_back(step.list()[2]);
      } else if (!reflects_writes(step.list()[2], own)) {
        return Objection{
            "a transaction misses its own write: " + client_text(history.operations[i]), {i}};
      }
    }
  }
  return std::nullopt;
}

// Of the ending, only the reads that Maelstrom has too count.
std::optional<Objection> check_availability(const scenarios::Scenario& scenario,
                                            const History& history) {
  const bool counts_ending = workload_named(scenario.workloads.front().kind).is_eventual();
  std::int64_t all = 0;
  std::vector<std::size_t> failed;
  for (std::size_t i = 0; i < history.operations.size(); ++i) {
    const Operation& op = history.operations[i];
    if (op.returned_at == checker::kNever || (is_of_ending(op, scenario) && !counts_ending))
      continue;
    ++all;
    if (op.outcome != Outcome::kOk) failed.push_back(i);
  }
  if (std::ssize(failed) * 1'000'000 <= (1'000'000 - scenario.program->availability_ppm) * all)
    return std::nullopt;
  const Operation& first = history.operations[failed.front()];
  return Objection{fmt::format("too many operations did not succeed: {} of {}, first {} ({})",
                               failed.size(), all, client_text(first), first.note().view()),
                   {failed.front()}};
}

// A transaction's write counts only if the ending had the time to look for it.
void add_unseen_writes(const scenarios::Scenario& scenario, const History& history,
                       checker::CheckResult& result) {
  std::uint64_t count = 0;
  std::string example;
  for (const auto& [key, unseen] : find_unseen_writes(scenario, history)) {
    if (!unseen.was_read_in_ending && scenario.workloads.front().kind != "kafka") continue;
    count += unseen.count;
    if (example.empty()) example = to_text(key);
  }
  if (count == 0) return;
  result.add(checker::Report{
      .verdict = Verdict::kUnknown,
      .property = "unseen",
      .sentence = fmt::format("no read at any node has returned {}, as in key {}; the workload "
                              "allows endless lag, so this proves no loss",
                              checker::count_text(count, "acknowledged write"), example)});
}

void add_model(const scenarios::Scenario& scenario, const History& history,
               checker::CheckResult& result) {
  const std::string model(workload_named(scenario.workloads.front().kind).model);
  std::vector<std::string> levels = scenario.program->levels;
  if (levels.empty()) levels.emplace_back();
  for (const std::string& level : levels) {
    for (checker::Report& report :
         check_history(history, {.model = model, .level = level}).reports) {
      if (report.property == "kafka") report.property = "log";  // as ledgers know it
      result.add(std::move(report));
    }
  }
}

}  // namespace

// The checks of early reads come first and alone, because a report begins at its witness.
checker::CheckResult check_workload(const scenarios::Scenario& scenario, const History& history) {
  const WorkloadInfo& workload = workload_named(scenario.workloads.front().kind);
  checker::CheckResult result;
  const auto check = [&](const char* property, auto rule) {
    if (result.verdict != Verdict::kInvalid) result.add(run_own_check({property, rule}, history));
  };
  if (workload.name == "echo") {
    check("echo", check_echo);
  } else if (workload.model == "counter") {
    check("counter", check_early_sums);
    check("counter", check_final_sums);
  } else if (workload.model == "set") {
    check("set", check_early_sets);
    if (result.verdict == Verdict::kValid &&
        std::ranges::any_of(history.operations, checker::is_final_read))
      add_model(scenario, history, result);
    check("set", check_seen_elements);
  } else {
    add_unseen_writes(scenario, history, result);
    add_model(scenario, history, result);
    if (workload.has_transactions()) check("internal", check_order_of_steps);
  }
  if (scenario.program->availability_ppm > 0)
    check("availability", [&](const History& all) { return check_availability(scenario, all); });
  return result;
}

std::int64_t last_polled(const Operation& op) {
  const bool has_records =
      op.function == Function::kPoll && op.outcome == Outcome::kOk && !op.results[0].list().empty();
  return has_records ? op.results[0].list().back().list()[0].number() : -1;
}

std::int64_t highest_polled(const History& history, const std::string& key) {
  std::int64_t polled = -1;
  for (const Operation& op : history.operations) {
    if (op.key.view() == key) polled = std::max(polled, last_polled(op));
  }
  return polled;
}

std::optional<std::string> check_committed(const History& history, const std::string& key,
                                           std::int64_t committed) {
  const std::int64_t polled = highest_polled(history, key);
  for (const Operation& op : history.operations) {
    if (op.key.view() != key || op.function != Function::kSend || op.outcome != Outcome::kOk)
      continue;
    const std::int64_t offset = op.results[0].number();
    if (offset <= polled || offset >= committed) continue;
    return fmt::format(
        "a committed offset passes over a message: key {} has {}, but no client has polled offset "
        "{}",
        key, committed, offset);
  }
  return std::nullopt;
}

}  // namespace plumbline::programs
