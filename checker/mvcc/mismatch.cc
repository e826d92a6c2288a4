#include "checker/mvcc/mismatch.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "checker/mvcc/report.h"

namespace plumbline::checker::mvcc {
namespace {

bool touches(const MvccModel& model, const KvRequest& request, std::int64_t revision) {
  bool found = false;
  const auto look = [&](const Interval& keys) {
    found = found || !model.events(keys, revision, revision).empty();
  };
  for_each_request(request, [&](const KvRequest& inner) {
    if (inner.kind != RequestKind::kTxn) look(inner.keys);
    for (const Compare& compare : inner.compares) look(compare.keys);
  });
  return found;
}

// The answered change that last touched a key of the request before the answer.
std::optional<std::uint32_t> last_change(const Journal& journal, const MvccModel& model,
                                         const Answer& answer) {
  constexpr std::int64_t kFarBack = 10'000;
  const KvRequest request = parse_request(journal.operation(answer.index).arguments[0]);
  const std::int64_t newest = answer.revision - (answer.kind == Answer::Kind::kChange ? 1 : 0);
  const std::vector<Answer>& answers = journal.answers();
  auto earlier = std::partition_point(answers.begin(), answers.end(),
                                      [&](const Answer& one) { return one.revision <= newest; });
  while (earlier != answers.begin()) {
    --earlier;
    if (earlier->revision <= answer.revision - kFarBack) break;
    if (earlier->kind == Answer::Kind::kChange && touches(model, request, earlier->revision))
      return earlier->index;
  }
  return std::nullopt;
}

}  // namespace

Report wrong_answer(const Journal& journal, const MvccModel& model, const Answer& answer,
                    const std::string& wrong) {
  std::vector<std::uint32_t> witness = {answer.index};
  std::string sentence = who(journal, answer.index) + " at " + at_revision(answer.revision) +
                         " was answered with " + wrong;
  if (const auto change = last_change(journal, model, answer)) {
    witness.push_back(*change);
    sentence += "; the last change of its keys before that was " + who(journal, *change);
  }
  return finding(journal, kMvccReplay, "wrong-answer", std::move(witness), std::move(sentence));
}

Report keys_left(const Journal& journal, const MvccModel& model, const Answer& answer) {
  const std::int64_t lease = journal.operation(answer.index).arguments[0].number();
  return finding(journal, kMvccReplay, "lease-keys-left", {answer.index},
                 who(journal, answer.index) + " was answered at " + at_revision(answer.revision) +
                     ", where " + std::to_string(model.attached(lease)) + " of the keys of lease " +
                     std::to_string(lease) + " still existed");
}

Report diverged_state(const Journal& journal, const FinalState& state) {
  return finding(journal, kMvccReplay, "divergence", {state.index},
                 who(journal, state.index) + " does not show the state that the changes up to " +
                     at_revision(state.revision) + " give");
}

Report unexplained_revision(const Journal& journal, const Evidence& evidence,
                            std::int64_t revision) {
  const auto fact = evidence.begin(revision);
  if (fact != evidence.end() && fact->revision == revision) {
    const std::string what =
        fact->kv.version == 0 ? "the delete of " + to_text(Value(fact->kv.key)) : text_of(fact->kv);
    return finding(journal, kMvccReplay, "never-written", {fact->shown_by},
                   who(journal, fact->shown_by) + " shows " + what +
                       (fact->kv.version == 0 ? " at " + at_revision(revision) : "") +
                       ", which neither an operation nor the end of a lease explains");
  }
  std::vector<std::uint32_t> witness;
  if (journal.known_by(revision) != kNever) witness.push_back(journal.first_to_know(revision));
  return finding(
      journal, kMvccReplay, "unexplained-revision", std::move(witness),
      at_revision(revision) +
          " was made by no operation: no answer has it, and neither an operation of unknown "
          "outcome nor the end of a lease explains it");
}

}  // namespace plumbline::checker::mvcc
