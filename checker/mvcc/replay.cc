#include "checker/mvcc/replay.h"

#include <algorithm>
#include <array>
#include <concepts>
#include <limits>
#include <map>
#include <utility>

#include "checker/mvcc/evidence.h"
#include "checker/mvcc/lease_times.h"
#include "checker/mvcc/mismatch.h"
#include "checker/mvcc/report.h"
#include "checker/mvcc/unused_list.h"

namespace plumbline::checker::mvcc {
namespace {

// What one way through the history takes when nothing is taken back, besides the budget.
constexpr std::uint64_t kStepsPerAnswer = 4;

// Limits for the revisions between the call of an unknown change that nobody saw and its effect.
constexpr std::int64_t kAnyDelay = std::numeric_limits<std::int64_t>::max();
constexpr std::array<std::int64_t, 4> kShortDelays = {16, 128, 1024, 8192};

// Who may have made a revision that no answer claims.
struct Candidate {
  enum class Kind : std::uint8_t {
    kUnknown,  // The unknown change number `id`.
    kRevoke,   // A revocation of the lease `id` that was answered with the revision.
    kExpiry,   // The lease `id`, which ended by itself.
  };
  Kind kind = Kind::kUnknown;
  std::int64_t id = 0;

  bool unknown() const { return kind == Kind::kUnknown; }
};

// A revision that nobody claims, with those who may have made it: first `candidates`, then, where
// nothing tells, every unknown change that is left, then `late`.
struct Choice {
  std::int64_t revision = 0;
  std::vector<Candidate> candidates;
  std::vector<Candidate> late;
  std::size_t next = 0;    // The first of both lists that was not tried.
  bool scans = false;      // Whether any unknown change may have made it ...
  std::uint32_t scan = 0;  // ... of which this is the next to be tried.
  Candidate taken;
  bool any_taken = false;
};

// One way through the revisions, with a given trust in what watches say.
class Run {
 public:
  Run(const Journal& journal, const MvccOptions& options, const Evidence& evidence,
      const LeaseTimes& leases, bool allow_early, std::int64_t delay_max, std::uint64_t& steps)
      : journal_(journal),
        options_(options),
        evidence_(evidence),
        leases_(leases),
        allow_early_(allow_early),
        delay_max_(delay_max),
        steps_(steps),
        model_(options.first_revision),
        used_(journal.unknown().size(), false),
        unused_(static_cast<std::uint32_t>(journal.unknown().size())) {
    index_unknown();
    pin_seen();
    step_limit_ = steps_ + options.step_budget + kStepsPerAnswer * journal.known().size();
  }

  Verdict run() {
    const std::int64_t last = journal_.greatest_revision();
    for (std::int64_t revision = options_.first_revision; revision <= last;) {
      ++steps_;
      if (spent()) return Verdict::kUnknown;
      const bool first = revision == options_.first_revision;
      if ((first || make(revision)) && sights(revision)) {
        ++revision;
      } else if (!take_back(revision)) {
        return spent() ? Verdict::kUnknown : Verdict::kInvalid;
      }
    }
    return Verdict::kValid;
  }

  MvccModel& model() { return model_; }
  const Report& failure() const { return failure_; }

  std::vector<Placed> placed() const {
    std::vector<Placed> placed;
    for (const Choice& choice : choices_) {
      if (!choice.taken.unknown()) continue;
      placed.push_back({unknown(choice.taken).index, choice.revision});
    }
    return placed;
  }

  std::vector<Expiry> expiries() const {
    std::vector<Expiry> expiries;
    for (const Choice& choice : choices_) {
      if (choice.taken.kind != Candidate::Kind::kExpiry) continue;
      const bool early = !leases_.may_have_ended(choice.taken.id, choice.revision);
      const auto fact = evidence_.begin(choice.revision);
      const bool seen = fact != evidence_.end() && fact->revision == choice.revision;
      expiries.push_back({choice.taken.id, choice.revision, early, seen});
    }
    return expiries;
  }

 private:
  const UnknownChange& unknown(const Candidate& candidate) const {
    return journal_.unknown()[static_cast<std::size_t>(candidate.id)];
  }

  // By what they put, to find who wrote a value that was seen.
  void index_unknown() {
    for (std::size_t i = 0; i < journal_.unknown().size(); ++i) {
      const UnknownChange& change = journal_.unknown()[i];
      if (!change.request) continue;
      for_each_request(*change.request, [&](const KvRequest& request) {
        if (request.kind != RequestKind::kPut) return;
        auto& writers = request.ignore_value ? keepers_[request.keys.key]
                                             : by_put_[{request.keys.key, request.value}];
        writers.push_back(static_cast<std::int64_t>(i));
      });
    }
  }

  // A change that alone can have put a value that was seen did so at the revision seen, and is no
  // candidate for any other.
  void pin_seen() {
    pinned_.assign(used_.size(), false);
    for (auto fact = evidence_.begin(options_.first_revision); fact != evidence_.end(); ++fact) {
      const auto writers = by_put_.find({fact->kv.key, fact->kv.value});
      if (fact->kv.version == 0 || writers == by_put_.end()) continue;
      const auto id = static_cast<std::uint32_t>(writers->second.front());
      if (writers->second.size() > 1 || pinned_[id] || keepers_.contains(fact->kv.key)) continue;
      pinned_[id] = true;
      unused_.take(id);
    }
  }

  std::vector<std::int64_t> writers_of(const KeyValue& kv) const {
    std::vector<std::int64_t> ids;
    if (const auto puts = by_put_.find({kv.key, kv.value}); puts != by_put_.end())
      ids = puts->second;
    if (const auto keeps = keepers_.find(kv.key); keeps != keepers_.end())
      ids.insert(ids.end(), keeps->second.begin(), keeps->second.end());
    return ids;
  }

  bool spent() const { return steps_ > step_limit_; }

  std::vector<Answer>::const_iterator answers_at(std::int64_t revision) const {
    return std::lower_bound(journal_.answers().begin(), journal_.answers().end(), revision,
                            [](const Answer& a, std::int64_t r) { return a.revision < r; });
  }
  bool at(std::vector<Answer>::const_iterator answer, std::int64_t revision) const {
    return answer != journal_.answers().end() && answer->revision == revision;
  }

  // Makes the change of `revision`, or finds one that can have made it.
  bool make(std::int64_t revision) {
    const auto owner = answers_at(revision);
    if (at(owner, revision) && owner->kind == Answer::Kind::kChange) {
      return execute(*owner) && has_shown(revision);
    }
    return choose(revision);
  }

  bool execute(const Answer& answer) {
    const Operation& op = journal_.operation(answer.index);
    return matches(answer, model_.apply(parse_request(op.arguments[0])));
  }

  bool matches(const Answer& answer, const KvResponse& expected) {
    const KvResponse answered = parse_response(journal_.operation(answer.index).results[0]);
    if (expected == answered) return true;
    return fail(
        [&] { return wrong_answer(journal_, model_, answer, difference(expected, answered)); });
  }

  // Compares what was answered at `revision` with what the model says now.
  bool sights(std::int64_t revision) {
    for (auto answer = answers_at(revision); at(answer, revision); ++answer) {
      if (answer->kind == Answer::Kind::kChange) continue;
      const Operation& op = journal_.operation(answer->index);
      if (op.function == Function::kLeaseRevoke && !gone(*answer, op)) return false;
      if (op.function != Function::kKv) continue;
      ++steps_;
      const KvResponse expected = model_.apply(parse_request(op.arguments[0]));
      if (model_.revision() != revision) {
        model_.undo_to(revision);
        return fail([&] {
          return wrong_answer(
              journal_, model_, *answer,
              "an answer that changed nothing, although the request must make a revision");
        });
      }
      if (!matches(*answer, expected)) return false;
    }
    return !evidence_.believes_states() || states_agree(revision);
  }

  // That it does not is told by check_convergence(), should no other way make it agree.
  bool states_agree(std::int64_t revision) {
    auto state =
        std::lower_bound(journal_.states().begin(), journal_.states().end(), revision,
                         [](const FinalState& s, std::int64_t r) { return s.revision < r; });
    for (; state != journal_.states().end() && state->revision == revision; ++state) {
      if (state->hashed || content_of(*state) == model_.state_at(kAllKeys, revision)) continue;
      return fail([&] { return diverged_state(journal_, *state); });
    }
    return true;
  }

  bool gone(const Answer& answer, const Operation& op) {
    return model_.attached(op.arguments[0].number()) == 0 ||
           fail([&] { return keys_left(journal_, model_, answer); });
  }

  // --- Revisions that nobody claims ---

  bool choose(std::int64_t revision) {
    choices_.push_back(choice_at(revision));
    return advance(choices_.back());
  }

  Choice choice_at(std::int64_t revision) const {
    Choice choice;
    choice.revision = revision;
    const auto fact = evidence_.begin(revision);
    const bool seen = fact != evidence_.end() && fact->revision == revision;
    for (auto answer = answers_at(revision); at(answer, revision); ++answer) {
      if (answer->kind != Answer::Kind::kRevoke) continue;
      const std::int64_t lease = journal_.operation(answer->index).arguments[0].number();
      if (model_.attached(lease) > 0) {
        choice.candidates.push_back({Candidate::Kind::kRevoke, lease});
      }
    }
    // A transaction may have deleted other keys too. The scan below would skip it if it is pinned.
    const auto put = std::find_if(fact, evidence_.begin(revision + 1),
                                  [](const Evidence::Fact& one) { return one.kv.version > 0; });
    if (put != evidence_.end() && put->revision == revision) {
      for (const std::int64_t id : writers_of(put->kv)) {
        if (!used_[static_cast<std::size_t>(id)])
          choice.candidates.push_back({Candidate::Kind::kUnknown, id});
      }
      return choice;
    }
    // Only deletes were seen, which a lease that ended explains best; or nothing.
    choice.scans = true;
    choice.scan = last_unused_before(revision);
    add_leases(revision, seen ? choice.candidates : choice.late);
    return choice;
  }

  // Most changes take effect soon after their call, or never. So the newest are tried first.
  std::uint32_t last_unused_before(std::int64_t revision) const {
    const auto& changes = journal_.unknown();
    const auto too_late =
        std::partition_point(changes.begin(), changes.end(),
                             [&](const UnknownChange& change) { return change.noted < revision; });
    for (auto id = static_cast<std::uint32_t>(too_late - changes.begin());
         id-- > unused_.first();) {
      if (!used_[id] && !pinned_[id]) return id;
    }
    return unused_.end();
  }

  // Takes the next candidate that fits; false if there is none left.
  bool advance(Choice& choice) {
    while (const std::optional<Candidate> candidate = next_of(choice)) {
      ++steps_;
      if (spent()) return false;
      if (!fits(*candidate, choice.revision)) continue;
      choice.taken = *candidate;
      choice.any_taken = true;
      if (candidate->unknown()) use(*candidate);
      return true;
    }
    return fail([&] { return unexplained_revision(journal_, evidence_, choice.revision); });
  }

  bool has_more_to_scan(const Choice& choice) const {
    return choice.scans && choice.scan != unused_.end() &&
           choice.revision - journal_.unknown()[choice.scan].noted <= delay_max_;
  }

  std::optional<Candidate> next_of(Choice& choice) const {
    if (choice.next < choice.candidates.size()) return choice.candidates[choice.next++];
    if (has_more_to_scan(choice)) {
      const std::uint32_t id = std::exchange(choice.scan, unused_.before(choice.scan));
      return Candidate{Candidate::Kind::kUnknown, id};
    }
    const std::size_t at = choice.next - choice.candidates.size();
    if (at >= choice.late.size()) return std::nullopt;
    ++choice.next;
    return choice.late[at];
  }

  void use(const Candidate& candidate) {
    const auto id = static_cast<std::uint32_t>(candidate.id);
    used_[id] = true;
    if (!pinned_[id]) unused_.take(id);
  }

  void give_back(Choice& choice) {
    if (choice.any_taken && choice.taken.unknown()) {
      const auto id = static_cast<std::uint32_t>(choice.taken.id);
      used_[id] = false;
      if (!pinned_[id]) unused_.put_back(id);
    }
    choice.any_taken = false;
    model_.undo_to(choice.revision - 1);
  }

  // Back to the last revision that somebody else may have made. `revision` is where to go on.
  bool take_back(std::int64_t& revision) {
    while (!choices_.empty()) {
      Choice& choice = choices_.back();
      give_back(choice);
      if (spent()) return true;
      if (!advance(choice)) {
        choices_.pop_back();
        continue;
      }
      revision = choice.revision;
      if (!sights(revision)) continue;
      ++revision;
      return true;
    }
    return false;
  }

  void add_leases(std::int64_t revision, std::vector<Candidate>& found) const {
    std::vector<Candidate> early;
    for (const std::int64_t lease : leases_.all()) {
      if (model_.attached(lease) == 0) continue;
      const bool in_time = leases_.may_have_ended(lease, revision);
      if (in_time || allow_early_)
        (in_time ? found : early).push_back({Candidate::Kind::kExpiry, lease});
    }
    found.insert(found.end(), early.begin(), early.end());
  }

  // An unknown change attaches keys only to leases that may have been granted by then.
  bool leases_granted(const Candidate& candidate, std::int64_t revision) const {
    if (!candidate.unknown() || !unknown(candidate).request) return true;
    bool granted = true;
    for_each_request(*unknown(candidate).request, [&](const KvRequest& request) {
      granted = granted && (request.lease == 0 || leases_.may_be_granted(request.lease, revision));
    });
    return granted;
  }

  // Executes the candidate, and takes it back unless it can have made the revision.
  bool fits(const Candidate& candidate, std::int64_t revision) {
    if (candidate.unknown() && unknown(candidate).noted >= revision) return false;
    if (!leases_granted(candidate, revision)) return false;
    if (!candidate.unknown()) {
      model_.end_lease(candidate.id);
    } else if (unknown(candidate).request) {
      model_.apply(*unknown(candidate).request);
    } else {
      model_.end_lease(unknown(candidate).revoked);
    }
    if (model_.revision() == revision && agrees(revision)) return true;
    model_.undo_to(revision - 1);
    return false;
  }

  bool agrees(std::int64_t revision) const {
    const auto events = changes_at(revision);
    return has_shown(revision) && evidence_.fits_lives(revision, events) &&
           std::none_of(events.begin(), events.end(),
                        [&](const Event& event) { return evidence_.forbids(event); });
  }

  // Whether the revision has all changes that somebody saw.
  bool has_shown(std::int64_t revision) const {
    auto fact = evidence_.begin(revision);
    if (fact == evidence_.end() || fact->revision != revision) return true;
    const auto events = changes_at(revision);
    for (; fact != evidence_.end() && fact->revision == revision; ++fact) {
      const auto same = std::find_if(events.begin(), events.end(), [&](const Event& event) {
        return event.kv == fact->kv ||
               (event.is_delete() && fact->kv.version == 0 && event.kv.key == fact->kv.key);
      });
      if (same == events.end()) return false;
    }
    return true;
  }

  std::vector<Event> changes_at(std::int64_t revision) const {
    return model_.events(kAllKeys, revision, revision);
  }

  // Keeps the failure with the highest revision. Building a report is slow, so `describe` runs only
  // for a failure that is kept.
  bool fail(const std::invocable auto& describe) {
    if (failure_.verdict == Verdict::kInvalid && model_.revision() <= failed_at_) return false;
    failed_at_ = model_.revision();
    failure_ = describe();
    return false;
  }

  const Journal& journal_;
  const MvccOptions& options_;
  const Evidence& evidence_;
  const LeaseTimes& leases_;
  bool allow_early_;
  std::int64_t delay_max_;
  std::uint64_t& steps_;
  std::uint64_t step_limit_ = 0;
  MvccModel model_;
  std::vector<bool> used_;  // Of the unknown changes.
  std::vector<bool> pinned_;
  UnusedList unused_;  // Without the pinned.
  std::map<std::pair<std::string_view, Value>, std::vector<std::int64_t>> by_put_;
  std::map<std::string_view, std::vector<std::int64_t>> keepers_;  // puts with ignore_value
  std::vector<Choice> choices_;
  Report failure_;
  std::int64_t failed_at_ = 0;
};

Replayed proof_of(Run& run, Evidence::Trust trust, std::uint64_t steps) {
  Replayed replayed{.report = valid(kMvccReplay),
                    .expiries = run.expiries(),
                    .placed = run.placed(),
                    .watches_believed = trust == Evidence::Trust::kSilence};
  replayed.model = std::move(run.model());
  replayed.report.steps = steps;
  return replayed;
}

std::vector<std::int64_t> gaps_of(const Journal& journal, std::int64_t first) {
  std::vector<std::int64_t> gaps;
  std::int64_t next = first + 1;
  for (const Answer& answer : journal.answers()) {
    if (answer.kind != Answer::Kind::kChange || answer.revision < next) continue;
    for (; next < answer.revision; ++next) gaps.push_back(next);
    next = answer.revision + 1;
  }
  for (; next <= journal.greatest_revision(); ++next) gaps.push_back(next);
  return gaps;
}

// An answer of a revision that there never was: below that of the empty store, or a change that is
// not above it.
const Answer* before_the_first(const Journal& journal, std::int64_t first) {
  for (const Answer& answer : journal.answers()) {
    if (answer.revision > first) break;
    const bool change = answer.kind == Answer::Kind::kChange;
    if (change || answer.revision < first) return &answer;
  }
  return nullptr;
}

// More revisions that nobody claims than there can be changes that made them.
bool far_too_many_gaps(const Journal& journal, const MvccOptions& options) {
  const auto span = static_cast<std::uint64_t>(
      std::max<std::int64_t>(0, journal.greatest_revision() - options.first_revision));
  return span > 16 * (journal.history().operations.size() + 1024);
}

}  // namespace

Replayed replay(const Journal& journal, const MvccOptions& options) {
  Replayed replayed;
  if (!journal.silent().empty()) {
    replayed.report =
        undecided(kMvccReplay, "not replayed because " + who(journal, journal.silent().front()) +
                                   " is a change and its answer carries no revision");
    return replayed;
  }
  if (const Answer* answer = before_the_first(journal, options.first_revision)) {
    replayed.report = finding(journal, kMvccReplay, "wrong-answer", {answer->index},
                              who(journal, answer->index) + " was answered with " +
                                  at_revision(answer->revision) + ", but the empty store has " +
                                  at_revision(options.first_revision));
    return replayed;
  }
  if (far_too_many_gaps(journal, options)) {
    replayed.report = undecided(kMvccReplay,
                                "not replayed because most revisions appear in no answer: other "
                                "clients must have used the store");
    return replayed;
  }
  const std::vector<std::int64_t> gaps = gaps_of(journal, options.first_revision);
  const LeaseTimes leases(journal, options.drift_thousandths);
  std::uint64_t steps = 0;
  bool spent = false;
  Report failure;
  using Trust = Evidence::Trust;
  for (const Trust trust : {Trust::kSilence, Trust::kEvents, Trust::kAnswers}) {
    if (trust == Trust::kEvents && journal.watches().empty()) continue;  // the same search again
    const Evidence evidence(journal, gaps, trust);
    for (const bool early : {false, true}) {
      Run run(journal, options, evidence, leases, early, kAnyDelay, steps);
      const Verdict verdict = run.run();
      if (verdict == Verdict::kValid) {
        replayed = proof_of(run, trust, steps);
        replayed.is_guess = spent;
        return replayed;
      }
      // Old changes that never happened can use up the budget. A search without them can still
      // prove the history valid, but not invalid.
      for (const std::int64_t delay_max : kShortDelays) {
        if (verdict != Verdict::kUnknown || spent) break;
        Run narrow(journal, options, evidence, leases, early, delay_max, steps);
        const Verdict found = narrow.run();
        if (found == Verdict::kValid) return proof_of(narrow, trust, steps);
        if (found == Verdict::kUnknown) break;
      }
      spent = spent || verdict == Verdict::kUnknown;
      failure = run.failure();
      if (gaps.empty() || leases.all().empty()) break;
    }
    if (gaps.empty()) break;
  }
  replayed.report =
      spent ? undecided(kMvccReplay,
                        "undecided because the budget was spent: there are too many ways to "
                        "explain the revisions that appear in no answer")
            : failure;
  replayed.report.steps = steps;
  return replayed;
}

}  // namespace plumbline::checker::mvcc
