#include "reports/story/suspects.h"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <map>
#include <set>
#include <utility>

namespace plumbline::reports {
namespace {

// The share of its closeness that a moment passes on to its cause, and to the previous moment of
// its node.
constexpr double kToCause = 0.85;
constexpr double kToPrevious = 0.6;
// A moment without a decision passes on nearly all, so that heartbeats do not add distance.
constexpr double kThroughRoutine = 0.995;
// The closeness of the first difference that a fault makes, and of the arrival of a request.
constexpr double kAtFault = 0.6;
constexpr double kAtRequest = 0.95;
// A call adds little to the line of its arrival.
constexpr double kAtCall = 0.6;
// An answer lets its client make the next call, but seldom decides what that call returns.
constexpr double kToEarlierOperation = 0.4;
// The last symptom is the wrong one more often than those that it contradicts.
constexpr double kEarlierSymptom = 0.85;

std::vector<std::string> words_of(std::string_view text) {
  std::vector<std::string> words(1);
  for (const char c : text) {
    if (std::isalnum(static_cast<unsigned char>(c)) != 0) {
      words.back() += c;
    } else if (!words.back().empty()) {
      words.emplace_back();
    }
  }
  return words;
}

// The things that a text names: "entry 10" for a small number, and "k3" or "2000017" alone.
std::set<std::string> things_in(std::string_view text) {
  constexpr std::size_t kTellingDigits = 5;
  const std::vector<std::string> words = words_of(text);
  std::set<std::string> things;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::size_t digit = words[i].find_first_of("0123456789");
    if (digit == std::string::npos) continue;
    const bool stands_alone = i == 0 || digit > 0 || words[i].size() >= kTellingDigits;
    things.insert(stands_alone ? words[i] : words[i - 1] + " " + words[i]);
  }
  return things;
}

bool decides(const Suspect& suspect) {
  return std::ranges::count(suspect.deeds, Deed::Type::kDecision, &Deed::type) > 0;
}

// The proof of the failure, if a checker has found it.
const checker::Report* proof_of(const RunFiles& run) {
  const checker::Report* const finding = run.finding();
  return finding != nullptr && finding->verdict == checker::Verdict::kInvalid ? finding : nullptr;
}

class Weighing {
 public:
  Weighing(const RunFiles& run, const std::vector<Moment>& moments,
           const std::vector<std::size_t>& symptoms, const std::vector<Contrast>& contrasts)
      : run_(run),
        moments_(moments),
        symptoms_(symptoms),
        contrasts_(contrasts),
        suspects_(moments.size()),
        named_(things_in(run.sentence)) {}

  std::vector<Suspect> weigh() && {
    mark_past();
    for (const Contrast& contrast : contrasts_) compare_with(contrast);
    weigh_behaviours();
    weigh_mentions();
    mark_requests();
    for (const std::size_t i : symptoms_) mark_path_of_answer(i);
    if (!symptoms_.empty()) mark_sources_of_client(symptoms_.back());
    spread_closeness();
    return std::move(suspects_);
  }

 private:
  // An invariant reads the state of all nodes, and so does the search for what is stuck. So all
  // their earlier moments precede such a failure. A checker sees only the answers.
  void mark_past() {
    std::set<std::uint32_t> nodes;
    for (const auto& [node, name] : run_.trace.nodes) {
      if (named_.erase(name) > 0) nodes.insert(node);
    }
    for (const std::size_t i : symptoms_) {
      nodes.insert(moments_[i].node);
      nodes.insert(moments_[i].written_to.begin(), moments_[i].written_to.end());
      suspects_[i].precedes = true;
      suspects_[i].closeness = i == symptoms_.back() ? 1 : kEarlierSymptom;
    }
    const bool sees_all = symptoms_.empty() || proof_of(run_) == nullptr;
    std::set<std::uint32_t> seen;
    for (std::size_t i = moments_.size(); i-- > 0;) {
      const Moment& moment = moments_[i];
      Suspect& suspect = suspects_[i];
      suspect.precedes |= sees_all && moment.event <= run_.at_event.value_or(moment.event);
      if (!suspect.precedes) continue;
      suspect.is_named = nodes.empty() || nodes.contains(moment.node);
      if (sees_all && suspect.is_named && seen.insert(moment.node).second) raise(i, kToCause);
      suspect.deeds = deeds_of(run_, moments_, moment, Texts::kWith);
      suspect.behaviours = behaviours_of(moment, suspect.deeds);
      if (moment.cause) suspects_[*moment.cause].precedes = true;
      if (moment.previous) suspects_[*moment.previous].precedes = true;
    }
  }

  void raise(std::optional<std::size_t> moment, double closeness) {
    if (moment) suspects_[*moment].closeness = std::max(suspects_[*moment].closeness, closeness);
  }

  void compare_with(const Contrast& contrast) {
    bool is_first = contrast.fault.has_value();
    for (std::size_t i = 0; i < moments_.size(); ++i) {
      Suspect& suspect = suspects_[i];
      if (!suspect.precedes || moments_[i].node == 0 || (suspect.differs && !is_first)) continue;
      if (contrast.fingerprints.contains(fingerprint_of(moments_[i]))) continue;
      suspect.differs = true;
      if (moments_[i].is_server() && decides(suspect) && std::exchange(is_first, false))
        raise(i, kAtFault);
    }
  }

  // A behaviour is unusual if the contrasts lack it, and if it is rare in the run itself.
  void weigh_behaviours() {
    std::map<std::size_t, double> unusual;
    for (const Suspect& suspect : suspects_) {
      for (const Behaviour& behaviour : suspect.behaviours) ++unusual[behaviour.id];
    }
    for (auto& entry : unusual) {
      const auto lacking = std::ranges::count_if(contrasts_, [&](const Contrast& contrast) {
        return !contrast.behaviours.contains(entry.first);
      });
      const double lack =
          static_cast<double>(lacking) / std::max(1.0, static_cast<double>(contrasts_.size()));
      entry.second = (2 * lack + 1 / std::sqrt(entry.second)) / 3;
    }
    for (Suspect& suspect : suspects_) {
      for (Behaviour& behaviour : suspect.behaviours) behaviour.weight *= unusual[behaviour.id];
    }
  }

  void weigh_mentions() {
    std::map<std::string, std::vector<double*>> mentions;
    for (Suspect& suspect : suspects_) {
      suspect.mentions.resize(suspect.deeds.size());
      for (std::size_t i = 0; i < suspect.deeds.size(); ++i) {
        if (suspect.deeds[i].type != Deed::Type::kDecision) continue;
        for (const std::string& thing : things_in(suspect.deeds[i].text)) {
          if (named_.contains(thing)) mentions[thing].push_back(&suspect.mentions[i]);
        }
      }
    }
    for (const auto& [thing, places] : mentions) {
      for (double* place : places) *place = std::min(1.0, *place + 1 / std::sqrt(places.size()));
    }
  }

  // The call of an operation of the proof is close. So is each node that acts on its request, or
  // that writes to its client meanwhile, for example to refuse an attempt.
  void mark_requests() {
    std::set<std::size_t> proof;
    for (const std::size_t i : symptoms_) {
      proof.insert(moments_[i].answered.begin(), moments_[i].answered.end());
      proof.insert(moments_[i].ended.begin(), moments_[i].ended.end());
    }
    std::map<std::uint32_t, std::int64_t> waits_until;
    for (std::size_t i = 0; i < moments_.size(); ++i) {
      const Moment& moment = moments_[i];
      bool serves = moment.received && proof.contains(*moment.received);
      for (const std::size_t operation : moment.called) {
        waits_until[moment.node] = 0;
        if (!proof.contains(operation)) continue;
        raise(i, kAtCall);
        waits_until[moment.node] = run_.history.operations[operation].returned_at;
      }
      for (const std::uint32_t node : moment.written_to) {
        serves |= moment.answered.empty() && moment.time_ns < waits_until[node];
      }
      if (!serves) continue;
      raise(i, kAtRequest);
      suspects_[i].serves_proof = true;
    }
  }

  // Between a request and its answer, a node may ask others, and decide by what they reply.
  void mark_path_of_answer(std::size_t answer) {
    if (moments_[answer].answered.empty()) return;
    const auto& operation = run_.history.operations[moments_[answer].answered.front()];
    for (auto i = moments_[answer].cause; i && moments_[*i].is_server(); i = moments_[*i].cause) {
      if (moments_[*i].time_ns < operation.invoked_at) return;
      raise(i, kToCause);
      suspects_[*i].serves_proof |= moments_[*i].node == moments_[answer].node;
    }
  }

  // If no server gave the wrong result, a client made it of what it got earlier, as a cache or a
  // watch does. So the last data that each server sent unasked is close, at both ends.
  void mark_sources_of_client(std::size_t symptom) {
    if (!moments_[symptom].is_client) return;
    std::set<std::uint32_t> sources;
    for (auto i = moments_[symptom].previous; i; i = moments_[*i].previous) {
      const std::optional<std::size_t> cause = moments_[*i].cause;
      if (!cause || !moments_[*cause].is_server() || !moments_[*cause].answered.empty()) continue;
      if (std::ranges::count(moments_[*cause].written_to, moments_[*i].node) == 0) continue;
      if (!sources.insert(moments_[*cause].node).second) continue;
      for (const std::size_t end : {*i, *cause}) {
        raise(end, kToCause);
        suspects_[end].serves_proof = true;
      }
    }
  }

  void spread_closeness() {
    for (std::size_t i = moments_.size(); i-- > 0;) {
      const Moment& moment = moments_[i];
      const Suspect& suspect = suspects_[i];
      if (!suspect.precedes) continue;
      // The cause of something unusual is suspect too.
      double passed = suspect.closeness;
      for (const Behaviour& behaviour : suspect.behaviours) {
        passed = std::max(passed, behaviour.weight * kToCause);
      }
      if (!moment.called.empty() && !moment.ended.empty()) passed *= kToEarlierOperation;
      raise(moment.cause, passed * (moment.work == i ? kToCause : kThroughRoutine));
      const bool counts = decides(suspect) || suspect.closeness > kToPrevious;
      raise(moment.previous, suspect.closeness * (counts ? kToPrevious : kThroughRoutine));
    }
  }

  const RunFiles& run_;
  const std::vector<Moment>& moments_;
  const std::vector<std::size_t>& symptoms_;
  const std::vector<Contrast>& contrasts_;
  std::vector<Suspect> suspects_;
  std::set<std::string> named_;  // by the verdict
};

}  // namespace

std::vector<std::size_t> symptoms_of(const RunFiles& run, const std::vector<Moment>& moments) {
  std::vector<std::size_t> symptoms;
  if (const checker::Report* finding = proof_of(run)) {
    std::set<std::size_t> witness(finding->witness.begin(), finding->witness.end());
    for (std::size_t i = 0; i < moments.size(); ++i) {
      std::size_t found = 0;
      for (const std::size_t operation : moments[i].answered) found += witness.erase(operation);
      for (const std::size_t operation : moments[i].ended) found += witness.erase(operation);
      if (found > 0) symptoms.push_back(i);
    }
    return symptoms;
  }
  // Of the liveness failures, only a node's halt has an event, and that aborts the run.
  const bool has_event =
      run.verdict != SeedVerdict::kLiveness ||
      (!run.trace.records.empty() && run.trace.name_of(run.trace.records.back()) == "run.aborted");
  for (std::size_t i = 0; has_event && i < moments.size(); ++i) {
    if (moments[i].event == run.at_event && moments[i].node != 0) symptoms.push_back(i);
  }
  return symptoms;
}

std::vector<Suspect> weigh_moments(const RunFiles& run, const std::vector<Moment>& moments,
                                   const std::vector<std::size_t>& symptoms,
                                   const std::vector<Contrast>& contrasts) {
  return Weighing(run, moments, symptoms, contrasts).weigh();
}

}  // namespace plumbline::reports
