#include "checker/own_checks.h"

#include <algorithm>
#include <set>

namespace plumbline::checker {

Report run_own_check(const OwnCheck& check, const History& history) {
  Report report;
  report.property = check.name;
  report.steps = history.operations.size();
  const std::optional<Objection> objection = check.violation(history);
  if (!objection) return report;
  report.verdict = Verdict::kInvalid;
  report.sentence = objection->sentence.empty() ? check.name + " is violated" : objection->sentence;
  const std::set<std::uint64_t> witness(objection->witness.begin(), objection->witness.end());
  report.witness.assign(witness.begin(), witness.lower_bound(history.operations.size()));
  // Without a witness, the report is about the whole history.
  report.from = kNever;
  for (std::size_t i = 0; i < history.operations.size(); ++i) {
    if (!report.witness.empty() && !witness.contains(i)) continue;
    const Operation& op = history.operations[i];
    report.from = std::min(report.from, op.invoked_at);
    report.to = std::max(report.to, op.returned_at == kNever ? op.invoked_at : op.returned_at);
  }
  return report;
}

}  // namespace plumbline::checker
