#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "scenarios/cluster/cluster.h"
#include "scenarios/nemesis/torment.h"

namespace plumbline::scenarios {

// Makes the faults of a drawn scenario on a cluster, simulated or real. Lives as long as the run:
// what it schedules on the cluster points back to it.
class Nemesis {
 public:
  // What became of the faults of one kind. One that an override took away is not counted.
  struct Tally {
    std::uint32_t drawn = 0;
    std::uint32_t struck = 0;      // had an effect: killed a node that was up, cut a link
    std::uint32_t impossible = 0;  // this world cannot make it
  };

  // REQUIRES: check_scenario() found nothing wrong with the scenario that the faults are of.
  Nemesis(Cluster& cluster, const std::vector<Fault>& faults);

  // Schedules everything, with now as the start of the run. Asks for each fault whether it is
  // enabled (the key "fault.enabled" with its id), so that whoever shrinks the run can take it
  // away.
  void arm();
  // Where arm() comes only when the nodes are ready: schedules the faults of their first start.
  void arm_first_start();
  // Replaces the faults that begin after now by those of `faults` that do. All are scheduled anew,
  // so the order of events does not show which of them were planned from the start.
  // REQUIRES: each id means the same fault as before, or is new and comes after the known ones.
  void replan(const std::vector<Fault>& faults);
  // One more fault, which is due at once. REQUIRES: its id is new.
  void add_now(Fault fault);
  // Undoes the faults as heal_all() does, and postpones the later ones until then.
  // Overlapping calls merge. REQUIRES: arm().
  void suspend_until(TrueTime time);
  // For how long that has held so far.
  Duration suspended() const;
  // The quiet time: everything is undone but what stays, every node that is down is started, and no
  // fault strikes any more.
  void heal_all();
  // Whether a change of members that a fault is to bring about has not come about. Operators go on
  // with it for a few seconds of the quiet time, except for what costs a node.
  bool waits_for_members() const;
  // The nodes of faults that stay: nothing is asked of them in the quiet time.
  std::set<NodeId> outside() const;

  // What faults wait for (Fault::await_recovery_ms).
  enum class Wait { kRecovery, kFailover, kEffect };
  std::optional<Wait> waits_for() const { return wait_; }
  // By how much the waits and suspensions so far have postponed the schedule.
  Duration postponed() const;
  bool has_waited_in_vain(Wait wait) const { return vain_waits_.contains(wait); }
  // Whether each fault has begun and, unless it stays, ended. A trigger may never fire.
  bool is_done() const;

  std::map<FaultKind, Tally> tallies() const;
  const Torment& torment() const { return torment_; }
  // For a node that was still ending when its fault was over.
  void start_if_free(NodeId node) { torment_.start_if_free(node); }

 private:
  struct Planned {
    Fault fault;
    bool armed = false;
    bool impossible = false;
    bool in_force = false;
    bool struck = false;
    bool has_begun = false;
    bool awaits_trigger = false;
  };

  void schedule(std::size_t index);
  void plan(std::size_t index);
  void come_due(std::size_t index);
  void await(Wait wait, std::size_t index);
  bool is_over(Wait wait, const Fault& fault);
  void end_wait();
  void await_moment(std::size_t index);
  void await_trigger(std::size_t index);
  void await_trigger_briefly(std::size_t index);
  void begin(std::size_t index);
  void aim(Fault& fault) const;
  void put_first(Fault& fault, NodeId node) const;
  bool finds_a_node_up(Fault& fault) const;
  void begin_later(std::size_t index);
  void end(std::size_t index);
  std::vector<NodeId> outside_nodes(const Fault& fault) const;
  bool struck(const Planned& planned) const;

  Cluster& cluster_;
  Torment torment_;
  std::vector<Planned> plan_;
  TrueTime start_;
  bool healed_ = false;
  std::optional<Wait> wait_;  // one at a time
  TrueTime wait_began_;
  Duration postponed_;  // by the waits that have ended, and by suspensions
  TrueTime resumes_;
  Duration suspended_;  // up to resumes_
  std::set<Wait> vain_waits_;
  std::set<FaultKind> unmet_kinds_;  // whose wait for an effect was in vain
};

}  // namespace plumbline::scenarios
