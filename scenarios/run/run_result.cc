#include "scenarios/run/run_result.h"

#include <algorithm>

#include "scenarios/nemesis/nemesis.h"

namespace plumbline::scenarios {
namespace {

void count(Outcomes& outcomes, checker::Outcome outcome) {
  switch (outcome) {
    case checker::Outcome::kOk: ++outcomes.ok; break;
    case checker::Outcome::kFail: ++outcomes.fail; break;
    case checker::Outcome::kUnknown: ++outcomes.unknown; break;
  }
}

}  // namespace

const char* advice_for_effect(FaultKind kind) {
  if (kind == FaultKind::kPreempt) return "it needs a node with a second thread or process";
  if (kind == FaultKind::kCrashAtCall)
    return "it needs a node that changes or syncs a file while no other fault is in force";
  switch (family_of(kind)) {
    case FaultFamily::kDisk:
      return "it needs a node that has data and uses its disk meanwhile, so add operations, or "
             "make the fault later or longer";
    case FaultFamily::kMembership:
      return "it needs a leader and a free node, so add spares, or keep other faults away from it";
    case FaultFamily::kOperator:
      return "it waits until the store can survive it, so make it earlier, or remove other faults";
    case FaultFamily::kClient:
      return "it needs a client that is still at work, so add operations, or make it earlier";
    default: return "it needs a node that is up, so move it away from the faults that stop it";
  }
}

const char* name_of(RunVerdict verdict) {
  switch (verdict) {
    case RunVerdict::kPass: return "pass";
    case RunVerdict::kViolation: return "violation";
    case RunVerdict::kCrash: return "crash";
    case RunVerdict::kLiveness: return "liveness";
    case RunVerdict::kIndeterminate: return "indeterminate";
    case RunVerdict::kNondeterminism: return "nondeterminism";
    case RunVerdict::kInfrastructure: return "infrastructure";
  }
  return "unknown";
}

void add_tallies(RunResult& result, const checker::History& history, const Nemesis& nemesis) {
  for (const checker::Operation& operation : history.operations) {
    count(result.functions[std::string(operation.name())], operation.outcome);
  }
  for (const auto& [kind, tally] : nemesis.tallies()) {
    result.faults[kind] = {.drawn = tally.drawn, .struck = tally.struck};
    if (tally.impossible > 0) result.faults_impossible.push_back(kind);
  }
}

std::optional<std::string> vacuous(const RunResult& result) {
  if (result.functions.empty()) return "no operation was called";
  for (const auto& [function, outcomes] : result.functions) {
    if (outcomes.ok == 0) return "no " + function + " succeeded";
  }
  const std::vector<FaultKind>& impossible = result.faults_impossible;
  for (const auto& [kind, tally] : result.faults) {
    const bool possible = std::find(impossible.begin(), impossible.end(), kind) == impossible.end();
    if (possible && !tally.is_by_chance && tally.drawn > 0 && tally.struck == 0) {
      return std::string("no fault of kind ") + name_of(kind) + " had an effect; " +
             advice_for_effect(kind);
    }
  }
  if (!impossible.empty() && impossible.size() == result.faults.size()) {
    return "no fault struck, because this cluster cannot make " + names_of(impossible);
  }
  return std::nullopt;
}

std::string names_of(const std::vector<FaultKind>& kinds) {
  std::string names;
  for (const FaultKind kind : kinds) names.append(names.empty() ? "" : ", ").append(name_of(kind));
  return names;
}

std::string seconds_text(TrueTime time) {
  const std::string fraction = std::to_string(1'000 + time.ns / 1'000'000 % 1'000).substr(1);
  return std::to_string(time.ns / 1'000'000'000) + "." + fraction + " s";
}

}  // namespace plumbline::scenarios
