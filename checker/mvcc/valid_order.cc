#include "checker/mvcc/valid_order.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "checker/history/utf8.h"
#include "checker/mvcc/order.h"
#include "checker/mvcc/replay.h"
#include "checker/mvcc/report.h"
#include "checker/verdict/valid_prefix.h"

namespace plumbline::checker::mvcc {
namespace {

constexpr std::uint64_t kStepsForPrefix = 50'000;
constexpr std::size_t kPrefixOperationsMax = 200'000;
constexpr std::size_t kStateKeysShown = 6;

bool is_store_answer(const Operation& op) {
  return op.outcome == Outcome::kOk && op.function != Function::kWatch &&
         op.function != Function::kState;
}

// The operations that were called up to `horizon`. Only those of `kept` keep their answers.
History with_answers(const History& history, const std::vector<std::uint32_t>& kept,
                     std::int64_t horizon) {
  std::vector<bool> is_kept(history.operations.size(), false);
  for (const std::uint32_t index : kept) is_kept[index] = true;
  History part;
  for (std::size_t i = 0; i < is_kept.size() && history.operations[i].invoked_at <= horizon; ++i) {
    Operation& op = part.operations.emplace_back(history.operations[i]);
    if (is_kept[i] || op.outcome != Outcome::kOk) continue;
    op.outcome = Outcome::kUnknown;
    op.results.clear();
    op.revision.reset();
  }
  return part;
}

// A part of a history, judged. Its members point into each other.
struct JudgedPart {
  JudgedPart(History part, const MvccOptions& options)
      : history(std::move(part)), journal(history), replayed{.report = check_order(journal)} {
    if (is_valid()) replayed = replay(journal, options);
  }
  bool is_valid() const { return replayed.report.verdict == Verdict::kValid; }

  History history;
  Journal journal;
  Replayed replayed;
};

std::string keys_at(const MvccModel& store, const Operation& op, std::int64_t revision) {
  std::string out = at_revision(revision);
  if (op.function != Function::kKv) return out;
  std::map<std::string_view, std::string> values;
  const auto look = [&](const Interval& keys) {
    if (keys.single()) values.emplace(keys.key, " is absent");
    for (const KeyValue& kv : store.state_at(keys, revision)) {
      values[kv.key] = " = " + to_text(kv.value);
    }
  };
  for_each_request(parse_request(op.arguments[0]), [&](const KvRequest& request) {
    if (request.kind != RequestKind::kTxn) look(request.keys);
    for (const Compare& compare : request.compares) look(compare.keys);
  });
  std::size_t shown = 0;
  for (const auto& [key, value] : values) {
    if (shown == kStateKeysShown) return out + ", ...";
    out += (shown++ == 0 ? ": " : ", ") + with_controls_escaped(key) + value;
  }
  return out;
}

// The order of a valid part, up to the revision `last`. Reads that may be stale have no place.
ValidOrder order_of_part(const JudgedPart& part, const History& history, const Operation& refused,
                         std::int64_t first, std::int64_t last) {
  std::vector<Answer> steps = part.journal.answers();
  for (const Placed& change : part.replayed.placed) {
    steps.push_back({change.revision, change.index, Answer::Kind::kChange});
  }
  std::erase_if(steps, [&](const Answer& step) {
    return step.revision > last || step.kind == Answer::Kind::kLoose;
  });
  std::ranges::sort(steps, {}, [](const Answer& step) {
    return std::tuple(step.revision, step.kind != Answer::Kind::kChange, step.index);
  });
  const auto state = [&](std::int64_t revision) {
    return keys_at(*part.replayed.model, refused, revision);
  };
  ValidOrder order;
  order.by_revision = true;
  order.omitted = steps.size() - std::min(steps.size(), kOrderStepsKept);
  order.start = state(order.omitted == 0 ? first : steps[order.omitted - 1].revision);
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (history.operations[steps[i].index].outcome == Outcome::kOk) ++order.placed;
    if (i >= order.omitted) order.steps.push_back({steps[i].index, state(steps[i].revision)});
  }
  return order;
}

}  // namespace

std::optional<ValidOrder> order_by_revision(const History& history, const Report& finding,
                                            MvccOptions options) {
  const std::vector<Operation>& ops = history.operations;
  options.step_budget = std::min(options.step_budget, kStepsForPrefix);
  std::vector<std::uint32_t> answers;
  std::size_t count = 0;
  for (std::uint32_t i = 0; i < ops.size(); ++i) {
    if (!is_store_answer(ops[i])) continue;
    answers.push_back(i);
    if (ops[i].returned_at <= finding.to) ++count;
  }
  if (count > kPrefixOperationsMax) return std::nullopt;
  std::ranges::sort(answers, {}, [&](std::uint32_t i) { return std::pair(ops[i].returned_at, i); });
  const auto first_answers = [&](std::size_t n) {
    return std::vector(answers.begin(), answers.begin() + static_cast<std::ptrdiff_t>(n));
  };
  Report failure;
  const std::size_t accepted = longest_valid_prefix(count, [&](std::size_t n) {
    const JudgedPart part(with_answers(history, first_answers(n), ops[answers[n - 1]].returned_at),
                          options);
    if (!part.is_valid()) failure = part.replayed.report;
    return part.is_valid();
  });
  if (failure.verdict != Verdict::kInvalid) return std::nullopt;

  // Operations that returned later may still precede the refused one by their revisions.
  const Operation& refused = ops[answers[accepted]];
  const std::int64_t revision = refused.revision ? *refused.revision : kNever;
  std::vector<std::uint32_t> kept = first_answers(accepted);
  for (std::size_t i = accepted + 1; i < answers.size(); ++i) {
    const OptionalInt& other = ops[answers[i]].revision;
    if (other && *other <= revision) kept.push_back(answers[i]);
  }
  for (const auto& some : {kept, first_answers(accepted)}) {
    const JudgedPart part(with_answers(history, some, refused.returned_at), options);
    if (!part.is_valid()) continue;
    // A wrong answer is shown beside the state at its own revision.
    std::int64_t last = failure.topic == "wrong-answer" ? revision : kNever;
    for (const Placed& change : part.replayed.placed) {
      if (change.index == answers[accepted]) last = std::min(last, change.revision - 1);
    }
    ValidOrder order = order_of_part(part, history, refused, options.first_revision, last);
    order.answered = answers.size();
    order.refused = {{answers[accepted], failure.sentence}};
    return order;
  }
  return std::nullopt;
}

}  // namespace plumbline::checker::mvcc
