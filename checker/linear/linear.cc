#include "checker/linear/linear.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "checker/history/by_key.h"
#include "checker/linear/explain.h"
#include "checker/linear/key_case.h"
#include "checker/linear/own_model.h"
#include "checker/linear/patterns.h"
#include "checker/linear/unwritten.h"
#include "checker/linear/witness.h"
#include "checker/linear/zones.h"

namespace plumbline::checker {
namespace {

constexpr std::string_view kProperty = "linearizability";
// A store that is broken everywhere needs no proof for every key.
constexpr std::size_t kKeysExplained = 8;
// Steps of all searches for a least core together.
constexpr std::uint64_t kStepsForCore = 20'000'000;
// The same for an own model, where each doubtful answer can double the number of states. One search
// gets a share of it, plus twice the steps of the verdict.
constexpr std::uint64_t kStepsForOwnCore = 80'000;
constexpr std::uint64_t kOwnCoreShares = 16;

std::uint64_t step_budget_of(const LinearOptions& options, std::size_t requests) {
  if (options.step_budget != 0) return options.step_budget;
  return options.model.own != nullptr ? own_step_budget(requests) : default_step_budget(requests);
}

Core find_core(KeyCase& key, SearchOptions options, std::uint64_t steps_of_verdict) {
  if (!key.has_opaque_model()) return least_core(key, options, kStepsForCore);
  options.step_budget = kStepsForOwnCore / kOwnCoreShares + 2 * steps_of_verdict;
  return least_core(key, options, options.step_budget * kOwnCoreShares);
}

void tell(Report& report, const std::vector<const Request*>& witness) {
  report.from = witness.front()->invoked_at;
  for (const Request* request : witness) {
    report.witness.push_back(request->index);
    if (request->outcome == Outcome::kOk) report.to = std::max(report.to, request->returned_at);
  }
}

// `core`: answers that no order explains, if they are known.
Report invalid_report(KeyCase& key, const KeyCase::Judgement& judgement, SearchOptions options,
                      bool explained, std::vector<std::uint32_t> core = {}) {
  Report report;
  report.verdict = Verdict::kInvalid;
  report.property = kProperty;
  report.key = key.key();
  report.steps = judgement.steps;
  std::vector<const Request*> witness;
  if (explained) {
    if (core.empty()) {
      Core least = find_core(key, options, judgement.steps);
      report.steps += least.steps;
      core = std::move(least.answers);
    }
    Explanation explanation = explain(key, core, options);
    report.topic = explanation.topic;
    report.sentence = std::move(explanation.sentence);
    witness = std::move(explanation.witness);
  } else {
    report.sentence = subject_text(key) + " is not linearizable; only the first " +
                      std::to_string(kKeysExplained) + " such keys are explained";
    witness = {key.requests()[judgement.unplaced.front()]};
  }
  tell(report, witness);
  return report;
}

Report unknown_report(KeyCase& key, const KeyCase::Judgement& judgement) {
  Report report;
  report.verdict = Verdict::kUnknown;
  report.property = kProperty;
  report.key = key.key();
  report.steps = judgement.steps;
  for (const std::uint32_t i : judgement.unplaced) {
    report.undecided.push_back(key.requests()[i]->index);
  }
  report.sentence = subject_text(key) + " is undecided because the search spent its " +
                    std::to_string(judgement.steps) + " steps with " +
                    std::to_string(judgement.unplaced.size()) + " of " +
                    std::to_string(key.answered().size()) +
                    " answers not placed; --budget sets a larger number";
  const Request& first = *key.requests()[judgement.unplaced.front()];
  report.from = first.invoked_at;
  report.to = key.requests()[judgement.unplaced.back()]->returned_at;
  return report;
}

// Small enough to be searched whole for the least core.
constexpr std::size_t kSmall = 400;

std::vector<const Request*> all_of(std::span<const Request> requests,
                                   std::span<const std::uint32_t> positions) {
  std::vector<const Request*> out;
  out.reserve(positions.size());
  for (const std::uint32_t position : positions) out.push_back(&requests[position]);
  return out;
}

struct ValueHash {
  std::size_t operator()(const Value* value) const { return value->hash(); }
};
struct ValueEqual {
  bool operator()(const Value* a, const Value* b) const { return *a == *b; }
};
using ValueSet = std::unordered_set<const Value*, ValueHash, ValueEqual>;

// The operations of a contradiction between zones, with whoever may have written what they show or
// expect, and so on along chains of swaps: enough to be invalid alone.
class Evidence {
 public:
  Evidence(std::span<const Request> requests, std::span<const std::uint32_t> of_key)
      : requests_(requests), of_key_(of_key) {}

  std::vector<std::uint32_t> of(const std::vector<std::uint32_t>& core) {
    for (const std::uint32_t position : core) take(position);
    while (!wanted_.empty() && part_.size() < kSmall) take_writers(std::exchange(wanted_, {}));
    std::sort(part_.begin(), part_.end());
    part_.erase(std::unique(part_.begin(), part_.end()), part_.end());
    return std::move(part_);
  }

 private:
  void take(std::uint32_t position) {
    part_.push_back(position);
    const Operation& op = *requests_[position].operation;
    want(shown_value(op));
    if (op.function == Function::kCas) want(&op.arguments[0]);
    want(written_value(op));
  }

  void want(const Value* value) {
    if (value != nullptr && known_.insert(value).second) wanted_.insert(value);
  }

  // One pass, however many values are wanted.
  void take_writers(const ValueSet& wanted) {
    for (const std::uint32_t position : of_key_) {
      const Value* written = written_value(*requests_[position].operation);
      if (written == nullptr || !wanted.contains(written)) continue;
      if (writes_token(requests_[position], *written)) take(position);
    }
  }

  std::span<const Request> requests_;
  std::span<const std::uint32_t> of_key_;
  std::vector<std::uint32_t> part_;
  ValueSet known_;
  ValueSet wanted_;
};

// One key on its way through the ways to decide it, the cheapest first.
class KeyCheck {
 public:
  KeyCheck(std::span<const Request> requests, std::span<const std::uint32_t> of_key,
           const ModelInfo& model, const LinearOptions& options)
      : requests_(requests),
        of_key_(of_key),
        model_(model),
        model_options_(options.model),
        options_{.step_budget = step_budget_of(options, of_key.size())} {}

  // Nothing if the key is valid.
  std::optional<Report> run(std::size_t explained) {
    if (model_.zones) {
      const ZoneJudgement zones = judge_by_zones(requests_, of_key_, model_options_.initial);
      steps_ = zones.steps;
      if (zones.answer == ZoneJudgement::Answer::kValid) return std::nullopt;
      if (zones.answer == ZoneJudgement::Answer::kInvalid) return by_zones(zones, explained);
    }
    KeyCase key(model_, all_of(requests_, of_key_), model_options_);
    if (auto report = find_unwritten(key, explained)) return report;
    const KeyCase::Judgement judgement = key.judge(options_);
    steps_ += judgement.steps;
    switch (judgement.verdict) {
      case Verdict::kValid: return std::nullopt;
      case Verdict::kUnknown: return unknown_report(key, judgement);
      case Verdict::kInvalid:
        return invalid_report(key, judgement, options_, explained < kKeysExplained);
    }
    return std::nullopt;
  }

  // An answer that shows what nobody wrote; nothing if there is none.
  std::optional<Report> find_unwritten() {
    KeyCase key(model_, all_of(requests_, of_key_), model_options_);
    return find_unwritten(key, 0);
  }

  std::uint64_t steps() const { return steps_; }

 private:
  std::optional<Report> find_unwritten(KeyCase& key, std::size_t explained) {
    if (!model_.echoes) return std::nullopt;
    const Written written(key.requests(), model_options_.initial);
    for (const std::uint32_t i : key.answered()) {
      if (written.missing_in(*key.requests()[i]) == nullptr) continue;
      const KeyCase::Judgement judgement{Verdict::kInvalid, steps_, {i}, {}};
      return invalid_report(key, judgement, options_, explained < kKeysExplained, {i});
    }
    return std::nullopt;
  }

  Report by_zones(const ZoneJudgement& zones, std::size_t explained) {
    const bool small = of_key_.size() <= kSmall;
    const auto part = small ? std::vector<std::uint32_t>(of_key_.begin(), of_key_.end())
                            : Evidence(requests_, of_key_).of(zones.core);
    KeyCase key(model_, all_of(requests_, part), model_options_);
    const KeyCase::Judgement judgement = key.judge(options_);
    steps_ += judgement.steps;
    if (judgement.verdict == Verdict::kInvalid) {
      return invalid_report(key, judgement, options_, explained < kKeysExplained);
    }
    if (auto report = find_unwritten()) return *report;
    return long_chain_report(zones);
  }

  // The chains of swaps between the operations are too long to be told.
  Report long_chain_report(const ZoneJudgement& zones) {
    Report report;
    report.verdict = Verdict::kInvalid;
    report.property = kProperty;
    report.key = requests_[zones.core.front()].operation->key.str();
    report.steps = steps_;
    std::vector<const Request*> witness = all_of(requests_, zones.core);
    report.sentence = "key " + report.key +
                      " is not linearizable because two chains of compare-and-swaps contradict "
                      "each other: the values of both must have been current at the same time";
    report.topic = "not-linearizable";
    tell(report, witness);
    return report;
  }

  std::span<const Request> requests_;
  std::span<const std::uint32_t> of_key_;
  const ModelInfo& model_;
  const ModelOptions& model_options_;
  SearchOptions options_;
  std::uint64_t steps_ = 0;
};

}  // namespace

std::optional<Report> find_unwritten(std::span<const Request> requests, const ModelInfo& model,
                                     const LinearOptions& options) {
  const ByKey keys = model.keyed ? ByKey(requests) : ByKey::together(requests);
  for (std::size_t i = 0; i < keys.keys(); ++i) {
    if (auto report = KeyCheck(requests, keys.of(i), model, options).find_unwritten())
      return report;
  }
  return std::nullopt;
}

std::vector<Report> check_linearizability(std::span<const Request> requests, const ModelInfo& model,
                                          const LinearOptions& options) {
  std::vector<Report> findings;
  std::uint64_t steps = 0;
  std::size_t explained = 0;
  const ByKey keys = model.keyed ? ByKey(requests) : ByKey::together(requests);
  for (std::size_t i = 0; i < keys.keys(); ++i) {
    KeyCheck key(requests, keys.of(i), model, options);
    std::optional<Report> finding = key.run(explained);
    steps += key.steps();
    if (!finding) continue;
    if (finding->verdict == Verdict::kInvalid) ++explained;
    findings.push_back(std::move(*finding));
  }
  if (findings.empty()) {
    Report valid;
    valid.property = kProperty;
    valid.steps = steps;
    return {valid};
  }
  std::stable_sort(findings.begin(), findings.end(), [](const Report& a, const Report& b) {
    return a.verdict != b.verdict ? a.verdict > b.verdict : a.to < b.to;
  });
  return findings;
}

}  // namespace plumbline::checker
