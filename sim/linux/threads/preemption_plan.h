#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "sim/linux/protocol/preemption/preemption.h"
#include "sim/linux/threads/pace.h"

namespace plumbline::supervisor {

// A walk leads a thread from a site to the instruction at which it is preempted. A site is a place
// to which a system call returns.
//
// All of a walk follows from the seed, its site, and its number among the walks from that site.
// It therefore mostly ends at the same instruction when the shrinker has removed operations or
// other preemptions.
class Walk {
 public:
  Walk(std::uint64_t site, std::uint64_t key, bool is_hasty = false)
      : site_(site), first_key_(key), key_(key), is_hasty_(is_hasty) {}

  std::uint64_t site() const { return site_; }
  std::uint32_t id() const { return static_cast<std::uint32_t>(key_ >> 32); }
  // How often the thread first runs freely until it is at the same instruction again.
  int laps() const;
  int moves() const;
  // Whether this move runs through a whole call or loop, if it meets one, instead of entering it.
  bool leaps(int move) const;
  Nanos hold() const;
  // The walk that begins where this one has ended, if there is one.
  std::optional<Walk> sequel() const;

 private:
  std::uint64_t draw(const char* purpose, std::uint64_t bound) const;

  std::uint64_t site_;
  std::uint64_t first_key_;  // of the walk that began at the site
  std::uint64_t key_;
  bool is_hasty_;  // mostly has the shortest hold, and a sequel
};

// Decides at which sites walks begin. A value without I/O.
//
// The budget is simulated time, of which each second pays for the order's steps, or for half a
// second of holds. A site gets a walk only while it has spent less than what is left of the budget.
// So all busy sites spend the same, however often they occur, and a rare site always has its turn.
//
// A test program may do all its work in a moment. So half of its seeds are hasty: its calls earn
// steps too, and most holds are short, or they would run into the test's own timeouts.
class PreemptionPlan {
 public:
  // The budget at the start, with which a program that runs for only a moment has to do.
  static constexpr Nanos kHeadStart = 2'000'000'000;

  void follow(sim::PreemptionOrder order, Nanos now);
  bool is_on() const { return order_.steps_per_second > 0; }
  // REQUIRES: is_on(), also for the functions below.
  std::optional<Walk> visit(std::uint64_t site, Nanos now);
  bool can_afford(const Walk& walk, Nanos now) const;
  // A spared preemption costs the same, so that no new one takes its place.
  void charge(const Walk& walk, int steps, bool has_arrived);
  bool is_spared(const Walk& walk) const;
  // The addresses that leaps from the walk's site have not reached before the thread's next stop.
  // Later walks enter those calls and loops. Otherwise most would leap over a whole handler.
  std::set<std::uint64_t>& vain_leaps(const Walk& walk) {
    return sites_.at(walk.site()).vain_leaps;
  }

 private:
  struct Site {
    std::uint64_t visits = 0;
    std::uint64_t walks = 0;
    Nanos spent = 0;
    std::set<std::uint64_t> vain_leaps;
  };

  bool is_hasty() const { return order_.earns_by_calls && order_.seed % 2 != 0; }
  Nanos time_for(std::int64_t steps) const;

  sim::PreemptionOrder order_;
  Nanos paid_until_ = 0;
  std::int64_t visits_ = 0;
  std::map<std::uint64_t, Site> sites_;
};

}  // namespace plumbline::supervisor
