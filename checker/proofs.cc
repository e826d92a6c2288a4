#include "checker/proofs.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/explain/sub_history.h"
#include "checker/history/named_keys.h"
#include "checker/maelstrom/rules.h"
#include "checker/verdict/loss.h"

namespace plumbline::checker {
namespace {

using Indices = std::vector<std::uint64_t>;

constexpr std::size_t kGrownWitnessMax = 32;
constexpr std::size_t kDoubtfulChangesMax = 24;
// The work for all findings together, in operations judged. The length of the history is added.
constexpr std::int64_t kWorkForProofs = 100'000;
constexpr std::uint64_t kStepsPerOperationJudged = 50;
constexpr std::uint64_t kStepsPerPart = 100'000;

// Whether the refusal of a part of a history may only be due to the writes that the part lacks.
bool may_lack_writes(const Report& refusal, const Report& finding) {
  constexpr std::array<std::string_view, 5> kWithoutWriter = {"garbage-read", "unexpected-element",
                                                              "future-read", "failed-effect",
                                                              "release-without-acquire"};
  // A sum or a replay needs all writes, and a rule without a topic may.
  if (refusal.topic.empty() || refusal.topic == "out-of-bounds" ||
      refusal.property == "mvcc-replay" || refusal.property == "replay-by-revision")
    return true;
  return refusal.topic != finding.topic && std::ranges::count(kWithoutWriter, refusal.topic) > 0;
}

std::vector<Value> keys_touched_by(const Operation& op) {
  std::vector<Value> keys;
  for (const Value* key : keys_in_arguments(op)) keys.push_back(*key);
  if (keys.empty()) keys.emplace_back(op.key.view());
  return keys;
}

void make_doubtful(Operation& op) {
  op.outcome = Outcome::kUnknown;
  op.results = {};
  op.revision = {};
  op.set_note("");
}

Indices united(Indices a, std::span<const std::uint64_t> b) {
  a.insert(a.end(), b.begin(), b.end());
  std::ranges::sort(a);
  return a;
}

// Confirms one finding. `work` is what is left for all of them.
class Proof {
 public:
  Proof(const History& history, const CheckOptions& options, const Report& finding,
        bool is_replayed, std::int64_t& work)
      : history_(history),
        options_(options),
        finding_(finding),
        is_replayed_(is_replayed),
        work_(work) {}

  // The witness, with what it lacks; nothing if no proof was found.
  std::optional<Indices> find() {
    blamed_ = finding_.witness;
    if (is_refused(finding_.witness)) return finding_.witness;
    if (work_ <= 0 || is_replayed_ || finding_.witness.size() >= kGrownWitnessMax)
      return std::nullopt;
    // The added operations must not be refused for a violation among themselves.
    blamed_ = {*std::ranges::max_element(finding_.witness, {}, [&](std::uint64_t i) {
      return std::pair(at(i).outcome == Outcome::kOk, at(i).returned_at);
    })};
    Indices others = related();
    std::ranges::stable_sort(others, {}, [&](std::uint64_t i) {
      return std::max(i, blamed_[0]) - std::min(i, blamed_[0]);
    });
    Indices writes = others;
    std::erase_if(writes, [&](std::uint64_t i) { return effect_of(at(i)) == Effect::kNone; });
    if (auto grown = grow_from(writes)) return grown;
    return writes.size() < others.size() ? grow_from(others) : std::nullopt;
  }

 private:
  const Operation& at(std::uint64_t index) const { return history_.operations[index]; }

  // Takes ever more of the candidates until they suffice, and then leaves out what it can.
  std::optional<Indices> grow_from(const Indices& candidates) {
    for (std::size_t count = 0; count < candidates.size() && work_ > 0;) {
      count = std::min(2 * count + 2, candidates.size());
      const Indices added(candidates.begin(),
                          candidates.begin() + static_cast<std::ptrdiff_t>(count));
      if (is_refused(united(finding_.witness, added))) return shrink(added);
    }
    return std::nullopt;
  }

  std::optional<Indices> shrink(Indices added) {
    const std::size_t room = kGrownWitnessMax - finding_.witness.size();
    for (std::size_t length = added.size(); length > 1 && work_ > 0;) {
      length = (length + 1) / 2;
      for (std::size_t end = added.size(); end > 0 && work_ > 0;) {
        const std::size_t begin = end - std::min(end, length);
        Indices fewer = added;
        fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(begin),
                    fewer.begin() + static_cast<std::ptrdiff_t>(end));
        if (is_refused(united(finding_.witness, fewer))) added = std::move(fewer);
        end = begin;
      }
      // Each part that is left has an operation that is needed.
      if (added.size() > room * length) break;
    }
    if (added.size() > room) return std::nullopt;
    return united(finding_.witness, added);
  }

  bool is_refused(const Indices& part) {
    const std::vector<Report> refusals = refusals_of(sub_history(history_, part));
    if (refusals.empty()) return false;
    // The loss of a write is a conclusion from the finding of another check.
    const bool is_alike = std::ranges::any_of(refusals, [&](const Report& refusal) {
      return (refusal.property == finding_.property || finding_.property == kLostWrite) &&
             !may_lack_writes(refusal, finding_);
    });
    return is_alike || (work_ > 0 && is_refused_beside_doubtful_writes(part));
  }

  bool is_refused_beside_doubtful_writes(const Indices& part) {
    std::int64_t end = 0;
    for (const std::uint64_t i : part)
      end = std::max(end, at(i).returned_at == kNever ? at(i).invoked_at : at(i).returned_at);
    const std::set<std::uint64_t> certain(part.begin(), part.end());
    Indices all = part;
    for (const std::uint64_t i : related()) {
      if (at(i).invoked_at <= end && effect_of(at(i)) != Effect::kNone) all.push_back(i);
    }
    if (is_replayed_ && all.size() > kDoubtfulChangesMax) return false;
    SubHistory sub = sub_history(history_, all);
    for (std::size_t i = 0; i < sub.index_of.size(); ++i) {
      if (!certain.contains(sub.index_of[i])) make_doubtful(sub.history.operations[i]);
    }
    return !refusals_of(sub).empty();
  }

  // The violations in a part of the history that name a blamed operation.
  std::vector<Report> refusals_of(const SubHistory& part) {
    CheckOptions options = options_;
    options.step_budget = kStepsPerPart + kStepsPerOperationJudged * part.index_of.size();
    std::vector<Report> reports = judge_without_proofs(part.history, options).reports;
    work_ -= std::ssize(part.index_of);
    for (const Report& report : reports)
      work_ -= static_cast<std::int64_t>(report.steps / kStepsPerOperationJudged);
    std::erase_if(reports, [&](const Report& report) {
      return report.verdict != Verdict::kInvalid ||
             std::ranges::none_of(report.witness, [&](std::uint64_t i) {
               return std::ranges::count(blamed_, part.index_of[i]) > 0;
             });
    });
    return reports;
  }

  // The other operations on the keys of the witness. Revisions relate all keys.
  const Indices& related() {
    if (related_) return *related_;
    std::set<Value> keys;
    bool has_revisions = false;
    for (const std::uint64_t i : finding_.witness) {
      for (Value& key : keys_touched_by(at(i))) keys.insert(std::move(key));
      has_revisions = has_revisions || at(i).revision.has_value();
    }
    const auto is_known = [&](const Value& key) { return key == Value("") || keys.contains(key); };
    related_.emplace();
    for (std::uint64_t i = 0; i < history_.operations.size(); ++i) {
      if (std::ranges::count(finding_.witness, i) > 0) continue;
      if (has_revisions || keys.contains("") ||
          std::ranges::any_of(keys_touched_by(at(i)), is_known))
        related_->push_back(i);
    }
    work_ -= std::ssize(history_.operations) / 8;
    return *related_;
  }

  const History& history_;
  const CheckOptions& options_;
  const Report& finding_;
  // The check of an MVCC store replays every change. A witness would grow by all of them, and the
  // search for the places of doubtful ones is only affordable in a short history.
  const bool is_replayed_;
  std::int64_t& work_;
  Indices blamed_;
  std::optional<Indices> related_;
};

// A few operations must not be taken for another model than the whole history.
CheckOptions options_for_parts(const CheckResult& result, const History& history,
                               CheckOptions options) {
  if (options.model.empty() && history.meta.semantics.empty() && !options.own_model)
    options.model = result.model;
  options.own_checks.clear();
  options.params.available_ppm.reset();
  // It only tells whether the data or the revisions are wrong.
  options.mvcc.judge_data = [](const History&) { return Verdict::kUnknown; };
  return options;
}

void take_proof(Report& report, Indices proof, const History& history) {
  report.is_proof = true;
  if (proof == report.witness) return;
  report.witness = std::move(proof);
  report.orders.clear();
  for (const std::uint64_t index : report.witness) {
    const Operation& op = history.operations[index];
    report.from = std::min(report.from, op.invoked_at);
    if (op.outcome == Outcome::kOk) report.to = std::max(report.to, op.returned_at);
  }
}

}  // namespace

void confirm_proofs(CheckResult& result, const History& history, const CheckOptions& options) {
  if (result.verdict != Verdict::kInvalid) return;
  const CheckOptions for_parts = options_for_parts(result, history, options);
  std::int64_t work = kWorkForProofs + std::ssize(history.operations);
  const auto confirm = [&](Report& report) {
    const bool is_own =
        std::ranges::count(options.own_checks, report.property, &OwnCheck::name) > 0;
    if (report.verdict != Verdict::kInvalid || report.witness.empty() || is_own ||
        report.property == kAvailability)
      return;
    if (auto proof = Proof(history, for_parts, report, result.model == "mvcc", work).find())
      take_proof(report, std::move(*proof), history);
  };
  Report& leading =
      result.reports[static_cast<std::size_t>(result.finding() - result.reports.data())];
  confirm(leading);
  for (Report& report : result.reports) {
    if (&report != &leading) confirm(report);
  }
}

}  // namespace plumbline::checker
