#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "nodes/partition/survivors.h"

namespace plumbline::partition {

// Rebuilds the replicas whose members have left the store, and reports them. The registry's leader
// begins an ordinary move for each. Nothing is stored for this: the placements and the members show
// what is missing.
class Healer {
 public:
  Healer(Context& context, Router& router, Survivors& survivors)
      : context_(context), router_(router), survivors_(survivors) {}

  void run(Yield& yield);

 private:
  void find_damaged();
  void report();
  void report_few_copies();
  void begin_rebuilds();
  std::optional<mkv::Job> plan(GroupId group, const placement::Members& members) const;
  void rebuild(Yield& yield, GroupId group);

  Context& context_;
  Router& router_;
  Survivors& survivors_;
  std::set<GroupId> damaged_;    // they have a lost replica
  std::set<GroupId> beginning_;  // a fiber is about to begin their move
  GroupId last_begun_;
  placement::Load load_;
  std::string reported_;
  Instant next_report_;
  Instant next_count_;
  std::string counted_;  // the partitions with too few copies
  std::string warned_of_;
};

}  // namespace plumbline::partition
