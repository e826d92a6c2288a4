#include "nodes/replica/repairs.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/fiber/sync.h"
#include "nodes/replica/backlog.h"
#include "nodes/replica/group.h"
#include "nodes/replica/repair_pace.h"

namespace plumbline::replica {
namespace {

constexpr trace::Kind kReplays{"replica.backlog_replayed",
                               "sends r{a} the entries after {b} from its backlog"};
constexpr trace::Kind kDropsBacklog{"replica.backlog_dropped",
                                    "no longer keeps the entries after {b} for r{a}"};
const trace::Probe kReplayed{"replica.backlog_replayed", trace::Probe::Need::kOptional};
const trace::Probe kBacklogDropped{"replica.backlog_dropped", trace::Probe::Need::kOptional};
const trace::Probe kSlowed{"replica.writers_slowed", trace::Probe::Need::kOptional};

constexpr Duration kObserveEvery = milliseconds(100);
// A follower that restarts goes on where it was.
constexpr Duration kSilenceMax = seconds(60);
// A node is exhausted for a moment whenever it releases or lends its reserve.
constexpr Duration kExhaustedMax = seconds(5);
// A backlog may exceed the state by this many snapshot intervals or limits of the log.
constexpr std::uint64_t kLogsInBacklog = 4;
constexpr std::uint64_t kSegmentsInFile = 4;
constexpr std::uint64_t kCloseInKept = 4;
// Bytes in a second. Above this, compression would cost more time than it saves.
constexpr std::uint64_t kCompressesBelow = 64 << 20;

}  // namespace

class Repairs::Repair {
 public:
  Repair(Repairs& owner, ReplicaId follower, LogIndex snapshot, const std::string& name)
      : owner_(&owner),
        world_(owner.world_),
        follower_(follower),
        term_(owner.group_.leading_term()),
        backlog_(world_.disk, name, kSegmentsInFile * owner.group_.options().log.segment_bytes),
        held_(snapshot),
        counted_(snapshot),
        heard_at_(world_.clock.now()),
        has_space_at_(heard_at_),
        began_with_space_(!owner.log_.is_full()) {}

  ReplicaId follower() const { return follower_; }
  // The follower has the entries up to here, or has them in its snapshot.
  LogIndex held() const { return held_; }

  void run(Yield& yield) {
    while (advance(yield)) {
      changed_.wait_until(yield, world_.tasks, observe_at_);
      changed_.clear();
    }
    backlog_.clear(yield);
  }
  // From now on it does not refer to the group.
  void detach() {
    owner_ = nullptr;
    changed_.set();
  }

  // The transfer has a later state than the core has asked for.
  void note_state(LogIndex index) { held_ = std::max(held_, index); }
  void note_arrival() { has_arrived_ = true; }
  // The follower acknowledges the snapshot only after a further sync.
  bool has_arrived() const {
    return progress() != nullptr && (has_arrived_ || progress()->match >= held_);
  }
  bool is_moving() const { return pace_ && pace_->is_moving(); }

  void begin_replay() {
    if (replay_) return;
    held_ = std::max(held_, progress()->match);
    replay_.emplace(Replay{
        .sent = held_, .moved_at = world_.clock.now(), .went_back_in = progress()->round - 1});
    world_.trace.reached(kReplayed);
    world_.trace.emit(kReplays, follower_.value, held_.value);
    changed_.set();
  }

  void note_reply(const raft::Message& reply, LogIndex applied) {
    const raft::Progress* const peer = progress();
    if (peer == nullptr || reply.term != term_) return;
    heard_at_ = world_.clock.now();
    const bool has_moved = peer->match > held_;
    held_ = std::max(held_, peer->match);
    if (!replay_) return;
    if (has_moved) {
      replay_->moved_at = heard_at_;
      replay_->probes = false;
    }
    // After the loss of an append, those that were sent before this answer are refused too.
    const bool refuses = reply.reject && reply.round > replay_->went_back_in;
    // The follower has lost its snapshot in a crash, or entries on a damaged disk.
    is_in_vain_ = is_in_vain_ || (refuses && reply.index == held_ && peer->match < held_);
    // Once the probe has arrived, further appends may be lost within the same round.
    const bool refuses_again = reply.reject && !replay_->probes && reply.index <= replay_->sent;
    if ((refuses || refuses_again) && reply.index > held_) {
      *replay_ = {
          .sent = held_, .moved_at = heard_at_, .went_back_in = peer->round, .probes = true};
    }
    // The follower keeps in memory what it has not applied.
    const LogIndex done = applied ? std::min(held_, applied) : held_;
    while (!replay_->flights.empty() && replay_->flights.front().last <= done) {
      replay_->flying_bytes -= replay_->flights.front().bytes;
      replay_->flights.pop_front();
    }
    changed_.set();
  }

  // Before each cut of the log.
  void count_new_entries() {
    if (progress() == nullptr) return;
    for (; counted_ < core().last_index(); counted_ = counted_.next())
      written_ += weight_of(core().entry(counted_.next()));
  }

  void keep(raft::Message append) {
    if (progress() == nullptr) return;
    backlog_.add(std::move(append));
    changed_.set();
  }

  void note_ack(const SnapshotAck& ack) { decompresses_ = ack.decompresses; }
  bool wants_compression() const {
    return decompresses_ && is_moving() && pace_->delivery_rate() < kCompressesBelow;
  }

  // The backlog, and the files that the transfer keeps, are the likely cause.
  bool has_filled_disk() const {
    return began_with_space_ && is_moving() && owner_->log_.is_full();
  }
  // A store that was full before refuses writes with that reason.
  bool slows_writers() const {
    return owner_->log_.is_full() ? has_filled_disk() : pace_ && pace_->slows_writers();
  }
  bool admit(std::uint64_t bytes) {
    return !slows_writers() || (pace_->admit(bytes) && !has_filled_disk());
  }

 private:
  // The entries of the backlog are on their way.
  struct Replay {
    LogIndex sent;
    Instant moved_at;  // The follower has acknowledged more then, or was asked where it is.
    std::uint64_t went_back_in = 0;  // a round of the core
    bool probes = false;             // One append at a time, until one has arrived.
    Term sent_term = {};
    std::deque<raft::Progress::Flight> flights = {};
    std::uint64_t flying_bytes = 0;
  };

  Group& group() const { return owner_->group_; }
  const raft::Raft& core() const { return *group().core(); }
  // Null: the repair is over.
  const raft::Progress* progress() const {
    if (owner_ == nullptr || group().has_stopped() || group().leading_term() != term_ ||
        core().leading() == nullptr) {
      return nullptr;
    }
    const auto& peers = core().leading()->peers;
    const auto peer = std::ranges::find(peers, follower_, &raft::Progress::id);
    return peer == peers.end() || peer->departing ? nullptr : &*peer;
  }

  // False: the repair is over.
  bool advance(Yield& yield) {
    backlog_.drop_through(yield, held_);
    Status done = backlog_.write(yield);
    if (done) done = send(yield);
    const bool is_due = world_.clock.now() >= observe_at_;
    const std::uint64_t free = is_due ? world_.disk.free_bytes(yield) : 0;
    if (progress() == nullptr || is_in_vain_) return finish();
    if (!done) return abandon("cannot keep them on its disk: " + done.error().message());
    return !is_due || observe(free);
  }

  bool observe(std::uint64_t free) {
    const Instant now = world_.clock.now();
    observe_at_ = now + kObserveEvery;
    const NodeLog& log = owner_->log_;
    const RepairPace::Facts facts = measure(log.is_full() ? 0 : free);
    if (has_caught_up(facts.lag) || now - heard_at_ > kSilenceMax) return finish();
    committed_before_ = core().commit();
    if (!log.is_full() || log.has_space_for_deletes()) has_space_at_ = now;
    if (now - has_space_at_ > kExhaustedMax && backlog_.bytes_after(held_) != 0)
      return abandon("its disk is full");
    if (!pace_) pace_.emplace(facts);
    const RepairPace::Verdict verdict = pace_->observe(facts);
    if (verdict != RepairPace::Verdict::kKeep) {
      return abandon(std::string("clients write faster than that node receives, and ") +
                     (verdict == RepairPace::Verdict::kNoSpace
                          ? "its own disk is short of space"
                          : "these entries exceed the size of a snapshot"));
    }
    if (pace_->slows_writers() && began_with_space_ && !std::exchange(has_slowed_, true)) {
      world_.trace.reached(kSlowed);
      group().notice("slows writes until " + name() +
                     " has caught up: its own disk is short of space for the log");
    }
    return true;
  }

  // With so little lag, the entries that the core keeps are enough.
  bool has_caught_up(std::uint64_t lag) const {
    const LogIndex match = progress()->match;
    const raft::Options& kept = options().raft;
    const bool is_close = lag <= kept.catch_up_bytes_max / kCloseInKept &&
                          match.plus(kept.catch_up_entries / kCloseInKept) >= core().last_index();
    return match >= std::max(held_, core().base().index) &&
           (is_close || match >= committed_before_);
  }

  RepairPace::Facts measure(std::uint64_t free) {
    count_new_entries();
    std::uint64_t lag = backlog_.bytes_after(held_);
    for (LogIndex i = std::max(held_, core().base().index); i < core().last_index(); i = i.next())
      lag += weight_of(core().entry(i.next()));
    const SnapshotOutbox::State snapshot = group().snapshots().outbox()->state_of(follower_);
    snapshot_bytes_ = std::max(snapshot_bytes_, snapshot.total);
    const std::uint64_t log_bytes = std::max(
        options().log_bytes_max != 0 ? options().log_bytes_max : options().snapshot_log_bytes,
        options().log.segment_bytes);
    return {.now = world_.clock.now(),
            .snapshot_left = snapshot.total - snapshot.sent,
            .lag = lag,
            .written = written_,
            .free = free,
            .lag_max = snapshot_bytes_ + kLogsInBacklog * log_bytes};
  }

  Status send(Yield& yield) {
    while (replay_ && progress() != nullptr) {
      if (progress()->match >= core().base().index) {
        hand_back();
        break;
      }
      if (replay_->sent < held_) replay_->sent = held_;
      if (!may_send()) {
        ask_if_silent();
        break;
      }
      const LogIndex after = replay_->sent;
      marks::may_stall(yield, "backlog.before_read");
      Result<raft::Message> append = backlog_.read(yield, after);
      if (!append) return append.error();
      if (!replay_ || progress() == nullptr || replay_->sent != after) continue;
      std::uint64_t bytes = 0;
      for (const raft::Entry& entry : append->entries) bytes += weight_of(entry);
      replay_->sent = after.plus(append->entries.size());
      replay_->sent_term = append->entries.back().term;
      replay_->flights.push_back({replay_->sent, bytes});
      replay_->flying_bytes += bytes;
      transmit(std::move(*append));
    }
    return {};
  }

  bool may_send() const {
    if (replay_->sent >= core().base().index) return false;
    // A follower that cannot apply may still be needed to store entries.
    if (replay_->sent == held_ && (replay_->probes || is_silent())) return true;
    // What the follower has applied is known only from its next answer, which may be to a
    // heartbeat.
    const auto& flights = replay_->flights;
    const auto unanswered =
        flights.end() - std::ranges::upper_bound(flights, held_, {}, &raft::Progress::Flight::last);
    return !replay_->probes && replay_->flying_bytes < options().raft.inflight_bytes_max &&
           std::cmp_less(unanswered, options().raft.inflight_appends_max);
  }

  bool is_silent() const {
    return world_.clock.now() - replay_->moved_at >= options().snapshot_send.retry;
  }

  // An empty append follows those that are under way. Its refusal shows that one of them is lost.
  void ask_if_silent() {
    const bool is_in_log = replay_->sent >= core().base().index;
    if (!is_silent() || (replay_->sent == held_ && !is_in_log)) return;
    replay_->moved_at = world_.clock.now();
    raft::Message probe;
    probe.index = replay_->sent;
    probe.log_term = is_in_log ? core().term_at(probe.index) : replay_->sent_term;
    transmit(std::move(probe));
  }

  // The core takes the answer for one to its last message, which has left before this one.
  void transmit(raft::Message append) {
    append.from = core().self();
    append.to = follower_;
    append.term = term_;
    append.commit = core().commit();
    append.round = progress()->round;
    group().transmit(append);
  }

  // The core goes on with the follower.
  void hand_back() {
    replay_.reset();
    group().drive(raft::SnapshotFailed{follower_});
  }

  bool finish() {
    if (owner_ == nullptr) return false;
    Group& own = group();
    const bool hands_back = replay_ && progress() != nullptr;
    owner_->end(follower_);
    if (hands_back) own.drive(raft::SnapshotFailed{follower_});
    return false;
  }

  bool abandon(const std::string& why) {
    world_.trace.reached(kBacklogDropped);
    world_.trace.emit(kDropsBacklog, follower_.value, held_.value);
    group().notice("no longer keeps the entries that " + name() +
                   " needs after its snapshot, so its repair begins again: " + why);
    return finish();
  }

  const ReplicaOptions& options() const { return group().options(); }
  std::string name() const {
    return "node " + std::to_string(group().node_of(follower_).value_or(NodeId()).value);
  }

  Repairs* owner_;
  World& world_;
  const ReplicaId follower_;
  const Term term_;
  Backlog backlog_;
  LogIndex held_;
  LogIndex counted_;  // the last entry in written_
  std::uint64_t written_ = 0;
  std::uint64_t snapshot_bytes_ = 0;
  LogIndex committed_before_{UINT64_MAX};  // at the last observation
  Instant heard_at_;
  Instant has_space_at_;  // for deletes, at least
  const bool began_with_space_;
  Instant observe_at_;
  bool decompresses_ = false;
  bool has_arrived_ = false;
  bool is_in_vain_ = false;
  std::optional<RepairPace> pace_;
  std::optional<Replay> replay_;
  bool has_slowed_ = false;
  fiber::Event changed_;
};

Repairs::~Repairs() {
  for (const std::shared_ptr<Repair>& repair : running_) repair->detach();
}

Repairs::Repair* Repairs::find(ReplicaId follower) const {
  const auto found = std::ranges::find(running_, follower, &Repair::follower);
  return found == running_.end() ? nullptr : found->get();
}

void Repairs::end(ReplicaId follower) {
  if (Repair* const repair = find(follower)) repair->detach();
  std::erase_if(running_, [follower](const auto& one) { return one->follower() == follower; });
}

void Repairs::begin(ReplicaId follower, LogIndex snapshot) {
  end(follower);
  PLUMB_ASSERT(snapshot >= group_.core()->base().index);
  const std::string name = std::to_string(group_.options().group.value) + "-" +
                           std::to_string(group_.options().self.value) + "-" +
                           std::to_string(++begun_);
  running_.push_back(std::make_shared<Repair>(*this, follower, snapshot, name));
  world_.tasks.spawn("repair", [repair = running_.back()](Yield& yield) { repair->run(yield); });
}

void Repairs::note_state(ReplicaId follower, LogIndex index) {
  if (Repair* const repair = find(follower)) repair->note_state(index);
}

void Repairs::end_transfer(ReplicaId follower, bool has_arrived) {
  Repair* const repair = find(follower);
  if (repair != nullptr && has_arrived) repair->note_arrival();
  if (repair != nullptr && !repair->has_arrived()) end(follower);
}

bool Repairs::take_over(const raft::Message& snapshot) {
  Repair* const repair = find(snapshot.to);
  if (repair == nullptr || !repair->has_arrived()) return false;
  repair->begin_replay();
  return true;
}

void Repairs::note_reply(const raft::Message& reply, LogIndex applied) {
  if (Repair* const repair = find(reply.from)) repair->note_reply(reply, applied);
}

void Repairs::note_ack(const SnapshotAck& ack) {
  if (Repair* const repair = find(ack.from)) repair->note_ack(ack);
}

Bytes Repairs::fit_to_link(ReplicaId follower, Bytes message) const {
  const Repair* const repair = find(follower);
  if (repair == nullptr || !repair->wants_compression()) return message;
  return compressed(std::move(message));
}

raft::Update Repairs::step_and_keep(UniqueFunction<raft::Update()> step) {
  const raft::Raft& core = *group_.core();
  const raft::Log before = core.persistent().log;
  for (const std::shared_ptr<Repair>& repair : running_) repair->count_new_entries();
  raft::Update update = step();
  const LogIndex upto = core.base().index;
  for (const std::shared_ptr<Repair>& repair : running_) {
    for (LogIndex at = std::max(repair->held(), before.base().index); at < upto;) {
      const auto most =
          std::min<std::uint64_t>(upto.value - at.value, core.options().entries_per_append_max);
      raft::Message append;
      append.index = at;
      append.log_term = before.term_at(at);
      append.entries = before.slice(at.next(), static_cast<std::uint32_t>(most),
                                    core.options().bytes_per_append_max);
      at = at.plus(append.entries.size());
      repair->keep(std::move(append));
    }
  }
  return update;
}

bool Repairs::is_moving() const { return std::ranges::any_of(running_, &Repair::is_moving); }

bool Repairs::has_filled_disk() const {
  return std::ranges::any_of(running_, &Repair::has_filled_disk);
}

bool Repairs::slows_writers() const {
  return std::ranges::any_of(running_, &Repair::slows_writers);
}

bool Repairs::admit(std::uint64_t bytes) {
  return std::ranges::all_of(running_, [bytes](const auto& one) { return one->admit(bytes); });
}

}  // namespace plumbline::replica
