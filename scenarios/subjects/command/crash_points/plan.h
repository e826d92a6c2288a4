#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "scenarios/subjects/command/crash_points/call_log.h"
#include "scenarios/subjects/command/crash_points/saved_case.h"
#include "scenarios/system/system.h"

namespace plumbline::crash {

// Numbers the cases of `plumbline crash`, as far as they are asked for. Seed n is the n-th.
//
// Each round takes one point of each of the log's groups, the smallest group first, so that a short
// campaign still meets each rare call. A point begins with the few disks that lose all or nothing.
// Those that lose single files or names follow a round later, and then the many that lose a part of
// a file. A disk that an earlier case has had with the same acknowledgements is left out.
//
// For the first point of each group, the plan records recoveries from two disks. One that makes
// other kinds of calls than the earlier ones adds two points for each of its own groups.
class Plan {
 public:
  // Null if that recovery fails, which its own case then reports.
  using Recover = std::function<std::shared_ptr<CallLog>(const scenarios::CrashPoint&)>;

  // With `fails_calls`, the points are the writes and syncs that can fail. `folder` is that of
  // call_text.h.
  Plan(std::shared_ptr<CallLog> work, std::string folder, bool fails_calls, Recover recover);

  scenarios::CrashSeed draw(std::uint64_t seed);

 private:
  struct Source {
    std::shared_ptr<CallLog> log;
    std::vector<scenarios::CrashPoint> before;  // empty for the work
    std::shared_ptr<const CallNames> names = {};
  };
  struct Turn {
    std::size_t round;
    std::size_t group_size;
    std::size_t source;
    std::size_t point;
    std::size_t depth = 0;  // which of that point's disks

    // Later points have more to lose.
    bool operator<(const Turn& other) const {
      return std::tie(round, group_size, source, other.point) <
             std::tie(other.round, other.group_size, other.source, point);
    }
  };
  struct Case {
    scenarios::CrashSpec spec;
    std::uint64_t points_before;
    std::uint64_t groups_before;
    std::uint64_t kind;  // these three are those of CrashSeed
    std::uint64_t group;
    std::string cause;
    std::size_t source = 0;
  };

  void add_source(Source source);
  void add_failures(std::size_t call);
  // Returns whether that completes the point.
  bool add_disks(const Turn& turn);
  void add_disk(const Turn& turn, scenarios::CrashPoint point, const sim::DiskState& disk,
                const CrashedDisk& crashed);
  void fetch_disk(std::size_t index);
  void try_recovery(const scenarios::CrashPoint& point);

  const std::string folder_;
  const bool fails_calls_;
  const Recover recover_;
  std::vector<Source> sources_;
  std::set<Turn> turns_;  // that are left
  std::vector<Case> cases_;
  std::uint64_t points_ = 0;  // of the work
  std::uint64_t points_done_ = 0;
  std::uint64_t groups_ = 0;  // of the work
  std::set<std::uint64_t> groups_done_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> seen_;       // hashes of disks, with their acks
  std::set<std::pair<std::set<std::string>, bool>> recoveries_;  // their kinds of calls; any acks
};

}  // namespace plumbline::crash
