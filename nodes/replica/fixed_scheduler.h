#pragma once

#include <optional>

#include "nodes/replica/group.h"
#include "nodes/replica/scheduler.h"

namespace plumbline::replica {

// For a group that lives as long as its node. Applying, taking snapshots and sending them run in
// fibers of their own, so none of them holds up another or the core.
class FixedScheduler final : public Scheduler {
 public:
  FixedScheduler(Group& group, World& world, NodeLog& log)
      : group_(group), world_(world), log_(log) {}

  void start_applying();

  void send_message(const raft::Message& message) override;
  void write_record(const log::Record& record) override { log_.append(record); }
  void wake_applier() override { to_apply_.set(); }
  void end_update() override;
  bool is_over_limit() const override;
  std::optional<LogIndex> last_saved() const override { return group_.state().durable(); }
  void give_up_machine(const char* what, const Error& error,
                       const raft::Configuration& members) override;

 private:
  const raft::Raft& core() const { return *group_.core(); }
  void apply_loop(Yield& yield);
  bool continue_from_snapshot(Yield& yield);
  void tell_leader();

  Group& group_;
  World& world_;
  NodeLog& log_;
  fiber::Event to_apply_;
  ReplicaId told_leader_;  // that the operator knows
};

}  // namespace plumbline::replica
