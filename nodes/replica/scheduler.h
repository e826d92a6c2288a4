#pragma once

#include <optional>

#include "nodes/base/result.h"
#include "nodes/log/record.h"
#include "nodes/raft/types.h"

namespace plumbline::replica {

// Decides when a group works, and connects it to what its node shares. A fixed group has fibers,
// a deadline and files of its own (FixedScheduler). Hosted groups take turns on the fibers and the
// storage engine of their node, and sleep while they are idle (HostedGroup). No function suspends.
class Scheduler {
 public:
  virtual ~Scheduler() = default;

  // Group::carry_out() calls these for each step of the core, in this order.
  virtual void begin_update(const raft::Update& /*update*/) {}
  virtual void send_message(const raft::Message& message) = 0;
  virtual void write_record(const log::Record& record) = 0;
  virtual void wake_applier() {}
  // Reports a change of leader, and arranges the next work of the group.
  virtual void end_update() = 0;

  // The log has no room for another command.
  virtual bool is_over_limit() const = 0;
  // See Group::saved().
  virtual std::optional<LogIndex> last_saved() const = 0;
  // Halts or restarts the node, because the state machine has failed.
  virtual void give_up_machine(const char* what, const Error& error,
                               const raft::Configuration& members) = 0;
};

}  // namespace plumbline::replica
