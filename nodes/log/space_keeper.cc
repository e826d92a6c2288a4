#include "nodes/log/space_keeper.h"

#include <utility>

namespace plumbline::log {

SpaceKeeper::SpaceKeeper(World& world, const Options& options, Ports ports)
    : world_(world),
      is_in_memory_(options.in_memory),
      ports_(std::move(ports)),
      space_(std::make_shared<Space>(options.segment_bytes)) {}

std::uint64_t SpaceKeeper::free_bytes(Yield& yield) {
  return is_in_memory_ ? UINT64_MAX : world_.disk.free_bytes(yield);
}

bool SpaceKeeper::must_wait_for_store(Yield& yield) {
  return ports_.is_freeing() && !space_->fits_reserve_beside_work(free_bytes(yield));
}

Status SpaceKeeper::check(Yield& yield, Log& log) {
  const std::uint64_t segments = log.counters().segments_created;
  const bool waits = must_wait_for_store(yield);
  return space_->is_due(world_.clock.now(), segments, waits) ? measure(yield, log) : Status();
}

Status SpaceKeeper::measure(Yield& yield, Log& log) {
  const std::uint64_t segments = log.counters().segments_created;
  const std::uint64_t free = free_bytes(yield);
  const Space::Update update = space_->measure({.now = world_.clock.now(),
                                                .free = free,
                                                .state_bytes = ports_.state_bytes(),
                                                .buffered = log.bytes_buffered(),
                                                .segments = segments});
  return update.take != 0 ? take(yield, log, update.take) : carry_out(yield, log, update);
}

Status SpaceKeeper::take(Yield& yield, Log& log, std::uint64_t bytes) {
  Status done = log.reserve(yield, bytes);
  if (!done) return done.error().code == Errc::kNoSpace ? note_log_failure(yield, log) : done;
  if (space_->held() == 0 && ports_.reserved) done = ports_.reserved(yield);
  space_->note_taken();
  return done;
}

Status SpaceKeeper::note_log_failure(Yield& yield, Log& log) {
  return carry_out(yield, log, space_->note_log_failure(world_.clock.now()));
}

Status SpaceKeeper::carry_out(Yield& yield, Log& log, const Space::Update& update) {
  if (update.releases) {
    if (Status released = log.release(yield); !released) return released;
  }
  if (update.frees) ports_.free_space();
  return update.offers_segment && !ports_.is_freeing() ? log.release(yield) : Status();
}

std::optional<SpaceClaim> SpaceKeeper::admit(std::uint64_t free, std::uint64_t bytes) {
  const auto id = space_->admit({.now = world_.clock.now(), .free = free}, bytes);
  return id ? std::optional(SpaceClaim(space_, *id)) : std::nullopt;
}

}  // namespace plumbline::log
