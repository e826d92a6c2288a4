#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "nodes/base/keyed_random.h"
#include "sim/disk/crash_cases.h"
#include "sim/disk/file_call.h"

// Chooses the calls before which `crash-at-call` strikes, and what it takes from the disk.
namespace plumbline::servers {

// Counts the file calls of one node. Calls of one kind on files with similar names are of one sort.
class CallCounts {
 public:
  struct Counted {
    std::uint64_t number;  // since the start of the node, from 1
    // The same, but only the 1st, 2nd, 4th, 8th, ... call of each sort counts, and others have 0.
    // So the thousand writes of a large recovery do not hide the rename after them.
    std::uint64_t rank;
    // A chance that is high for a sort that is rare in the whole run, and soon fades for others.
    std::uint64_t rarity_ppm;
  };

  void note_start();
  Counted count(const sim::FileCall& call);
  // The highest rank since the start.
  std::uint64_t ranks() const { return ranks_; }

 private:
  struct Sort {
    std::uint64_t in_run = 0;
    std::uint64_t in_start = 0;
  };

  std::map<std::string, Sort> sorts_;
  std::uint64_t most_in_run_ = 0;
  std::uint64_t calls_ = 0;
  std::uint64_t ranks_ = 0;
};

// REQUIRES: the cases are those of sim::list_crash_cases().
sim::CrashCase draw_crash_case(const std::vector<sim::CrashCase>& cases, KeyedRandom& random,
                               const Key& key);

}  // namespace plumbline::servers
