#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/log/space.h"
#include "scenarios/stores/model/value_model.h"

namespace plumbline::model {
namespace {

// One node with a storage engine, whose space log::Space manages. The unit is a segment. Each entry
// takes one in the log, and then one in the tables, as a value or as a tombstone.
class SpaceState final : public ValueState {
 public:
  explicit SpaceState(const Bounds& bounds)
      : capacity_(bounds.at("capacity")),
        has_peers_(bounds.at("peers") != 0),
        fills_(bounds.at("fills")),
        restarts_(bounds.at("restarts")) {
    check();
  }

  std::unique_ptr<ValueState> copy() const override { return std::make_unique<SpaceState>(*this); }

  void step(Choice& choice) override {
    if (!step_node(choice) && !step_clients(choice) && !step_machine(choice)) return;
    if (space_.state() == log::Space::State::kWritable && reserve_ < space_.mark()) {
      finding = {"reserve", "the node accepts writes without its reserve: " + describe()};
    } else if (SpaceState later = *this; !later.recover()) {
      finding = {"full-recovers", "after the deletes, the node stays full: " + later.describe()};
    }
  }

  std::uint64_t fingerprint() const override {
    std::uint64_t hash = combine(space_.hash(now_), space_.is_due(now_, segments_, false));
    for (const std::uint64_t part : {data_, values_, erased_, puts_, deletes_, reserve_, foreign_,
                                     incoming_, lag_, arriving_, fills_, restarts_})
      hash = combine(hash, part);
    for (const bool part : {needs_snapshot_, may_write_, waiting_ != 0, transfer_ != 0})
      hash = combine(hash, part);
    return hash;
  }

 private:
  // The engine flushes before it takes more entries than these.
  static constexpr std::uint64_t kUnflushedMax = 2;
  // What a flush and a compaction write before they remove anything.
  static constexpr std::uint64_t kStateBytes = 6;
  static constexpr std::uint64_t kLagMax = 2;  // The leader keeps so many entries for the node.
  static constexpr int kRoundsMax = 200;

  std::uint64_t unflushed() const { return puts_ + deletes_; }
  // The log keeps its last segment. A deleted value stays beside its tombstone until a compaction.
  std::uint64_t own() const { return 1 + unflushed() + values_ + 2 * erased_ + incoming_; }
  std::uint64_t free() const { return capacity_ - own() - reserve_ - foreign_; }
  log::Space::Facts facts() const {
    return {.now = now_, .free = free(), .state_bytes = kStateBytes, .segments = segments_};
  }
  std::string describe() const {
    return std::to_string(values_) + " values, " + std::to_string(erased_) + " deleted ones, " +
           std::to_string(unflushed()) + " entries to flush, " + std::to_string(free()) + " free";
  }

  void carry_out(const log::Space::Update& update) {
    if (update.releases) reserve_ = 0;
    if (update.take == 0) return;
    reserve_ = update.take;
    space_.note_taken();
  }
  void check() {
    if (space_.is_due(now_, segments_, /*is_freeing=*/false)) carry_out(space_.measure(facts()));
  }
  void pass_time() {
    now_ = now_ + log::Space::kFailureCountsFor;
    may_write_ = true;
    check();
  }
  void wait_for_space() {
    if (waiting_ == 0) waiting_ = space_.wait();
  }
  void end_wait() { space_.end(std::exchange(waiting_, 0)); }

  void flush() {
    if (free() < unflushed()) {
      if (unflushed() == kUnflushedMax) wait_for_space();
      return space_.note_failure();
    }
    end_wait();
    values_ = values_ + std::exchange(puts_, 0) - deletes_;
    erased_ += std::exchange(deletes_, 0);
  }
  // A bounded step rewrites one table.
  void compact() {
    if (erased_ > 0 && free() > 0) --erased_;
  }
  bool append(bool is_put) {
    if (unflushed() == kUnflushedMax) flush();
    if (unflushed() == kUnflushedMax) return false;
    if (free() == 0) {
      wait_for_space();
      carry_out(space_.note_log_failure(now_));
      return false;
    }
    end_wait();
    ++(is_put ? puts_ : deletes_);
    ++segments_;
    check();
    return true;
  }

  // The entries that the node lacks are all of one kind, or a snapshot takes their place.
  std::uint64_t own_data() const { return values_ + puts_ - deletes_; }
  bool lags() const { return needs_snapshot_ || lag_ > 0; }
  void commit(bool is_put) {
    const bool is_mixed = lag_ > 0 && is_put != (data_ > own_data());
    data_ = is_put ? data_ + 1 : data_ - 1;
    if (is_mixed || ++lag_ > kLagMax || transfer_ != 0) needs_snapshot_ = true;
    if (needs_snapshot_) lag_ = 0;
  }
  // The leader cuts its log while this node cannot store entries.
  void fall_out_of_log() {
    needs_snapshot_ = true;
    lag_ = 0;
  }
  void follow() {
    if (lag_ > 0 && append(data_ > own_data())) --lag_;
  }
  // Without peers. The segments that a full log may begin limit the rate of deletes.
  void execute(bool is_put) {
    may_write_ = !space_.is_full();
    if (append(is_put)) data_ = own_data();
    end_wait();
  }
  bool accepts(bool is_put) const {
    if (!space_.is_full()) return true;
    return !is_put && may_write_ && space_.state() == log::Space::State::kFull;
  }

  void offer_snapshot() {
    transfer_ = space_.admit(facts(), data_).value_or(0);
    if (transfer_ != 0) arriving_ = data_;
    check();
  }
  void end_transfer() {
    space_.end(std::exchange(transfer_, 0));
    incoming_ = arriving_ = 0;
  }
  void unpack() {
    if (incoming_ == arriving_) {
      needs_snapshot_ = arriving_ != data_;
      values_ = arriving_;
      erased_ = puts_ = deletes_ = 0;
      end_wait();
      end_transfer();
    } else if (free() == 0) {
      end_transfer();
      space_.note_failure();
    } else {
      ++incoming_;
      space_.use(transfer_, 1);
    }
  }
  void restart() {
    space_ = log::Space(1);
    reserve_ = incoming_ = arriving_ = 0;
    waiting_ = transfer_ = 0;
    check();
  }
  bool may_give_up() const {
    return space_.wanted_bytes(now_) != 0 && needs_snapshot_ &&
           space_.room_without(own(), free()) >= data_;
  }
  void give_up() {
    values_ = erased_ = puts_ = deletes_ = lag_ = 0;
    needs_snapshot_ = true;
    restart();
  }

  bool step_node(Choice& choice) {
    if (choice.offer("time passes")) {
      pass_time();
    } else if (unflushed() > 0 && choice.offer("the engine flushes")) {
      flush();
    } else if (erased_ > 0 && choice.offer("the engine compacts")) {
      compact();
    } else if (lag_ > 0 && choice.offer("an entry arrives")) {
      follow();
    } else if (needs_snapshot_ && transfer_ == 0 && choice.offer("the leader offers a snapshot")) {
      offer_snapshot();
    } else if (transfer_ != 0 && choice.offer("a piece of the snapshot arrives")) {
      unpack();
    } else if (may_give_up() && choice.offer("the node gives up its state")) {
      give_up();
    } else {
      return false;
    }
    return true;
  }

  // The peers may have larger volumes.
  bool step_clients(Choice& choice) {
    for (const bool is_put : {true, false}) {
      if (data_ == (is_put ? capacity_ : 0) || !(has_peers_ || accepts(is_put))) continue;
      if (!choice.offer(is_put ? "a client puts a value" : "a client deletes a value")) continue;
      if (has_peers_) {
        commit(is_put);
      } else {
        execute(is_put);
      }
      return true;
    }
    return false;
  }

  bool step_machine(Choice& choice) {
    if (fills_ > 0 && free() > 0 && choice.offer("another program takes all free space")) {
      --fills_;
      foreign_ += free();
    } else if (foreign_ > 0 && choice.offer("that program removes its files")) {
      foreign_ = 0;
    } else if (restarts_ > 0 && choice.offer("the node restarts")) {
      --restarts_;
      restart();
    } else {
      return false;
    }
    return true;
  }

  // Other programs leave, and clients delete only until the data fits beside the reserve.
  bool recover() {
    foreign_ = 0;
    const std::uint64_t fitting = capacity_ - space_.mark() - 1;
    while (has_peers_ && data_ > fitting) commit(/*is_put=*/false);
    for (int round = 0; round < kRoundsMax; ++round) {
      pass_time();
      if (!space_.is_full() && !lags() && data_ <= fitting) return true;
      if (data_ > fitting && accepts(/*is_put=*/false)) execute(/*is_put=*/false);
      if (unflushed() > 0) flush();
      compact();
      follow();
      if (has_peers_ && round == kRoundsMax / 2) fall_out_of_log();
      if (needs_snapshot_ && transfer_ == 0) offer_snapshot();
      if (transfer_ != 0) unpack();
      if (may_give_up()) give_up();
    }
    return false;
  }

  std::uint64_t capacity_;
  bool has_peers_;
  std::uint64_t fills_;
  std::uint64_t restarts_;

  log::Space space_{1};
  Instant now_;
  std::uint64_t segments_ = 0;
  log::Space::ClaimId waiting_ = 0;
  log::Space::ClaimId transfer_ = 0;

  std::uint64_t data_ = 0;  // The store has so many values.
  std::uint64_t lag_ = 0;
  bool needs_snapshot_ = false;
  bool may_write_ = true;
  // On the disk.
  std::uint64_t values_ = 0;
  std::uint64_t erased_ = 0;
  std::uint64_t puts_ = 0;
  std::uint64_t deletes_ = 0;
  std::uint64_t reserve_ = 0;
  std::uint64_t foreign_ = 0;
  std::uint64_t incoming_ = 0;  // It has this much of a snapshot,
  std::uint64_t arriving_ = 0;  // which has this size.
};

}  // namespace

Core space_core() {
  const std::string alone = "capacity=20 peers=0 fills=2 restarts=1";
  const std::string member = "capacity=10 peers=1 fills=0 restarts=0";
  return with_values({.name = "space",
                      .summary = "the disk space of one node, with its reserve",
                      .scopes = {alone, "capacity=10 peers=1 fills=1 restarts=1"},
                      .small_scopes = {alone, member},
                      .plant_scopes = {alone, member}},
                     {{"capacity", "of the volume, in segments", 10, 40},
                      {"peers", "1: other members accept the writes, and send snapshots", 0, 1},
                      {"fills", "how often another program takes all free space", 0, 9},
                      {"restarts", "of the node", 0, 9}},
                     [](const Bounds& bounds) { return std::make_unique<SpaceState>(bounds); });
}

}  // namespace plumbline::model
