#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/raft/raft.h"
#include "nodes/replica/disk_room.h"
#include "nodes/replica/node_log.h"
#include "nodes/replica/options.h"
#include "nodes/replica/reply.h"

namespace plumbline::replica {

class Group;
class Headroom;

// An entry that the state machine has executed.
struct Applied {
  LogIndex index;
  raft::Entry entry;
  machine::Answer answer = {};  // of a command
  Revision revision = {};       // of the state after it, as is the digest
  std::uint64_t digest = 0;
};

// The requests of one group: what is refused, what waits, and how each ends. A command whose fate
// is open ends with "unknown", never as a failure. Only weigh() suspends.
class Requests {
 public:
  struct Read {
    std::optional<Bytes> request;  // none: it only waits until a read could begin
    Done done;
    UniqueFunction<void()> begun;
    bool wants_only_index = false;  // it does not wait for the state machine
    Cancellation cancellation = {};
  };

  Requests(Group& group, World& world, NodeLog& log);
  ~Requests();

  // These begin a request. group.h describes them.
  void propose(std::vector<Proposal> commands);
  void begin_read(Read read, bool from_here);
  void wait_until_applied(LogIndex index, Done done);
  void change_members(const raft::ChangeMembers& change, Done done);
  void transfer_leadership(ReplicaId to, Done done);

  // In propose(), a command waits while it is weighed (headroom.h), so later ones may pass it. A
  // caller that must control the order takes these two steps itself, without a suspension between
  // them. The first returns kDone, kNoSpace with advice, or kNotLeader.
  Reply weigh(Yield& yield, BytesView command);
  void propose_weighed(Proposal proposal);
  // See Headroom.
  std::optional<DiskRoom> report_room();
  void note_room(ReplicaId from, std::optional<DiskRoom> room);
  bool have_all_reported_room() const;
  std::uint64_t charged_bytes() const;
  // This disk takes at least the commands that add no data.
  bool takes_deletes() const { return !log_.is_full() || log_.has_space_for_deletes(); }

  // These end the requests that have waited for an event.
  void finish_read_index(const raft::ReadResult& result);
  void answer_proposal(const Applied& applied);
  void answer_reads_up_to(LogIndex applied);
  // REQUIRES: the entry is a configuration that is not joint.
  void answer_changes(LogIndex applied);
  void answer_transfers();
  void abandon_proposals();
  void end_all();

  // A leader whose disk refuses writes lets another member lead.
  void disk_stays_full();
  void leadership_changed();
  // Hands leadership over, if another member can lead. REQUIRES: it leads.
  void make_way();
  // It leads, and can commit only with a follower whose disk is full. New data would use up that
  // follower's reserve, and then the group could commit neither deletes nor changes of members.
  bool needs_full_follower() const;
  // group.h describes it.
  bool quorum_lacks_space() const;
  // The last entry that some member with a full disk has stored. None: no member that answers is
  // full, or this one does not lead.
  std::optional<LogIndex> reach_of_full_members() const;

  std::size_t waiting_commands() const { return proposals_.size() + to_weigh_.size(); }
  std::size_t waiting_reads() const { return reads_.size() + reads_at_index_.size(); }
  bool has_reads_in_machine() const { return reads_in_machine_ != 0; }

 private:
  struct Open {
    Term term;
    Done done;
  };
  struct Change {
    LogIndex index;
    Done done;
  };

  const raft::Raft& core() const;
  void admit(Proposal proposal, std::vector<Proposal>& admitted);
  void append(std::vector<Proposal> admitted);
  bool has_scale() const;
  void weigh_waiting(Yield& yield);
  bool disk_is_behind() const;
  bool disk_stays_behind();
  bool can_quorum_store_votes(bool with_own_vote) const;
  bool lacks_quorum_with_space(bool has_space) const;
  Reply no_space();
  Reply refused(raft::Refusal why) const;
  Reply not_leader() const;
  void answer_read(Read read);
  void abandon_changes();

  Group& group_;
  World& world_;
  NodeLog& log_;
  const ReplicaOptions& options_;
  const std::unique_ptr<Headroom> headroom_;
  std::list<std::pair<Term, Proposal>> to_weigh_;
  bool is_weighing_ = false;
  std::map<LogIndex, Open> proposals_;   // until their entry is applied
  std::map<std::uint64_t, Read> reads_;  // by cookie, until the core knows their read index
  std::multimap<LogIndex, Read> reads_at_index_;  // until the state machine has applied it
  std::multimap<LogIndex, Done> waits_;           // until the entry is applied
  std::vector<Change> changes_;                   // of members, until they are committed
  std::vector<Done> transfers_;                   // of leadership, until this replica leads no more
  std::uint64_t next_cookie_ = 1;
  std::uint32_t reads_in_machine_ = 0;  // that it has not answered yet
  Instant make_way_again_at_;
  // An entry that only other disks had when this one was last found behind, and since when.
  std::pair<LogIndex, Instant> lag_of_disk_;
  bool needs_space_ = false;  // as a leader it has refused a write, and still leads
};

}  // namespace plumbline::replica
