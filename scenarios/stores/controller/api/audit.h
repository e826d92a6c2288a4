#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "network/http1/client.h"
#include "nodes/controller/guard.h"
#include "nodes/controller/options.h"
#include "nodes/raft/types.h"
#include "nodes/replica/replica.h"
#include "scenarios/stores/controller/api/model.h"
#include "scenarios/workload/workload.h"
#include "sim/world.h"

namespace plumbline::scenarios::api {

inline constexpr const char* kWorkload = "api";

// The properties that the audit and its clients check.
inline constexpr const char* kAnswers = "model-answer";
inline constexpr const char* kRights = "model-rights";
inline constexpr const char* kStreams = "model-stream";
inline constexpr const char* kCaches = "model-cache";
inline constexpr const char* kMembers = "model-state";
inline constexpr const char* kClock = "model-clock";

// A caller, and what it wants to do.
struct Claim {
  std::string secret;
  controller::Needs needs = controller::Needs::kAdmin;
  std::string space = {};  // empty: all
};

// Follows the committed log of a simulated controller with a Model. An answer is correct if the
// model gives it at an entry from the last one committed before the request to the present one.
class Audit {
 public:
  struct Entry {
    TrueTime committed;
    Term term = {};
    // Of a command.
    std::uint64_t fingerprint = 0;
    machine::Attempt attempt = {};
    std::uint64_t nonce = 0;
    Answer answer = {};
    bool clock_runs = false;  // the leader's clock has advanced in this term
  };
  struct Backup {
    Index from = 0;
    Index to = 0;
    Bytes file;
  };
  struct Sent {
    std::string secret;
    namespaces::Command command;
  };

  // Gives itself to the clients of `recorder`, and reports violations there.
  Audit(sim::Simulation& simulation, const Scenario& scenario, Recorder& recorder,
        controller::Options options, Model model = {});
  Audit(const Audit&) = delete;
  Audit& operator=(const Audit&) = delete;

  // After each event of a member that has recovered its log.
  void observe(NodeId node, const replica::Replica& running);

  const Model& model() const { return model_; }
  const Entry& entry(Index index) const { return entries_.at(index); }
  const controller::Options& options() const { return options_; }
  const sim::Simulation& simulation() const { return simulation_; }
  Index committed_at(TrueTime time) const;
  // The leader's clock was at least this at `time`, so no later read may show an earlier deadline.
  Duration expired_at(TrueTime time) const;
  bool has_disk_faults() const;

  // Command::caller for a secret.
  Bytes caller_of(const std::string& secret) const;
  // 401, 403, or 0 if the claim is allowed.
  int refusal_at(Index index, const Claim& claim) const;
  // Whether the claim was allowed since `from`, by rights that are as new as this revision.
  bool was_allowed(Index from, const Claim& claim, Revision shown = {}) const;
  // Checks a status 401 or 403, and ignores any other.
  void check_refusal(Index from, const Claim& claim, const http1::Request& request, int status);

  // A write may take effect once for each permit. Its client withdraws the permit after a refusal.
  void permit(const namespaces::Command& command);
  void withdraw(const namespaces::Command& command);

  // Clients keep these here, so that they outlast a restart of the client and a restore.
  std::vector<Sent> sessions;  // the last write of each
  std::vector<Sent> session_writes;
  std::optional<Backup> backup;

 private:
  struct Leadership {
    TrueTime ready;  // since when the leader has served requests
    std::optional<Duration> first_clock = {};
  };

  // Of a leader: when it last had applied an entry, or had none to apply.
  struct Advance {
    TrueTime at;
    Index applied = 0;
  };

  void note_stall(NodeId node, Index applied, bool waits);
  void note_space(const replica::Group& leader);
  void commit(const raft::Entry& logged);
  void check_clock(const namespaces::Command& command, Entry& entry);
  void check_summary(NodeId node, Index applied, const namespaces::Summary& summary);
  Duration drift_over(Duration time) const;
  bool may_lack_space(TrueTime since) const;

  sim::Simulation& simulation_;
  const Scenario& scenario_;
  Recorder& recorder_;
  const controller::Options options_;
  Model model_;
  std::deque<Entry> entries_;
  std::map<Term, Leadership> terms_;
  std::map<NodeId, Index> checked_;
  std::map<NodeId, Advance> advances_;
  std::optional<TrueTime> stalled_at_;     // when a leader's log was last seen to stand still
  std::map<std::uint64_t, int> permits_;   // by fingerprint
  std::map<NodeId, TrueTime> full_until_;  // as far as a leader can know
  std::optional<TrueTime> short_at_;       // when a leader last had no majority with space
  std::optional<TrueTime> held_back_at_;   // the same, or it refused or slowed writes for space
  std::map<Term, Index> may_drop_until_;   // ticks up to this entry may drop history for space
  Revision last_delete_;
};

// Null unless the run is simulated and has the workload.
Audit* audit_of(const ClientContext& context);
// Of all that a client decides in a command, except for the session.
std::uint64_t fingerprint_of(const namespaces::Command& command);
// "GET /path?query body", shortened.
std::string describe(const http1::Request& request);
std::string shorten(const std::string& text);

}  // namespace plumbline::scenarios::api
