#include "checker/linear/linear.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <tuple>
#include <unordered_set>
#include <utility>
#include <variant>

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

// A key that no order explains, with what its explanation starts from.
struct RefutedKey {
  std::vector<const Request*> requests;  // All of the key's, or a part that is invalid alone.
  const Request* stuck_at = nullptr;     // An answer that could not be placed.
  std::uint64_t steps = 0;
  SearchOptions options;
  std::vector<std::uint32_t> core = {};  // Answers that no order explains, if they are known.
};

Report invalid_report(const KeyCase& key, std::uint64_t steps) {
  Report report;
  report.verdict = Verdict::kInvalid;
  report.property = kProperty;
  report.key = key.key();
  report.steps = steps;
  return report;
}

Report explained_report(RefutedKey refuted, const ModelInfo& model, const ModelOptions& options) {
  KeyCase key(model, std::move(refuted.requests), options);
  Report report = invalid_report(key, refuted.steps);
  if (refuted.core.empty()) {
    Core least = find_core(key, refuted.options, refuted.steps);
    report.steps += least.steps;
    refuted.core = std::move(least.answers);
  }
  Explanation explanation = explain(key, refuted.core, refuted.options);
  report.topic = explanation.topic;
  report.sentence = std::move(explanation.sentence);
  tell(report, explanation.witness);
  return report;
}

// It has no witness, because nobody has looked for one.
Report unexplained_report(const RefutedKey& refuted, const ModelInfo& model,
                          const ModelOptions& options) {
  const KeyCase key(model, {refuted.stuck_at}, options);
  Report report = invalid_report(key, refuted.steps);
  report.sentence = subject_text(key) + " is not linearizable; only the " +
                    std::to_string(kKeysExplained) + " keys that fail first are explained";
  report.from = refuted.stuck_at->invoked_at;
  report.to = refuted.stuck_at->returned_at;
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

  // Nothing if the key is valid. A report if it is undecided, or needs no explanation.
  using Finding = std::variant<std::monostate, Report, RefutedKey>;

  Finding run() {
    if (model_.zones) {
      const ZoneJudgement zones = judge_by_zones(requests_, of_key_, model_options_.initial);
      steps_ = zones.steps;
      if (zones.answer == ZoneJudgement::Answer::kValid) return {};
      if (zones.answer == ZoneJudgement::Answer::kInvalid) return by_zones(zones);
    }
    KeyCase key(model_, all_of(requests_, of_key_), model_options_);
    if (auto refuted = find_unwritten(key)) return std::move(*refuted);
    const KeyCase::Judgement judgement = key.judge(options_);
    steps_ += judgement.steps;
    switch (judgement.verdict) {
      case Verdict::kValid: return {};
      case Verdict::kUnknown: return unknown_report(key, judgement);
      case Verdict::kInvalid: return refuted_by(key, judgement);
    }
    return {};
  }

  // An answer that shows what nobody wrote; nothing if there is none.
  std::optional<RefutedKey> find_unwritten() const {
    return find_unwritten(KeyCase(model_, all_of(requests_, of_key_), model_options_));
  }

  std::uint64_t steps() const { return steps_; }

 private:
  std::optional<RefutedKey> find_unwritten(const KeyCase& key) const {
    if (!model_.echoes) return std::nullopt;
    const Written written(key.requests(), model_options_.initial);
    for (const std::uint32_t i : key.answered()) {
      if (written.missing_in(*key.requests()[i]) == nullptr) continue;
      return RefutedKey{key.requests(), key.requests()[i], steps_, options_, {i}};
    }
    return std::nullopt;
  }

  RefutedKey refuted_by(const KeyCase& key, const KeyCase::Judgement& judgement) const {
    const auto& answers = judgement.unplaced.empty() ? key.answered() : judgement.unplaced;
    return {key.requests(), key.requests()[answers.front()], judgement.steps, options_};
  }

  Finding by_zones(const ZoneJudgement& zones) {
    const bool small = of_key_.size() <= kSmall;
    const auto part = small ? std::vector<std::uint32_t>(of_key_.begin(), of_key_.end())
                            : Evidence(requests_, of_key_).of(zones.core);
    KeyCase key(model_, all_of(requests_, part), model_options_);
    const KeyCase::Judgement judgement = key.judge(options_);
    steps_ += judgement.steps;
    if (judgement.verdict == Verdict::kInvalid) return refuted_by(key, judgement);
    if (auto refuted = find_unwritten()) return std::move(*refuted);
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
    if (auto refuted = KeyCheck(requests, keys.of(i), model, options).find_unwritten())
      return explained_report(std::move(*refuted), model, options.model);
  }
  return std::nullopt;
}

std::vector<Report> check_linearizability(std::span<const Request> requests, const ModelInfo& model,
                                          const LinearOptions& options) {
  std::vector<Report> findings;
  std::vector<RefutedKey> refuted;
  std::uint64_t steps = 0;
  const ByKey keys = model.keyed ? ByKey(requests) : ByKey::together(requests);
  for (std::size_t i = 0; i < keys.keys(); ++i) {
    KeyCheck key(requests, keys.of(i), model, options);
    KeyCheck::Finding finding = key.run();
    steps += key.steps();
    if (auto* report = std::get_if<Report>(&finding)) findings.push_back(std::move(*report));
    if (auto* one = std::get_if<RefutedKey>(&finding)) refuted.push_back(std::move(*one));
  }
  std::ranges::stable_sort(refuted, {},
                           [](const RefutedKey& key) { return key.stuck_at->returned_at; });
  for (std::size_t i = 0; i < refuted.size(); ++i) {
    findings.push_back(i < kKeysExplained
                           ? explained_report(std::move(refuted[i]), model, options.model)
                           : unexplained_report(refuted[i], model, options.model));
  }
  if (findings.empty()) return {Report{.property = std::string(kProperty), .steps = steps}};
  const auto rank = [](const Report& report) {
    return std::tuple(report.verdict != Verdict::kInvalid, report.witness.empty(), report.to,
                      std::string_view(report.key));
  };
  std::ranges::sort(findings, {}, rank);
  return findings;
}

}  // namespace plumbline::checker
