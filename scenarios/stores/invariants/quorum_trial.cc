#include "scenarios/stores/invariants/quorum_trial.h"

#include <algorithm>
#include <deque>
#include <string>
#include <utility>

#include "nodes/raft/describe.h"
#include "nodes/raft/invariant_names.h"
#include "nodes/raft/membership.h"
#include "scenarios/stores/invariants/majority.h"

namespace plumbline::scenarios {
namespace {

constexpr int kTrialTimeouts = 50;
// Ends a trial in which replicas exchange messages for ever, while no time passes.
constexpr std::uint64_t kTrialStepsMax = 1'000'000;

// A core has no clock. This is about the time at which it set its timer last.
Instant time_of(const raft::Raft& core) {
  if (const raft::Leader* const leader = core.leading()) return leader->heartbeat_at;
  return core.volatile_state().election_at + core.options().election_timeout * -1;
}

class QuorumTrial {
 public:
  explicit QuorumTrial(std::vector<raft::Raft> cores) : cores_(std::move(cores)) {
    for (const raft::Raft& core : cores_) began_.push_back(time_of(core));
  }

  std::optional<raft::Violation> run() {
    for (std::size_t i = 0; i < cores_.size(); ++i) end_pending_work(i);
    deliver_all();
    const raft::Options& options = cores_.front().options();
    const Duration limit = options.grace() * 2 + options.election_timeout * kTrialTimeouts;
    while (is_quorum() && !commits_a_command()) {
      const std::size_t next = next_due();
      passed_ = std::max(passed_, due_after(next));
      if (passed_ > limit || steps_ > kTrialStepsMax) {
        return violation(raft::invariant::kQuorumCommits,
                         "would not commit a command outside a joint phase within " +
                             std::to_string(kTrialTimeouts) + " election timeouts");
      }
      if (loses_election_after_pre_vote(next)) {
        return violation(raft::invariant::kPreVotePredicts,
                         "would grant " + raft::describe(cores_[next].self()) +
                             " their pre-votes, and then refuse their votes");
      }
    }
    return std::nullopt;
  }

 private:
  void step(std::size_t i, const raft::Event& event) {
    ++steps_;
    raft::Update update = cores_[i].step(began_[i] + passed_, event, silent_);
    for (raft::Outgoing& outgoing : update.messages) sent_.push_back(std::move(outgoing.message));
    if (update.persist) step(i, raft::Synced{update.persist->ticket});
  }

  void deliver_all() {
    for (; !sent_.empty() && steps_ <= kTrialStepsMax; sent_.pop_front()) {
      const ReplicaId to = sent_.front().to;
      const auto receiver = std::find_if(cores_.begin(), cores_.end(),
                                         [to](const auto& core) { return core.self() == to; });
      if (receiver == cores_.end()) continue;
      step(static_cast<std::size_t>(receiver - cores_.begin()),
           raft::Receive{std::move(sent_.front())});
    }
  }

  // Writes in progress succeed. Messages and snapshots on their way are lost. The silence of the
  // other nodes ends a sleep.
  void end_pending_work(std::size_t i) {
    if (cores_[i].is_asleep()) step(i, raft::Wake{});
    for (const raft::Raft& other : cores_) step(i, raft::SnapshotFailed{other.self()});
    step(i, raft::Synced{cores_[i].volatile_state().durability.issued()});
  }

  // A change of members that ends during the trial may need a replica that takes no part.
  bool is_quorum() const {
    const auto end_of = [](const raft::Raft& core) {
      return std::pair(core.term_at(core.last_index()), core.last_index());
    };
    const raft::Raft* recent = &cores_.front();
    raft::Voters all;
    for (const raft::Raft& core : cores_) {
      all.push_back(core.self());
      if (end_of(core) > end_of(*recent)) recent = &core;
    }
    const raft::Configuration& configuration = recent->configuration();
    return raft::is_voter(configuration, recent->self()) && may_decide(configuration, all);
  }

  // Proposes one command to each new leader.
  bool commits_a_command() {
    for (std::size_t i = 0; i < cores_.size(); ++i) {
      const raft::Raft& core = cores_[i];
      if (core.leading() == nullptr) continue;
      if (core.term() > proposed_in_) propose(i);
      const bool committed = core.term() == proposed_in_ && core.commit() >= proposed_;
      if (committed && !core.configuration().joint()) return true;
    }
    return false;
  }

  void propose(std::size_t i) {
    const LogIndex index = cores_[i].last_index().next();
    raft::Propose proposal;
    proposal.entries.push_back({Term(), raft::EntryKind::kCommand, Blob()});
    step(i, proposal);
    if (cores_[i].last_index() < index) return;
    proposed_ = index;
    proposed_in_ = cores_[i].term();
    deliver_all();
  }

  Duration due_after(std::size_t i) const {
    const Instant deadline = cores_[i].next_deadline();
    return deadline == Instant::never() ? Duration{INT64_MAX} : deadline - began_[i];
  }

  std::size_t next_due() const {
    std::size_t next = 0;
    for (std::size_t i = 1; i < cores_.size(); ++i) {
      if (due_after(i) < due_after(next)) next = i;
    }
    return next;
  }

  // Lets the core's deadline pass. No other deadline passes before all messages have arrived, so
  // votes cannot be split.
  bool loses_election_after_pre_vote(std::size_t i) {
    const raft::Raft& core = cores_[i];
    step(i, raft::DeadlineReached{});
    const bool asks = core.role() == raft::Role::kPreCandidate;
    deliver_all();
    return asks && core.role() == raft::Role::kCandidate;
  }

  raft::Violation violation(const char* invariant, const std::string& what) const {
    std::string names;
    std::string states;
    for (const raft::Raft& core : cores_) {
      names += (names.empty() ? "" : ", ") + raft::describe(core.self());
      states += "; " + raft::describe(core);
    }
    return {invariant,
            "if all other replicas failed now, " + names + ", a quorum, " + what + states};
  }

  std::vector<raft::Raft> cores_;
  std::vector<Instant> began_;  // by the clock of each core
  Duration passed_;
  std::uint64_t steps_ = 0;
  std::deque<raft::Message> sent_;
  trace::NullSink silent_;
  LogIndex proposed_;
  Term proposed_in_;
};

}  // namespace

std::optional<raft::Violation> try_quorum(std::vector<raft::Raft> cores) {
  return QuorumTrial(std::move(cores)).run();
}

}  // namespace plumbline::scenarios
