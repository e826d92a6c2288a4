#pragma once

#include <cstdint>
#include <optional>

#include "sim/linux/debug/symbols/sites.h"
#include "sim/linux/protocol/preemption/preemption.h"
#include "sim/linux/threads/pace.h"

namespace plumbline::supervisor {

// One strategy with its sample of sites. All of it follows from one key, so a site needs no list
// of the others, and a replay needs nothing but the seed.
class Wave {
 public:
  enum class Strategy : std::uint8_t {
    kDelay,       // a few sites hold the threads that arrive there
    kWalk,        // at each site, the thread may give way to a random one
    kPriorities,  // the highest thread runs, and at a rare visit it drops below all others (PCT)
  };

  explicit Wave(std::uint64_t key = 0) : key_(key) {}

  std::uint64_t key() const { return key_; }
  Strategy strategy() const;
  // Of delays: there is hardly more than one site, which holds all its threads for long.
  bool is_sparse() const { return draw("is sparse", 3) == 0; }
  // Whether the site at this address is in the sample. Its process has so many bytes of code.
  bool has(symbols::Site::Kind kind, std::uint64_t address, std::uint64_t code_bytes) const;
  // The same for a place to which a system call returns.
  bool has_call(std::uint64_t site) const;
  // After so many visits, the site leaves the sample.
  std::int64_t quota(symbols::Site::Kind kind, std::uint64_t site) const;
  bool switches(std::uint64_t site, std::int64_t visit) const;
  std::uint64_t draw(const char* purpose, std::uint64_t bound, std::uint64_t site = 0) const;

 private:
  std::uint64_t key_;
};

// Decides at which sites threads switch, within a budget. A value without I/O.
//
// The budget is counted in *steps*, each of which costs as much as one stop of a thread. A server
// earns them with simulated time. A test program may do all its work in a moment, so it earns them
// with its system calls. When enough is earned, the next Wave begins. A site keeps the wave that
// has chosen it until it has had its visits, so a rare site is served whenever it is reached.
//
// A server has to keep up with its load, and a test's own timeouts must not fire. So once some
// thread has been held for more than half of the time, the holds get rarer and rarer.
//
// Invariant: a switch that the shrinker has removed costs the same, so no new one takes its place.
class SitePlan {
 public:
  struct Switch {
    std::uint32_t id = 0;
    Nanos hold = 0;  // with 0, the thread gives way
  };

  void follow(sim::PreemptionOrder order, Nanos now);
  const sim::PreemptionOrder& order() const { return order_; }
  bool is_on() const { return order_.steps_per_second > 0; }

  // REQUIRES: is_on(), also for the functions below.
  void advance(Nanos now, bool has_made_call);
  // Begins the next wave if that is due, and returns whether it has.
  bool renew_wave();
  const Wave& wave() const { return wave_; }
  std::int64_t steps_left() const { return budget_ / kParts; }
  void charge(std::int64_t steps) { budget_ -= steps * kParts; }

  // Whether a site stays in the sample after this many visits. A busy one leaves most of the budget
  // to the others.
  bool keeps(const Wave& wave, symbols::Site::Kind kind, std::uint64_t site, std::int64_t visits,
             std::int64_t threads) const;
  // What happens to a thread at that site. The visits count from 0, and each process counts its
  // own.
  std::optional<Switch> visit(const Wave& wave, std::uint64_t site, std::int64_t visit,
                              int process = 0);
  // The same for a thread that is about to end its process.
  std::optional<Switch> visit_exit(std::uint64_t thread);

 private:
  static constexpr std::int64_t kParts = 1'000'000;  // of a step

  // One hold in so many takes place.
  std::int64_t thinning() const;
  Nanos take_hold(const Wave& wave, std::uint64_t key);
  std::optional<Switch> unless_spared(std::uint64_t key, Nanos hold) const;

  sim::PreemptionOrder order_;
  Wave wave_;
  std::uint64_t waves_ = 0;
  Nanos now_ = 0;
  Nanos until_next_wave_ = 0;  // in the time that earns
  std::int64_t budget_ = 0;
  Nanos debt_ = 0;  // by how much the holds have exceeded half of the time
  Nanos held_until_ = 0;
};

}  // namespace plumbline::supervisor
