#include "nodes/log/space.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"

namespace plumbline::log {
namespace {

// The reserve is measured when a segment begins, so one segment stands for the growth until then.
// The other is for the entries that free space.
constexpr std::uint64_t kSegmentsInMark = 2;
// Deletes are accepted while this part of the mark is free.
constexpr std::uint64_t kMarkPerDeletes = 4;
// A new entry takes space in the log, whose segments may be half empty, and then in the state.
constexpr std::uint64_t kSpacePerByte = 3;

std::uint64_t minus(std::uint64_t from, std::uint64_t bytes) {
  return from - std::min(from, bytes);
}

// A disk that does not know its free space reports the greatest number.
std::uint64_t plus(std::uint64_t a, std::uint64_t b) { return a + std::min(b, UINT64_MAX - a); }

}  // namespace

bool Space::is_due(Instant now, std::uint64_t segments, bool is_freeing) const {
  switch (state_) {
    case State::kWritable: return segments != segments_;
    case State::kReleasing: return true;
    case State::kFull:
    case State::kExhausted: break;
  }
  return !is_freeing && now >= measure_at_;
}

bool Space::fits_reserve_beside_work(std::uint64_t free) const {
  return minus(free, claimed()) >= 2 * mark_;
}

Space::Update Space::measure(const Facts& facts) {
  PLUMB_ASSERT(taking_ == 0);
  mark_ = facts.state_bytes + kSegmentsInMark * segment_bytes_;
  knows_free_space_ = facts.free != UINT64_MAX;
  if (facts.now >= refused_until_) end_refusal();
  if (state_ == State::kReleasing) return release(facts.now, State::kExhausted);
  const std::uint64_t available = plus(facts.free, held_);
  const bool keeps = !is_full() && held_ >= mark_;
  if (keeps || (refusal_ == 0 && available >= plus(mark_, claimed()))) {
    taking_ = std::max(held_, mark_);
    segments_ = facts.segments;
    room_ = minus((available - taking_) / kSpacePerByte, facts.buffered);
    return {.take = taking_};
  }
  if (!is_full()) return release(facts.now, state_with(available));
  PLUMB_ASSERT(held_ == 0);
  state_ = state_with(available);
  measure_at_ = facts.now + kMeasureEvery;
  return {.frees = true, .offers_segment = state_ == State::kFull};
}

Space::State Space::state_with(std::uint64_t available) {
  const std::uint64_t left = minus(available, claimed());
  room_for_copies_ = minus(left, mark_ / 2) / kSpacePerByte;
  return left >= mark_ / kMarkPerDeletes ? State::kFull : State::kExhausted;
}

std::uint64_t Space::room_for_commands(std::uint64_t free) const {
  return minus(minus(plus(free, held_), claimed()), mark_ / kMarkPerDeletes);
}

// The work that has failed gets a moment to use the space.
Space::Update Space::release(Instant now, State next) {
  state_ = next;
  held_ = 0;
  measure_at_ = now + kMeasureEvery;
  return {.releases = true, .frees = true};
}

void Space::note_taken() {
  PLUMB_ASSERT(taking_ >= mark_);
  held_ = std::exchange(taking_, 0);
  if (state_ != State::kReleasing) state_ = State::kWritable;
}

// A reserve that is being taken may be on the disk already.
void Space::note_failure() {
  const bool has_reserve = held_ != 0 || taking_ != 0 || state_ == State::kReleasing;
  state_ = has_reserve ? State::kReleasing : State::kExhausted;
}

Space::Update Space::note_log_failure(Instant now) {
  taking_ = room_for_copies_ = 0;
  return release(now, state_ == State::kFull ? State::kFull : State::kExhausted);
}

void Space::note_appended(std::uint64_t bytes) {
  room_ = minus(room_, bytes);
  room_for_copies_ = minus(room_for_copies_, bytes);
}

Space::ClaimId Space::claim(std::uint64_t bytes) {
  claims_[++last_claim_] = {.bytes = bytes};
  return last_claim_;
}

// Nobody knows how much it needs, but the mark covers it.
Space::ClaimId Space::wait() {
  claims_[++last_claim_] = {.bytes = mark_, .waits = true};
  return last_claim_;
}

std::optional<Space::ClaimId> Space::admit(const Facts& facts, std::uint64_t bytes) {
  const bool has_reserve = held_ != 0 || taking_ != 0;
  const bool fits = bytes <= room_for_snapshot(facts.free);
  if (facts.now >= refused_until_ || (fits && bytes >= minus(wanted_, segment_bytes_)))
    end_refusal();
  if (fits) {
    // A reserve that is growing counts with its new size.
    if (has_reserve && bytes > minus(room_for_snapshot(facts.free), std::max(held_, taking_)))
      state_ = State::kReleasing;
    return claim(bytes + segment_bytes_);
  }
  // The node frees what it can, which may be enough for the next offer.
  if (has_reserve || !is_full()) state_ = State::kReleasing;
  if (refusal_ == 0) claims_[refusal_ = ++last_claim_] = {.waits = true};
  wanted_ = bytes + segment_bytes_;
  refused_until_ = facts.now + kFailureCountsFor;
  return std::nullopt;
}

void Space::end_refusal() {
  end(std::exchange(refusal_, 0));
  refused_until_ = {};
}

void Space::use(ClaimId id, std::uint64_t bytes) {
  Claim& claim = claims_.at(id);
  claim.bytes = minus(claim.bytes, bytes);
}

std::uint64_t Space::claimed() const {
  std::uint64_t bytes = 0;
  for (const auto& [id, claim] : claims_) bytes = plus(bytes, claim.bytes);
  return bytes;
}

// Work that waits does not count, because the snapshot may make it needless.
std::uint64_t Space::room_for_snapshot(std::uint64_t free) const {
  std::uint64_t room = minus(plus(free, held_), segment_bytes_);
  for (const auto& [id, claim] : claims_) room = minus(room, claim.waits ? 0 : claim.bytes);
  return room;
}

std::uint64_t Space::room_without(std::uint64_t own_bytes, std::uint64_t free) const {
  return minus(plus(free, own_bytes), segment_bytes_ + mark_ / kMarkPerDeletes);
}

std::uint64_t Space::hash(Instant now) const {
  std::uint64_t hash = combine(mix(static_cast<std::uint64_t>(state_)), held_);
  for (const std::uint64_t part : {mark_, taking_, wanted_bytes(now)}) hash = combine(hash, part);
  for (const auto& [id, claim] : claims_) hash = combine(combine(hash, claim.bytes), claim.waits);
  return hash;
}

}  // namespace plumbline::log
