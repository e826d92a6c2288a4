#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// Decides which disks of `plumbline crash` an earlier failure explains, so that they are put off.
//
// A failure explains only disks of its own CrashSeed::kind. If these lose a single kind of call,
// and that is the cause of the failure, it explains them at all points. Otherwise one of the other
// losses may matter elsewhere, so it explains only those in its own group of points.
//
// Invariant: a decision does not depend on the order in which jobs end. For disk n of a kind, only
// the results of the first n - min(n / 2, 64) count, and the disk waits for these.
class SimilarDisks {
 public:
  enum class Turn : std::uint8_t { kNow, kWait, kPutOff };

  // For ascending numbers. After kWait, ask again for the same disk. After kNow, end() must follow.
  Turn begin(std::uint64_t number, const CrashSeed& disk);
  // `identity` is empty unless the check has failed. It ignores a disk that has not begun.
  void end(std::uint64_t number, const std::string& identity);

 private:
  // Its disks have indexes, in the order in which they have begun.
  struct Kind {
    std::size_t begun = 0;
    std::set<std::size_t> open;
    std::set<std::size_t> wrong_for_loss;
    std::map<std::uint64_t, std::set<std::size_t>> wrong;  // by group
  };
  struct Open {
    CrashSeed disk;
    std::size_t index;
  };

  std::map<std::uint64_t, Kind> kinds_;
  std::map<std::uint64_t, Open> open_;  // by number
};

}  // namespace plumbline::scenarios
