#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "nodes/fiber/sync.h"
#include "nodes/log/snapshot_store.h"
#include "nodes/raft/raft.h"
#include "nodes/replica/node_log.h"
#include "nodes/replica/options.h"
#include "nodes/replica/snapshot_inbox.h"
#include "nodes/replica/snapshot_outbox.h"

namespace plumbline::replica {

class Group;

// A snapshot that needs no file of its own, because the state machine's files hold it.
struct Checkpoint {
  SnapshotContent content;
  std::shared_ptr<machine::Machine> machine;  // outlives its capture
  std::shared_ptr<machine::Capture> state;
};

// The snapshots of one group: when one is taken, how it is written while commands are applied, and
// how it reaches other members.
class Snapshots {
 public:
  Snapshots(Group& group, World& world, NodeLog& log);

  Status open(Yield& yield);
  log::SnapshotStore& store() { return store_; }

  // Starts the fiber that takes them. A hosted group has none.
  void start();
  bool is_due() const;
  // The fiber checks whether one is due.
  void wake() { wanted_.set(); }
  // Takes one even if nothing was applied since the last.
  void renew();
  void note_applied(std::uint64_t bytes);
  // The machine needs the space that the log could free, so the log must not wait for it.
  void note_machine_lacks_space() { shortens_at_ = {}; }
  std::uint64_t take_applied_bytes() { return std::exchange(applied_bytes_, 0); }
  // A leader's snapshot has replaced the state, so one that is being taken is given up.
  void note_replaced();
  // The files of the machine are being set aside, so a snapshot may fail.
  void note_discarded() { is_discarded_ = true; }
  bool is_discarded() const { return is_discarded_; }
  // group.h describes these.
  void shorten_log();
  bool is_shortening() const;
  void leave_oldest_segment();
  bool save_machine();
  // A machine removes its files only if it ends after its successor has taken over. That has
  // happened by the next snapshot, so this keeps it until then.
  void keep_former(std::shared_ptr<machine::Machine> state) { former_ = std::move(state); }

  // Transfers. A scheduler may change the ports before it opens a box; until then the box is null.
  SnapshotOutbox::Ports outbox_ports();
  SnapshotInbox::Ports inbox_ports();
  void open_outbox(SnapshotOutbox::Ports ports);
  void open_inbox(SnapshotInbox::Ports ports);
  void close_inbox();
  // Begins the transfer that the core has asked for. REQUIRES: the outbox is open.
  void send(const raft::Message& message);
  SnapshotOutbox* outbox() const { return outbox_.get(); }
  SnapshotInbox* inbox() const { return inbox_.get(); }
  // Keeps a loaded state until the group continues from it, with state_of().
  void keep_incoming(log::SnapshotId id, std::shared_ptr<machine::Machine> state) {
    incoming_.emplace(id, std::move(state));
  }
  Result<std::shared_ptr<machine::Machine>> state_of(Yield& yield, log::SnapshotId id);

 private:
  // A snapshot that is being taken, with what was counted when it began.
  struct Taken {
    raft::SnapshotMeta meta;
    std::uint64_t digest = 0;
    std::uint64_t applied_bytes = 0;
    std::uint64_t segments = 0;
    std::uint64_t replacements = 0;
    std::shared_ptr<machine::Machine> machine;  // outlives its capture
    std::shared_ptr<machine::Capture> capture = {};
  };

  const raft::Raft& core() const;
  void snapshot_loop(Yield& yield);
  void drop_checkpoint();
  bool keeps_log_for_transfer() const;
  Status take_snapshot(Yield& yield);
  Result<bool> write_file(Yield& yield, Taken& taken);
  Status write_chunks(Yield& yield, const Taken& taken, log::SnapshotWriter& file);
  Result<bool> keep_checkpoint(Yield& yield, Taken& taken);
  Result<SnapshotSource> open_snapshot(Yield& yield, log::SnapshotId id);
  Status unpack(Yield& yield, const SnapshotContent& content, machine::Snapshot& from);

  Group& group_;
  World& world_;
  NodeLog& log_;
  const ReplicaOptions& options_;
  log::SnapshotStore store_;
  std::unique_ptr<SnapshotOutbox> outbox_;
  std::unique_ptr<SnapshotInbox> inbox_;
  std::shared_ptr<Checkpoint> checkpoint_;  // the newest
  std::uint64_t checkpoints_ = 0;           // taken since the start
  std::optional<std::pair<log::SnapshotId, std::shared_ptr<machine::Machine>>> incoming_;
  std::shared_ptr<machine::Machine> former_;
  // How often a leader's snapshot has replaced the machine.
  std::uint64_t replacements_ = 0;
  bool is_discarded_ = false;
  fiber::Event wanted_;
  // Payloads applied since the last snapshot, and segments of the log when that was begun.
  std::uint64_t applied_bytes_ = 0;
  std::uint64_t segments_ = 0;
  std::uint64_t last_bytes_ = UINT64_MAX;  // of that snapshot, if it is known
  // The newest one is missing or was found unreadable: another is taken at once.
  bool renew_ = false;
  // One is to free space, and is not written yet.
  bool for_space_ = false;
  LogIndex shortens_at_;  // the next snapshot for space is due when this entry is applied
  // One is to free the oldest segment of the log, and is not written yet.
  bool for_segment_ = false;
  // The node is about to end, and waits for one that includes this entry.
  LogIndex for_stop_;
};

}  // namespace plumbline::replica
