#include "reports/story/story.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <tuple>

#include "checker/guarantees/final_reads.h"
#include "reports/run/standstill.h"
#include "reports/story/losses.h"
#include "reports/story/suspects.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kFaultLinesMax = 4;
constexpr std::size_t kLossLinesMax = 3;
constexpr std::size_t kSymptomLinesMax = 4;
constexpr std::size_t kClausesMax = 5;
constexpr std::size_t kVerdictCharactersMax = 400;
// A moment needs the first score by itself, and the second beside the lines that are chosen.
constexpr double kScoreMin = 0.23;
constexpr double kAddedScoreMin = 0.04;
// Factors of a score.
constexpr double kSameInContrasts = 0.65;
constexpr double kOtherNode = 0.7;
constexpr double kToldBefore = 0.4;
constexpr double kPathShare = 0.9;
constexpr double kLateArrival = 1.5;
constexpr double kClient = 0.55;
constexpr double kServesProof = 1.4;
constexpr double kSingleArrival = 0.4;
constexpr double kRepeated = 0.5;
// For the choice of the main deed: a log line, or the use of a connection, follows from another.
constexpr double kEcho = 0.3;
// Factors for the choice of the decisive line.
constexpr double kHeldByFault = 2;
constexpr double kRoutine = 0.5;
constexpr double kEarlySymptom = 0.5;

struct Clause {
  const Deed* deed = nullptr;
  double score = 0;
  std::size_t position = 0;  // in its piece of work
  int precedence = 0;        // above 0 for a reason for which its line is in the story
};

// Of a system without records, it is all that shows a decision.
bool is_new_state(const Deed& deed) {
  return deed.type == Deed::Type::kDecision && deed.kind.starts_with("state ");
}

// The moments before the faults begin, in which servers are set up, start, and pass the preflight.
// None if the run has failed there. A crash in the first start ends the preparation too.
std::size_t count_preparation(const Trace& trace, const std::vector<Moment>& moments) {
  std::optional<std::size_t> first_fault;
  for (std::size_t i = 0; i < moments.size(); ++i) {
    for (const TraceRecord* record : moments[i].records) {
      const std::string kind = trace.name_of(*record);
      if (kind == "fault.started" && !first_fault) first_fault = i;
      if (kind == "run.faults_begin") return first_fault.value_or(i);
    }
  }
  return 0;
}

class Narrator {
 public:
  Narrator(const RunFiles& run, const std::vector<Contrast>& contrasts, bool is_first)
      : run_(run),
        is_first_(is_first),
        contrasts_(contrasts),
        moments_(moments_of(run)),
        symptoms_(symptoms_of(run, moments_)),
        suspects_(weigh_moments(run, moments_, symptoms_, contrasts)) {}

  std::vector<Why::Step> narrate() && {
    if (moments_.empty()) return {};
    add_faults();
    add_losses();
    for (std::size_t i = 0; i < moments_.size(); ++i) {
      first_scores_.push_back(score(i));
      if (first_scores_.back() >= kScoreMin) candidates_.push_back(i);
    }
    // The first operation of a proof is usually the write that the last ones contradict.
    for (std::size_t i = 0; i < symptoms_.size(); ++i) {
      if (i == 0 || i + kSymptomLinesMax > symptoms_.size()) add(symptoms_[i]);
    }
    while (has_room() && add_best()) {
    }
    if (run_.stalls.empty()) {
      mark_decisive();
    } else {
      fold_healthy_past();
    }
    std::vector<Why::Step> steps;
    for (auto& [index, step] : lines_) steps.push_back(std::move(step));
    if (std::optional<Why::Step> step = repetition()) steps.push_back(std::move(*step));
    steps.push_back(verdict());
    return steps;
  }

 private:
  bool has_room() const { return lines_.size() + (run_.stalls.empty() ? 1 : 2) < kStoryLinesMax; }

  bool needs_fault() const {
    return std::ranges::any_of(contrasts_,
                               [](const Contrast& one) { return one.fault.has_value(); });
  }

  // The last moment that has happened before the failure.
  std::size_t find_last_cause() const {
    std::size_t last = moments_.size() - 1;
    while (last > 0 && !suspects_[last].precedes) --last;
    return symptoms_.empty() ? last : symptoms_.back();
  }

  // The last faults without which the run does not fail, or may not.
  void add_faults() {
    std::set<std::uint32_t> told;
    const std::size_t end = is_first_ ? find_last_cause() + 1 : moments_.size();
    for (std::size_t i = end; i-- > 0 && lines_.size() < kFaultLinesMax;) {
      if (moments_[i].node != 0) continue;
      for (const TraceRecord* record : moments_[i].records) {
        if (run_.trace.name_of(*record) != "fault.started") continue;
        const std::optional id = static_cast<std::uint32_t>(record->numbers[0]);
        const auto fault =
            std::find_if(run_.faults.rbegin(), run_.faults.rend(), [&](const FaultPeriod& one) {
              return one.id == std::to_string(*id) && one.start_ns <= moments_[i].time_ns;
            });
        if (fault == run_.faults.rend() ||
            (!is_first_ && std::ranges::count(contrasts_, id, &Contrast::fault) == 0))
          continue;
        // A fault that has had no effect begins again, so only its last start counts.
        if (!told.insert(*id).second) continue;
        lines_[i] = {moments_[i].time_ns, moments_[i].event, 0, fault_line(*fault)};
        fault_events_.insert(moments_[i].event);
      }
    }
  }

  // The first losses after the first symptom may have taken its write. Otherwise the last count.
  void add_losses() {
    std::vector<std::size_t> losses;
    for (std::size_t i = 0, last = find_last_cause(); i <= last; ++i) {
      if (has_losses(run_.trace, moments_[i])) losses.push_back(i);
    }
    const std::size_t earlier = static_cast<std::size_t>(
        std::ranges::lower_bound(losses, symptoms_.empty() ? SIZE_MAX : symptoms_.front()) -
        losses.begin());
    const std::size_t count = std::min(losses.size(), kLossLinesMax);
    const std::size_t first = std::min(earlier, losses.size() - count);
    for (std::size_t i = first; i < first + count; ++i) {
      lines_[losses[i]] = describe_losses(run_.trace, moments_[losses[i]]);
      loss_moments_.insert(losses[i]);
    }
  }

  std::string fault_line(const FaultPeriod& fault) const {
    std::string text = "fault " + fault.id + ": " + fault.kind;
    if (!fault.nodes.empty()) text += " of " + fault.nodes;
    if (!fault.amount.empty()) text += " (" + fault.amount + ")";
    const bool ends = fault.end_ns > fault.start_ns && fault.end_ns < moments_.back().time_ns;
    return ends ? text + ", until " + seconds_text(fault.end_ns) : text;
  }

  // Of each deed of the moment: how much it would add to the story so far.
  std::vector<double> deed_scores(const Suspect& suspect) const {
    std::vector<double> scores(suspect.deeds.size());
    for (const Behaviour& behaviour : suspect.behaviours) {
      scores[behaviour.deed] = std::max(scores[behaviour.deed], behaviour.weight);
    }
    for (std::size_t i = 0; i < scores.size(); ++i) {
      const Deed& deed = suspect.deeds[i];
      const auto told = told_.find(deed.kind);
      const double novelty = told == told_.end() ? 1 : told->second;
      // A step on the direct path matters even if an earlier line has the same kind of deed.
      const double closeness =
          suspect.closeness * std::pow(novelty, 1 - suspect.closeness * kPathShare);
      // What a node sends for an operation of the proof shows a decision, even without a record.
      const bool decides = suspect.serves_proof && deed.type == Deed::Type::kEffect;
      scores[i] = (scores[i] + suspect.mentions[i]) * novelty +
                  closeness * (decides ? 1 : weight_of(deed.type));
    }
    return scores;
  }

  // Equal for two pieces of work that begin alike, such as the retries of one request, or one write
  // at each of its copies.
  std::string shape_of(std::size_t index) const {
    const std::size_t first = moments_[index].work;
    std::string shape = std::to_string(moments_[first].received.value_or(0));
    for (const Deed& deed : suspects_[first].deeds) {
      if (deed.type != Deed::Type::kTraffic) shape += deed.kind;
    }
    for (const std::size_t operation : moments_[first].answered) shape += std::to_string(operation);
    return shape;
  }

  double score(std::size_t index) const {
    const Suspect& suspect = suspects_[index];
    const Moment& moment = moments_[index];
    if (suspect.deeds.empty() || moment.node == 0 || told_work_.contains(moment.work)) return 0;
    if (fault_events_.contains(moment.event) || loss_moments_.contains(index)) return 0;
    if (index < prepared_ && !suspect.serves_proof) return 0;
    // The lines of the servers show a client's traffic.
    const bool acts = !moment.called.empty() || !moment.logs.empty() || !moment.probes.empty();
    if (moment.is_client && !acts && !suspect.serves_proof) return 0;
    const Deed& last = suspect.deeds.back();
    const bool only_receives = last.type == Deed::Type::kArrival || last.kind == "stream.accepted";
    const double value = std::ranges::max(deed_scores(suspect)) *
                         (only_receives && !moment.is_client ? kSingleArrival : 1) *
                         (moment.late_arrival ? kLateArrival : 1) *
                         std::pow(kRepeated, told_shapes_.count(shape_of(index)));
    if (suspect.serves_proof) return value * kServesProof;
    return value * (moment.is_client ? kClient : 1) * (suspect.is_named ? 1 : kOtherNode) *
           (suspect.differs || contrasts_.empty() ? 1 : kSameInContrasts);
  }

  bool add_best() {
    std::optional<std::size_t> best;
    double highest = kAddedScoreMin;
    for (const std::size_t i : candidates_) {
      if (const double value = score(i); value > highest) {
        highest = value;
        best = i;
      }
    }
    if (best) add(*best);
    return best.has_value();
  }

  // A line is about the whole piece of work that the moment belongs to.
  void add(std::size_t index) {
    const Moment& moment = moments_[index];
    if (loss_moments_.contains(index) || !told_work_.insert(moment.work).second) return;
    told_shapes_.insert(shape_of(index));
    Why::Step step{moment.time_ns, moment.event, moment.node,
                   name_of_node(run_.trace, moment.node)};
    std::vector<Clause> clauses;
    step.is_routine = std::ranges::count(symptoms_, index) == 0;
    for (std::size_t i = moment.work; i < moments_.size(); ++i) {
      if (moments_[i].work != moment.work || !suspects_[i].precedes) continue;
      if (i != index) step.other_events.push_back(moments_[i].event);
      step.is_routine = step.is_routine && is_routine(i);
      const std::vector<double> scores = deed_scores(suspects_[i]);
      for (std::size_t n = 0; n < scores.size(); ++n) {
        const Deed& deed = suspects_[i].deeds[n];
        const bool is_late = deed.type == Deed::Type::kArrival && is_held_by_fault(i);
        const bool is_symptom =
            std::ranges::count(symptoms_, i) != 0 &&
            (deed.kind.starts_with("answers") || deed.kind.starts_with("completes"));
        const bool is_recovered =
            moments_[moment.work].status == "down" && deed.kind.starts_with("state ");
        const bool is_point = is_symptom || is_recovered || is_new_state(deed);
        clauses.push_back({&deed, scores[n], clauses.size(), is_late ? 2 : int{is_point}});
      }
    }
    if (clauses.empty()) return;
    const std::string_view status = moments_[moment.work].status;
    if (!status.empty() && status != "running" && status != "down")
      step.text += " (" + std::string(status) + ")";
    add_clauses(choose_clauses(std::move(clauses)), step);
    lines_[index] = std::move(step);
  }

  bool is_held_by_fault(std::size_t index) const {
    return moments_[index].late_arrival != nullptr && moments_[index].late_arrival->fault;
  }

  // The node does nothing that it would not do without the faults. A run that needs no fault is
  // compared with those that lack an operation.
  bool is_routine(std::size_t index) const {
    const Moment& moment = moments_[index];
    if (moment.is_client) return moment.ended.empty() || !suspects_[index].serves_proof;
    if (contrasts_.empty() || is_held_by_fault(index) || !moment.new_status.empty()) return false;
    if (std::ranges::any_of(suspects_[index].deeds, is_new_state)) return false;
    return std::ranges::all_of(contrasts_, [&](const Contrast& contrast) {
      if (needs_fault() && !contrast.fault) return true;
      return std::ranges::all_of(suspects_[index].deeds, [&](const Deed& deed) {
        return deed.type == Deed::Type::kTraffic || contrast.behaviours.contains(id_of(deed));
      });
    });
  }

  // What arrived and what was answered, and then the best deed of each of the best kinds. They are
  // in the order in which they happened.
  std::vector<Clause> choose_clauses(std::vector<Clause> clauses) {
    std::ranges::stable_sort(clauses, std::greater(), [](const Clause& clause) {
      const Deed& deed = *clause.deed;
      return std::tuple(clause.precedence,
                        deed.type == Deed::Type::kArrival || deed.kind.starts_with("answers"),
                        clause.score);
    });
    std::set<std::string> kinds;
    std::vector<Clause> chosen;
    for (const Clause& clause : clauses) {
      if (!kinds.insert(clause.deed->kind).second) continue;
      told_.try_emplace(clause.deed->kind, 1).first->second *= kToldBefore;
      if (chosen.size() < kClausesMax) chosen.push_back(clause);
    }
    std::ranges::sort(chosen, {}, &Clause::position);
    return chosen;
  }

  // REQUIRES: the text of the step names its node.
  static void add_clauses(const std::vector<Clause>& clauses, Why::Step& step) {
    const auto main = std::ranges::max_element(clauses, {}, [](const Clause& clause) {
      const std::string& kind = clause.deed->kind;
      const bool is_echo = kind.starts_with("log ") || kind.starts_with("stream.");
      return std::pair(clause.precedence, clause.score * (is_echo ? kEcho : 1));
    });
    step.deed = step.text + ": " + main->deed->text;
    for (const Clause& clause : clauses) {
      step.text += (&clause == &clauses.front() ? ": " : "; ") + clause.deed->text;
      if (&clause != &*main) step.details.push_back(clause.deed->text);
    }
  }

  // The operations that a later one contradicts are usually right.
  bool is_early_symptom(std::size_t index) const {
    return std::ranges::count(symptoms_, index) != 0 && index != symptoms_.back();
  }

  // The trace of an unchanged server has none of its decisions. But if the node that has answered
  // the first operation of the proof then loses data, it has most likely answered before its sync.
  bool mark_loss_after_answer() {
    if (prepared_ == 0 || symptoms_.empty()) return false;
    const auto loss = std::ranges::find_if(loss_moments_, [this](std::size_t i) {
      return i > symptoms_.front() && moments_[i].node == moments_[symptoms_.front()].node;
    });
    if (loss != loss_moments_.end()) lines_.at(*loss).is_decisive = true;
    return loss != loss_moments_.end();
  }

  // The line with the most evidence against it, regardless of the other lines.
  void mark_decisive() {
    if (mark_loss_after_answer()) return;
    if (run_.has_only_wrong_ending()) return;
    std::map<std::size_t, double> by_work;
    for (std::size_t i = 0; i < moments_.size(); ++i) {
      double& best = by_work[moments_[i].work];
      best = std::max(best, first_scores_[i] * (is_held_by_fault(i) ? kHeldByFault : 1));
    }
    Why::Step* decisive = nullptr;
    double highest = 0;
    for (auto& [index, step] : lines_) {
      const double value = by_work[moments_[index].work] * (step.is_routine ? kRoutine : 1) *
                           (is_early_symptom(index) ? kEarlySymptom : 1);
      if (step.node == 0 || value < highest) continue;
      highest = value;
      decisive = &step;
    }
    // A final read only shows what went wrong before it.
    const auto final = std::ranges::find_if(run_.history.operations, checker::is_final_read);
    const bool has_final = final != run_.history.operations.end();
    if (decisive == nullptr || (has_final && decisive->at_ns >= final->invoked_at)) return;
    decisive->is_decisive = true;
    decisive->is_routine = false;
  }

  // A liveness failure is something that does not happen, so no line is decisive. The work that
  // precedes it is often ordinary, but in the wrong order.
  void fold_healthy_past() {
    const auto fault =
        std::ranges::find(lines_, 0U, [](const auto& line) { return line.second.node; });
    const std::int64_t end_ns =
        fault == lines_.end() ? find_last_progress(run_).at_ns : fault->second.at_ns;
    for (auto& [index, step] : lines_)
      step.is_routine = step.at_ns < end_ns && !loss_moments_.contains(index);
  }

  // Of a liveness failure: what goes on instead of progress.
  std::optional<Why::Step> repetition() const {
    if (run_.stalls.empty()) return std::nullopt;
    const std::int64_t since = find_quiet_start(run_);
    const std::vector<Repetition> repeated = find_repetitions(run_.trace, since);
    if (repeated.empty()) return std::nullopt;
    const Repetition& first = repeated.front();
    Why::Step step = verdict();
    step.text = first.node + ", " + std::to_string(first.times) + " times since " +
                seconds_text(since) + ": " + first.last;
    return step;
  }

  Why::Step verdict() const {
    std::size_t last = find_last_cause();
    if (!lines_.empty()) last = std::max(last, lines_.rbegin()->first);
    const Moment& moment = moments_[last];
    const std::string sentence = run_.sentence.substr(0, run_.sentence.find('\n'));
    return {moment.time_ns, moment.event, symptoms_.empty() ? 0 : moment.node,
            "the run fails (" + run_.property + "): " + shortened(sentence, kVerdictCharactersMax)};
  }

  const RunFiles& run_;
  bool is_first_;  // no other run has been tried
  const std::vector<Contrast>& contrasts_;
  std::vector<Moment> moments_;
  std::vector<std::size_t> symptoms_;
  std::vector<Suspect> suspects_;
  std::size_t prepared_ = count_preparation(run_.trace, moments_);
  std::vector<double> first_scores_;  // of each moment, before any other has a line
  std::vector<std::size_t> candidates_;
  std::map<std::size_t, Why::Step> lines_;  // by moment
  std::set<std::size_t> told_work_;
  std::multiset<std::string> told_shapes_;
  std::map<std::string, double> told_;    // the factor of each kind of deed that has a line
  std::set<std::uint64_t> fault_events_;  // that have a line
  std::set<std::size_t> loss_moments_;    // likewise
};

}  // namespace

std::vector<Why::Step> story_of(const RunFiles& run, const std::vector<Contrast>& contrasts) {
  return Narrator(run, contrasts, /*is_first=*/false).narrate();
}

std::vector<Why::Step> first_story_of(const RunFiles& run) {
  const std::vector<Contrast> none;
  return Narrator(run, none, /*is_first=*/true).narrate();
}

}  // namespace plumbline::reports
