#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/time.h"
#include "scenarios/spec/scenario.h"
#include "sim/disk/crash_cases.h"
#include "sim/disk/disk_state.h"
#include "sim/disk/file_call.h"

namespace plumbline::crash {

// For copies of the disk; each page or name takes from 150 bytes to 5 KiB.
inline constexpr std::uint64_t kPagesOfWork = 200'000;
inline constexpr std::uint64_t kPagesOfRecovery = 20'000;
inline constexpr std::size_t kDisksOfGroupMax = 128;

// False for a call in $TMPDIR, which a loss of power empties.
bool is_crash_point(const sim::FileCall& call);
sim::DiskState without_temporary_files(const sim::DiskState& disk);

// The calls of one run that changed or synced a file, and the disks between them.
//
// Point n is the last moment at which exactly n calls have had their effect. An earlier moment with
// the same disk has no more acknowledgements, and so shows no further loss.
//
// Points with the same kinds of calls before and after them form a group. The first run keeps the
// disk of each 2^k-th point of a group, for the least k that leaves at most kDisksOfGroupMax.
class CallLog {
 public:
  struct Point {
    TrueTime at;
    std::uint64_t acks = 0;  // how much the program has acknowledged, such as bytes of output
    std::uint64_t last_change = 0;  // DiskState::last_change()
    std::uint64_t group = 0;
  };
  // Calls note_call() and note_end(), and does the same each time.
  using Run = std::function<void(CallLog&)>;

  // This one keeps no disks.
  CallLog() = default;
  // Calls `run`. The log keeps copies of the disk up to about `pages_max` pages and names in all,
  // and calls `run` again when others are needed. It keeps those of the points `wanted` in any
  // case.
  CallLog(Run run, std::uint64_t pages_max, std::set<std::size_t> wanted = {});

  // Before the call has its effect. False if the rest of the run is not needed.
  bool note_call(const sim::FileCall& call, const sim::DiskState& disk, TrueTime at,
                 std::uint64_t acks);
  void note_end(const sim::DiskState& disk, TrueTime at, std::uint64_t acks);

  const std::vector<sim::FileCall>& calls() const { return calls_; }
  const std::vector<Point>& points() const { return points_; }  // one more than calls
  // The points of each group, ascending.
  const std::map<std::uint64_t, std::vector<std::size_t>>& groups() const { return groups_; }
  // A point that has a disk with this sim::hash_files() without any loss, and the acknowledgements
  // of `point`. It knows the points whose disks the first run has kept.
  std::optional<std::size_t> find_twin(std::uint64_t hash, std::size_t point) const;
  bool has_disk(std::size_t point) const { return disks_.contains(point); }
  // Null if there is no such point, or if the run does not repeat. `next` are the points that the
  // caller will ask for soon.
  std::shared_ptr<const sim::DiskState> disk_at(std::size_t point,
                                                const std::vector<std::size_t>& next = {});
  // Runs again, so that the first `count` calls have their FileCall::caller. Meanwhile, `run` finds
  // that the log wants them.
  void name_callers(std::size_t count);
  bool wants_callers() const { return wants_callers_; }
  void set_caller(std::size_t index, const std::string& caller) {
    calls_.at(index).caller = caller;
  }

 private:
  // `next` is null at the end.
  void note_point(const sim::DiskState& disk, Point point, const sim::FileCall* next);
  // Returns whether the group wants its disk.
  bool add_to_group(Point& point, const sim::FileCall* next);

  Run run_;
  std::uint64_t pages_max_ = 0;
  std::vector<sim::FileCall> calls_;
  std::vector<Point> points_;
  std::map<std::uint64_t, std::vector<std::size_t>> groups_;
  std::uint64_t last_pattern_ = 0;  // a hash for the last of `calls_`
  std::map<std::size_t, std::shared_ptr<const sim::DiskState>> disks_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::size_t> twins_;  // by hash and acks
  std::uint64_t pages_kept_ = 0;
  std::uint64_t largest_copy_ = 1;
  std::optional<std::size_t> repeated_;  // points so far, in a further run
  std::set<std::size_t> wanted_;         // of the present run
  bool wants_callers_ = false;
};

// What one loss of power leaves.
struct CrashedDisk {
  sim::DiskState disk;
  sim::CrashCase lost;
  sim::Losses losses;
};
CrashedDisk crash_copy(const sim::DiskState& disk, sim::CrashCase lost);
// `number` is a CrashPoint::disk. None if the disk has no such case.
std::optional<CrashedDisk> crash_copy_at(const sim::DiskState& disk, std::int64_t number);
// None if the log has no such point or case.
std::optional<CrashedDisk> crash_at(CallLog& log, const scenarios::CrashPoint& point);

}  // namespace plumbline::crash
