#include "checker/maelstrom/rules.h"

#include <algorithm>
#include <map>
#include <utility>

#include "checker/history/notes.h"
#include "checker/history/text.h"
#include "checker/maelstrom/lagging_reads.h"
#include "checker/maelstrom/offsets.h"
#include "checker/maelstrom/shapes.h"
#include "checker/maelstrom/unseen_writes.h"
#include "checker/own_checks.h"
#include "checker/proofs.h"

namespace plumbline::checker {
namespace {

// If no request at all is answered, the failure of liveness has the better advice.
std::optional<Objection> check_echo(const History& history) {
  if (std::ranges::count(history.operations, Outcome::kOk, &Operation::outcome) == 0)
    return std::nullopt;
  for (std::size_t i = 0; i < history.operations.size(); ++i) {
    const Operation& op = history.operations[i];
    if (op.note() == kTimeoutNote || op.note().view().starts_with(kErrorNote)) {
      return Objection{"a request was not echoed back: " + client_text(op) +
                           (op.server().empty() ? "" : " at " + op.server()) + " (" + op.note() +
                           ")",
                       {i}};
    }
    if (op.outcome != Outcome::kOk || op.results == op.arguments) continue;
    Contrast contrast;
    contrast.add(op);
    return Objection{"an answer differs from its request: " + client_text(op) + " returned " +
                         results_text(op, contrast),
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

std::uint64_t sum_of_counts(const std::map<std::string, UnseenByKey>& servers) {
  std::map<Value, std::uint64_t> most;  // So that what several servers lack counts once.
  for (const auto& [server, keys] : servers) {
    for (const auto& [key, unseen] : keys) most[key] = std::max(most[key], unseen.count);
  }
  std::uint64_t sum = 0;
  for (const auto& [key, count] : most) sum += count;
  return sum;
}

class WorkloadJudge {
 public:
  WorkloadJudge(const History& history, const MaelstromWorkload& workload,
                const CheckOptions& options)
      : history_(history),
        workload_(workload),
        options_(options),
        ending_from_(options.params.quiet_from.value_or(kNever)) {}

  CheckResult judge() && {
    result_.model = workload_.model;
    if (const auto misfit = misfit_of_workload(history_, workload_)) {
      add_doubt("judgeable", "not judged because " + *misfit);
      return std::move(result_);
    }
    if (workload_.name == "echo") {
      check("echo", check_echo);
    } else if (workload_.is_eventual()) {
      judge_lagging_reads();
    } else {
      add_unseen_writes();
      add_model();
      if (workload_.has_transactions()) check("internal", check_order_of_steps);
      if (workload_.name == "kafka") check("committed-offset", check_committed_offsets);
      add_cautions();
    }
    if (options_.params.available_ppm.value_or(0) > 0)
      check(kAvailability, [this](const History&) { return check_availability(); });
    return std::move(result_);
  }

 private:
  void check(std::string_view property, const auto& rule) {
    if (result_.verdict == Verdict::kInvalid) return;
    result_.add(run_own_check({std::string(property), rule}, history_));
  }

  void add_doubt(const char* property, std::string sentence) {
    result_.add(undecided(property, std::move(sentence)));
  }

  // The checks of early reads come first and alone, because a run ends without final reads then.
  void judge_lagging_reads() {
    const bool was_read = std::ranges::any_of(history_.operations, is_final_read);
    if (workload_.model == "counter") {
      check("counter", check_early_sums);
      check("counter", check_final_sums);
    } else {
      check("set", check_early_sets);
      if (result_.verdict == Verdict::kValid && was_read) add_model();
      check("set", check_seen_elements);
    }
    if (was_read || result_.verdict == Verdict::kInvalid) return;
    add_doubt("judgeable",
              "not judged because no final read was answered; earlier reads may lag for any time");
  }

  void add_model() {
    CheckOptions options = options_;
    options.workload.clear();
    options.model = workload_.model;
    for (const std::string& level : levels_in(options_.level)) {
      options.level = level;
      for (Report& report : judge_without_proofs(history_, options).reports) {
        if (report.property == "kafka") report.property = "log";  // as ledgers know it
        result_.add(std::move(report));
      }
    }
  }

  // A transaction's write counts only if the ending had the time to look for it.
  void add_unseen_writes() {
    std::uint64_t count = 0;
    std::string example;
    for (const auto& [key, unseen] : find_unseen_writes(history_, ending_from_)) {
      if (!unseen.was_read_in_ending && workload_.name != "kafka") continue;
      count += unseen.count;
      if (example.empty()) example = to_text(key);
    }
    if (count == 0) return;
    add_doubt("unseen", "no read at any node has returned " +
                            count_text(count, "acknowledged write") + ", as in key " + example +
                            "; the workload allows endless lag, so this proves no loss");
  }

  void add_cautions() {
    if (result_.verdict == Verdict::kInvalid) return;
    if (const auto count = sum_of_counts(find_unshared_writes(history_, ending_from_)); count > 0)
      result_.cautions["acknowledged writes that another node never showed"] = count;
    if (const auto count = sum_of_counts(find_unlisted_commits(history_, ending_from_)); count > 0)
      result_.cautions["acknowledged commits of offsets that a node did not list in the end"] =
          count;
  }

  // Of the ending, only the reads that Maelstrom has too count.
  std::optional<Objection> check_availability() const {
    std::int64_t all = 0;
    std::vector<std::size_t> failed;
    for (std::size_t i = 0; i < history_.operations.size(); ++i) {
      const Operation& op = history_.operations[i];
      if (op.returned_at == kNever || (op.invoked_at >= ending_from_ && !workload_.is_eventual()))
        continue;
      ++all;
      if (op.outcome != Outcome::kOk) failed.push_back(i);
    }
    if (std::ssize(failed) * 1'000'000 <= (1'000'000 - *options_.params.available_ppm) * all)
      return std::nullopt;
    const Operation& first = history_.operations[failed.front()];
    return Objection{"too many operations did not succeed: " + std::to_string(failed.size()) +
                         " of " + std::to_string(all) + ", first " + client_text(first) + " (" +
                         first.note() + ")",
                     {failed.front()}};
  }

  const History& history_;
  const MaelstromWorkload& workload_;
  const CheckOptions& options_;
  const std::int64_t ending_from_;
  CheckResult result_;
};

}  // namespace

CheckResult judge_workload(const History& history, const MaelstromWorkload& workload,
                           const CheckOptions& options) {
  return WorkloadJudge(history, workload, options).judge();
}

std::vector<std::string> levels_in(std::string_view level) {
  std::vector<std::string> levels(1);
  for (const char c : level) {
    if (c == ',') levels.emplace_back();
    if (c != ',') levels.back() += c;
  }
  return levels;
}

}  // namespace plumbline::checker
