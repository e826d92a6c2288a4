#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace plumbline::reports {

// Something that was asked for, and was not judged. A campaign with a gap does not pass.
//
// A run reports its own gaps in its line of results.jsonl. One of those is a gap of the campaign
// only if each judged seed of the scenario has it, unless its kind says otherwise. See
// sufficiency.h for the gaps that only the whole campaign shows.
struct Gap {
  enum class Kind : std::uint8_t {
    // -- Of runs.
    kBlindCheck,       // the user's check cannot fail
    kDataOutsideDisk,  // no loss of power reaches it; one seed is enough to show that
    kDurability,
    kCommand,  // a test command has not run
    kLoad,     // nothing ran during the faults
    // -- Of campaigns.
    kIndeterminateSeeds,
    kScenario,  // has no judged seed
    kFault,     // has never struck
    kProbe,
    kAssertion,
    kCrashPoints,
    kDamagedResults,
    kMissingShard,
  };

  Kind kind;
  std::string text;          // what is untested, and what to do
  std::string subject = {};  // tells the gaps of one kind apart, as the name of a command does
};

// In the order of Gap::Kind, as the files have them.
inline constexpr std::array<std::string_view, 13> kGapNames = {
    "blind-check",         "data-outside-disk", "durability",   "command", "load",
    "indeterminate-seeds", "scenario",          "fault",        "probe",   "assertion",
    "crash-points",        "damaged-results",   "missing-shard"};
static_assert(kGapNames.size() == static_cast<std::size_t>(Gap::Kind::kMissingShard) + 1);

constexpr std::string_view name_of(Gap::Kind kind) {
  return kGapNames[static_cast<std::size_t>(kind)];
}

constexpr std::optional<Gap::Kind> gap_kind_named(std::string_view name) {
  for (std::size_t i = 0; i < kGapNames.size(); ++i) {
    if (kGapNames[i] == name) return static_cast<Gap::Kind>(i);
  }
  return std::nullopt;
}

}  // namespace plumbline::reports
