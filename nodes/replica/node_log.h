#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/unique_function.h"
#include "nodes/fiber/sync.h"
#include "nodes/log/log.h"
#include "nodes/log/space_keeper.h"
#include "nodes/world/notice.h"
#include "nodes/world/world.h"

namespace plumbline::replica {

// The log of a node, shared by its groups. One fiber syncs it, so that one sync makes durable what
// all groups have appended meanwhile.
//
// It also keeps the node's reserve, as nodes/log/space.h decides. On a full disk, the groups write
// snapshots, and the segments that these replace are removed.
class NodeLog {
 public:
  // What the groups do for the log.
  struct Ports {
    // A flush begins; it makes durable what was appended before.
    UniqueFunction<void()> flush_begins;
    UniqueFunction<void()> flushed;
    // How much of the disk snapshots of all groups would take now.
    UniqueFunction<std::uint64_t()> snapshot_bytes;
    // To drop all entries that snapshots can stand for, and to take the snapshots that are missing.
    UniqueFunction<void()> shorten;
    // Snapshots for shorten() are still being written.
    UniqueFunction<bool()> is_shortening;
    // The log cannot be made shorter, and the disk is still full. Called again and again.
    UniqueFunction<void()> stays_full;
  };

  NodeLog(World& world, const log::Options& options, TakeNotice notice, Ports ports);

  // While the disk is full these wait for space, because the node cannot begin without them. Each
  // attempt to open the log asks for a new receiver of its records. The second makes durable what
  // the groups have appended since.
  Result<log::Opened> open(Yield& yield, const std::string& directory,
                           const std::function<log::Replay()>& replay);
  Status write_recovered(Yield& yield);
  // The disk is full before the node has begun: tells that, and waits a moment.
  void wait_to_begin(Yield& yield);
  // Spawns the fiber that syncs. REQUIRES: open.
  void start();

  // Buffers a record until sync() has been called and a flush is done.
  void append(const log::Record& record);
  void sync() { to_sync_.set(); }
  // The log should stay below this size. Zero: there is no limit.
  void set_bytes_max(std::uint64_t bytes) { bytes_max_ = bytes; }
  void carry(log::Log::Carried entries) { log_->carry(std::move(entries)); }
  // A write has found no space: gives up the reserve for it.
  void want_space();
  // A leader's snapshot has replaced a state: the reserve must fit the new one.
  void note_new_state();
  // The same for each failure of work without which the node cannot follow its log. The caller
  // keeps `waiting` until that work is done.
  void wait_for_space(log::SpaceClaim& waiting);
  // The same for other work. The node takes no reserve that it may need, while the result lives.
  log::SpaceClaim borrow_reserve();
  // The space for a leader's snapshot. None: it does not fit.
  std::optional<log::SpaceClaim> admit(Yield& yield, std::uint64_t bytes);

  const log::Space& space() const { return keeper_.space(); }
  // Writes that add data are refused.
  bool is_full() const { return space().is_full(); }
  // The same for another node, by its last message.
  bool is_peer_full(NodeId peer) const { return full_peers_.contains(peer); }
  bool has_full_peer() const { return !full_peers_.empty(); }
  void note_peer(NodeId peer, bool is_full);
  // The same for waits_for_space().
  bool does_peer_wait(NodeId peer) const { return waiting_peers_.contains(peer); }
  void note_peers_log(NodeId peer, bool waits);
  // It is full, but has enough space for commands that add no data.
  bool has_space_for_deletes() const {
    return space().state() == log::Space::State::kFull && !waits_for_space();
  }
  // What was appended waits for space.
  bool waits_for_space() const { return log_->is_full(); }
  // The buffered bytes. While a flush waits for space, also those that it has written since.
  std::uint64_t backlog_bytes() const { return std::max(backlog_bytes_, bytes_buffered()); }
  // Further entries must wait until the buffered ones are written.
  bool backlog_exceeds_space() const;
  // A log on the disk; otherwise one in memory, for tests.
  bool is_on_disk() const { return !options_.in_memory; }
  std::uint64_t bytes() const { return log_ ? log_->counters().bytes_on_disk : 0; }
  // Never goes back, unless the disk does.
  std::uint64_t records_synced() const { return log_->next().previous().value; }
  std::uint64_t bytes_buffered() const { return log_->bytes_buffered(); }
  std::uint64_t segments() const { return log_->segments(); }
  std::vector<GroupId> groups_in_oldest_segment() const { return log_->groups_in_oldest_segment(); }
  std::uint64_t segments_created() const { return log_->counters().segments_created; }

 private:
  void run(Yield& yield);
  Status flush(Yield& yield);
  Status write_buffered(Yield& yield);
  Status make_room_for_flush(Yield& yield);
  log::SpaceKeeper::Ports keeper_ports();
  void tell_space();

  World& world_;
  log::Options options_;
  TakeNotice notice_;
  Ports ports_;
  std::string directory_;
  std::unique_ptr<log::Log> log_;
  fiber::Event to_sync_;
  bool appended_ = false;     // since the log was opened
  bool base_written_ = true;  // since the last flush
  bool doubt_appended_ = false;
  log::SpaceKeeper keeper_;
  bool told_full_ = false;
  std::set<NodeId> full_peers_;
  std::set<NodeId> waiting_peers_;
  std::uint64_t backlog_bytes_ = 0;
  std::uint64_t bytes_max_ = 0;
  bool is_disk_slow_ = false;  // by the last flush
};

}  // namespace plumbline::replica
