#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "nodes/base/ledger_marks.h"
#include "nodes/base/time.h"

namespace plumbline::log {

// Decides about the disk space of one node, for all five stores. It is a pure core, and
// space_keeper.h is its shell.
//
// A node needs space in order to free space. So it holds a reserve, a file of the size mark(). When
// a write fails, or the reserve cannot grow with the state, the node releases that file, refuses
// writes that add data, and frees space. It is writable again when it holds the reserve again.
//
//                 a write fails              the file is gone
//     kWritable ----------------> kReleasing ----------------> kExhausted
//       |   ^                                                    |    ^
//       |   | the mark is free                a quarter of it is |    | less is free,
//       |   |                                               free v    | or a write fails
//       |   +---------------------------------------------------- kFull
//       |                 the reserve cannot grow to the mark       ^
//       +-----------------------------------------------------------+
//
// The diagram shows the usual steps. A measurement may skip kFull in either direction, a failure of
// the log skips kReleasing, and admit() enters kReleasing if a snapshot needs the reserve.
//
// Invariants
//  1. A writable node holds the mark of its last measurement. The mark covers what the node must
//     write before it can remove anything, and two segments.
//  2. A full node takes its reserve back only if all claims fit beside it. So the reserve never
//     takes the space from the work for which it was released.
//  3. A snapshot is admitted only if it fits beside all claims, and leaves space for its record.
class Space {
 public:
  enum class State : std::uint8_t {
    kWritable,
    kReleasing,  // A write has failed, and the reserve is still on the disk.
    kFull,       // The node accepts only commands that add no data.
    kExhausted,  // A delete that could not be logged or applied would hold up all later reads.
  };
  // What the shell has measured.
  struct Facts {
    Instant now;
    std::uint64_t free = 0;         // The reserve does not count as free.
    std::uint64_t state_bytes = 0;  // The node must write this much before it can remove files.
    std::uint64_t buffered = 0;     // These bytes of entries are not written yet.
    std::uint64_t segments = 0;     // The log has created this many since it was opened.
  };
  // The shell does this in the order of the fields.
  struct Update {
    // If not zero, it grows the reserve to this size, and calls note_taken() or note_failure().
    std::uint64_t take = 0;
    bool releases = false;  // It removes the reserve, which also lets the log begin one segment.
    bool frees = false;     // It has the store shorten its log and rewrite its files.
    // It lets the log begin one more segment, unless that could take the space of a snapshot.
    bool offers_segment = false;
  };
  using ClaimId = std::uint32_t;

  // A simulated run fails if a node at rest still has one.
  static constexpr const char* kNameInBooks = "claims of disk space";
  static constexpr Duration kMeasureEvery = milliseconds(100);
  // A leader repeats the offer of a snapshot more often than this.
  static constexpr Duration kFailureCountsFor = seconds(3);

  explicit Space(std::uint64_t segment_bytes) : segment_bytes_(segment_bytes) {}

  // Whether the shell should call measure(). `is_freeing`: the store still works on `frees`.
  bool is_due(Instant now, std::uint64_t segments, bool is_freeing) const;
  // The work that frees space needs at most the mark. With more than that beside the reserve, as
  // after an operator has made space, the node need not wait for that work to end.
  bool fits_reserve_beside_work(std::uint64_t free) const;
  Update measure(const Facts& facts);
  void note_taken();
  // A write has found no space.
  void note_failure();
  // The same for the log, which cannot go on without a new segment.
  Update note_log_failure(Instant now);
  void note_appended(std::uint64_t bytes);
  // A snapshot has replaced the state, which grew without a new segment. A measurement is due.
  void note_new_state() { segments_.reset(); }

  // Work that needs these bytes, and may use the reserve for them.
  ClaimId claim(std::uint64_t bytes);
  // Work that has failed for lack of space, and without which the node cannot follow its log.
  ClaimId wait();
  // A claim for a leader's snapshot. None: it does not fit, and the node is full while the leader
  // offers it again. If it needs the reserve, the state becomes kReleasing.
  std::optional<ClaimId> admit(const Facts& facts, std::uint64_t bytes);
  // The work has written these bytes of its claim.
  void use(ClaimId id, std::uint64_t bytes);
  void end(ClaimId id) { claims_.erase(id); }

  State state() const { return state_; }
  bool is_full() const { return state_ != State::kWritable; }
  std::uint64_t mark() const { return mark_; }
  std::uint64_t held() const { return held_; }
  // A full node may still store copies of data that other nodes have accepted.
  // Half of the mark stays free, so that it can still rewrite its files.
  bool has_space_for_copies() const { return !is_full() || room_for_copies_ > 0; }
  // False if the disk reports no size.
  bool knows_free_space() const { return knows_free_space_; }
  // What commands may write before the node is exhausted.
  std::uint64_t room_for_commands(std::uint64_t free) const;
  // The entries since the last measurement take all space beside the reserve.
  bool has_used_up_room() const { return room_ == 0; }
  // The log has begun a segment since the reserve was last taken.
  bool has_grown(std::uint64_t segments) const { return segments_ && segments > *segments_; }
  // The free space that a refused snapshot needs. Zero if there is none.
  std::uint64_t wanted_bytes(Instant now) const { return now < refused_until_ ? wanted_ : 0; }
  // The size of the largest snapshot that admit() would take.
  std::uint64_t room_for_snapshot(std::uint64_t free) const;
  // The same for a node that first removes its files, of this size. It must then still be able to
  // apply deletes.
  std::uint64_t room_without(std::uint64_t own_bytes, std::uint64_t free) const;

  // For the model checker, whose steps have no times: equal for values that behave alike.
  std::uint64_t hash(Instant now) const;

 private:
  struct Claim {
    std::uint64_t bytes = 0;
    bool waits = false;
    marks::Holding counted = marks::hold(kNameInBooks);
  };

  Update release(Instant now, State next);
  State state_with(std::uint64_t available);
  std::uint64_t claimed() const;
  void end_refusal();

  std::uint64_t segment_bytes_;
  State state_ = State::kWritable;
  std::uint64_t mark_ = 0;
  std::uint64_t held_ = 0;
  std::uint64_t taking_ = 0;               // The shell is growing the reserve to this size.
  std::optional<std::uint64_t> segments_;  // Facts::segments when it last did so.
  std::uint64_t room_ = UINT64_MAX;
  std::uint64_t room_for_copies_ = 0;
  bool knows_free_space_ = false;
  Instant measure_at_;
  std::map<ClaimId, Claim> claims_;
  ClaimId last_claim_ = 0;
  // The snapshot that was refused last.
  ClaimId refusal_ = 0;
  std::uint64_t wanted_ = 0;
  Instant refused_until_;
};

}  // namespace plumbline::log
