#pragma once

#include <cstdint>
#include <map>

#include "nodes/etcd/maintenance/maintenance_options.h"
#include "nodes/replica/group.h"
#include "scenarios/client/recorder.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

// Follows the compactions that a leader commits by itself, with the option `auto_compaction`. They
// must keep the history that the option promises, and remove the rest. Each is added to the
// history of the run, so that the checker accepts the refusals that it causes.
class Retention {
 public:
  Retention(const Scenario& scenario, Recorder& recorder);

  // Call it after each event of a member.
  void observe(const replica::Group& member, TrueTime now);
  // Whether a compaction has been due for some seconds.
  bool is_overdue(TrueTime now) const;

 private:
  bool is_on() const { return kept_.history_age > Duration() || kept_.history_revisions > 0; }
  std::int64_t revision_at(TrueTime time) const;
  void judge(std::int64_t compaction, TrueTime now);

  Recorder& recorder_;
  etcd::MaintenanceOptions kept_;
  Duration age_min_;                            // on the true clock, if that of the leader is fast
  std::map<TrueTime, std::int64_t> revisions_;  // by the time at which a member first had them
  LogIndex seen_;
  std::int64_t compacted_ = 1;
};

}  // namespace plumbline::scenarios
