#include "nodes/replica/headroom.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/assert.h"
#include "nodes/raft/membership.h"
#include "nodes/raft/quorum.h"
#include "nodes/replica/attempts.h"
#include "nodes/replica/group.h"

namespace plumbline::replica {
namespace {

using machine::Demand;

const trace::Probe kTooHeavy{"replica.command_does_not_fit", trace::Probe::Need::kOptional};

constexpr Duration kMeasureIdleEvery = seconds(1);
constexpr Duration kEarlierTermsWait = seconds(1);
// With this many times the size of the state, any sequence of deletes fits.
constexpr std::uint64_t kPlentyPerState = 32;
constexpr std::ptrdiff_t kChargesKept = 1 << 13;

std::uint64_t without(std::uint64_t bytes, std::uint64_t taken) {
  return bytes - std::min(bytes, taken);
}

std::string kib_in(std::uint64_t bytes) { return std::to_string(bytes >> 10) + " KiB"; }

}  // namespace

bool Headroom::is_measured_within(Duration age) const {
  return own_ && world_.clock.now() < measured_at_ + age;
}

// The reserve may be taken or released while the disk is asked.
void Headroom::measure(Yield& yield) {
  const LogIndex applied = group_.applied();
  const std::uint64_t unwritten = group_.state().scale()->unwritten_bytes();
  const std::uint64_t held = log_.space().held();
  const std::uint64_t free = world_.disk.free_bytes(yield);
  const std::uint64_t room =
      log_.space().room_for_commands(without(free, without(log_.space().held(), held)));
  own_ = {.bytes = without(room, unwritten), .applied = applied};
  measured_at_ = world_.clock.now();
  // The state may have outgrown the reserve although the log has not begun another segment.
  if (!log_.is_full() && group_.reserve_bytes() > log_.space().mark()) log_.note_new_state();
  // The unwritten bytes are counted without compression, and an idle machine would never write
  // them.
  if (room > 0 && unwritten > room / 4 && std::exchange(flushed_at_, applied) != applied)
    group_.renew_snapshot();
}

std::optional<DiskRoom> Headroom::report() {
  if (!log_.space().knows_free_space()) return std::nullopt;
  const bool is_idle = own_ && own_->applied == group_.applied() && !log_.is_full();
  if (!is_measured_within(is_idle ? kMeasureIdleEvery : log::Space::kMeasureEvery) &&
      !std::exchange(is_measuring_, true)) {
    world_.tasks.spawn("measure headroom", [this](Yield& yield) {
      measure(yield);
      is_measuring_ = false;
    });
  }
  return own_;
}

void Headroom::note_report(ReplicaId from, std::optional<DiskRoom> room) {
  if (room) {
    reports_[from] = *room;
  } else {
    reports_.erase(from);
  }
}

bool Headroom::have_all_reported() const {
  return std::ranges::all_of(raft::members_of(group_.core()->configuration()), [&](ReplicaId one) {
    return one == group_.options().self || reports_.contains(one);
  });
}

std::uint64_t Headroom::left_of(const DiskRoom& room) const {
  if (charges_.empty() || term_ != group_.leading_term()) return room.bytes;
  auto included = std::ranges::upper_bound(charges_, room.applied, {}, &Charge::index);
  if (included != charges_.begin()) --included;
  return without(room.bytes, charges_.back().sum - included->sum);
}

std::uint64_t Headroom::charged_bytes() const {
  return UINT64_MAX - left_of({.bytes = UINT64_MAX, .applied = group_.applied()});
}

// The most that each member of some quorum has. None: no quorum answers.
std::optional<std::uint64_t> Headroom::room_of_quorum(bool counts_self) const {
  const raft::Raft& core = *group_.core();
  std::vector<std::pair<std::uint64_t, ReplicaId>> rooms;
  if (counts_self) rooms.emplace_back(UINT64_MAX, core.self());
  for (const raft::Progress& peer : core.leading()->peers) {
    if (peer.silent || peer.in_doubt) continue;
    const auto report = reports_.find(peer.id);
    rooms.emplace_back(report == reports_.end() ? UINT64_MAX : left_of(report->second), peer.id);
  }
  std::sort(rooms.rbegin(), rooms.rend());
  raft::Voters having;
  for (const auto& [bytes, member] : rooms) {
    having.push_back(member);
    if (raft::is_quorum(core.configuration(), having)) return bytes;
  }
  return std::nullopt;
}

// REQUIRES: it leads, and has measured.
std::uint64_t Headroom::room() const {
  return std::min(left_of(*own_), room_of_quorum(/*counts_self=*/true).value_or(UINT64_MAX));
}

bool Headroom::is_bottleneck() const {
  if (!own_ || own_->bytes >= log_.space().mark() / 8) return false;
  return room_of_quorum(/*counts_self=*/false).value_or(0) > log_.space().mark() / 2;
}

// The tables that deletes write must be written again before they free anything.
std::uint64_t Headroom::room_for(Demand demand) {
  const std::uint64_t all = room();
  most_room_ = std::max(most_room_, all);
  // Room that puts or other programs have taken is not left for deletes to share.
  const std::uint64_t half = std::min(most_room_, all + charged_) / 2;
  const std::uint64_t mark = log_.space().mark();
  if (demand == Demand::kDelete) return without(all, std::clamp(half, mark / 32, mark));
  return without(all, demand == Demand::kCleanup ? std::min(half, mark / 8) : 0);
}

bool Headroom::is_tight() const { return log_.is_full() || log_.has_full_peer(); }

bool Headroom::has_plenty() const {
  if (!log_.space().knows_free_space() && reports_.empty()) return true;
  return !is_tight() && is_measured_within(kMeasureIdleEvery) &&
         room() / kPlentyPerState > group_.state().bytes() + log_.space().mark();
}

Demand Headroom::demand_of(BytesView command) const {
  return group_.state().scale()->demand_of(command, is_tight());
}

// It leads this term, and has applied the entries of earlier ones, whose weights it does not know.
bool Headroom::is_current(Term term) const {
  const raft::Raft& core = *group_.core();
  const LogIndex applied = group_.applied();
  return core.leading() != nullptr && core.term() == term && applied >= core.base().index &&
         applied <= core.commit() && core.term_at(applied) == term;
}

void Headroom::charge(std::uint64_t bytes) {
  if (charges_.empty()) charges_.emplace_back();
  charges_.push_back({group_.core()->last_index().next(), charges_.back().sum + bytes});
  // Only a member that lags by more than these is then overrated.
  if (std::ssize(charges_) > 2 * kChargesKept)
    charges_.erase(charges_.begin(), charges_.end() - kChargesKept);
}

Reply Headroom::admit(Yield& yield, BytesView command, Demand demand) {
  PLUMB_ASSERT(demand != Demand::kNone);
  const Term term = group_.leading_term();
  if (term && !is_current(term)) {
    wait_for(yield, world_, world_.clock.now() + kEarlierTermsWait, [this](Done done) {
      group_.wait_until_applied(group_.core()->last_index(), std::move(done));
    });
  }
  if (!is_measured_within(log::Space::kMeasureEvery)) measure(yield);
  while (is_current(term)) {
    if (std::exchange(term_, term) != term) {
      charges_.clear();
      most_room_ = charged_ = 0;
    }
    if (demand == Demand::kCompaction) most_room_ = charged_ = 0;
    const std::uint64_t room = room_for(demand);
    const std::shared_ptr<machine::Machine> machine = group_.machine();
    const Result<machine::Weight> weight = machine->scale()->weigh(yield, command, room);
    if (!weight && weight.error().code == Errc::kNoSpace) return {.how = Ended::kNoSpace};
    if (!weight) group_.report_damage(weight.error());
    if (!weight || !is_current(term)) break;
    if (weight->bytes > room) {
      world_.trace.reached(kTooHeavy);
      return {.how = Ended::kNoSpace,
              .detail = "it needs more than the " + kib_in(room) +
                        " that the disks can spare, and has changed nothing: " + weight->advice};
    }
    // Otherwise another command has been admitted meanwhile.
    if (weight->bytes > room_for(demand)) continue;
    if (demand != Demand::kPassing) charge(weight->bytes);
    if (demand != Demand::kPassing && demand != Demand::kWrite) charged_ += weight->bytes;
    return {};
  }
  return {.how = Ended::kNotLeader, .leader = group_.leader_node()};
}

}  // namespace plumbline::replica
