#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "sim/world.h"
#include "tests/checker/support/cases.h"

// Tests that crash a node in each of its disk calls, in each of these ways.
namespace plumbline::storage {

struct Crash {
  const char* name;
  sim::CrashKind kind;
  // What becomes of unsynced bytes and names: the outcome of "disk.temper" in
  // sim/disk/power_loss.cc.
  std::uint64_t temper = 0;

  // For a simulation in which `node` always loses its power like this.
  sim::Options options(NodeId node) const {
    constexpr int kStartsMax = 200;
    sim::Options options;
    for (int start = 1; start <= kStartsMax; ++start) {
      options.overrides.push_back(
          {"disk.temper/" + std::to_string(node.value) + "/" + std::to_string(start), temper});
    }
    return options;
  }
};

inline constexpr Crash kNothingSurvives{"PowerLossThatKeepsNothing", sim::CrashKind::kPower, 0};
inline const auto kCrashes =
    ::testing::Values(Crash{"Kill", sim::CrashKind::kProcess}, kNothingSurvives,
                      Crash{"PowerLossThatKeepsAll", sim::CrashKind::kPower, 1},
                      Crash{"PowerLossThatKeepsParts", sim::CrashKind::kPower, 2});
inline std::string name_of_crash(const ::testing::TestParamInfo<Crash>& crash) {
  return crash.param.name;
}

// Of the disk calls, this many lie between two crashes.
inline constexpr std::uint64_t kStride = checker::kFewCases ? 17 : 1;

}  // namespace plumbline::storage
