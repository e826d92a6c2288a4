#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "scenarios/subjects/command/crash_points/call_log.h"

namespace plumbline::crash {

// Why the disk of a loss of power is wrong. The numbers are indexes of CallLog::calls().
struct Cause {
  // The disk is wrong although it has lost nothing, from this call on.
  std::optional<std::size_t> unsafe_since;
  // Otherwise one of these is lost, or both: a change of the journal; bytes of a write.
  std::optional<std::size_t> lost_change;
  std::optional<std::size_t> lost_write;
  std::optional<sim::Losses::Bytes> lost_bytes;  // of the file of that write, if it has a name

  std::set<std::size_t> calls() const;  // those of the three numbers
};

// The call that has made the change of the journal with this number.
std::optional<std::size_t> call_of_change(const CallLog& log, std::uint64_t number);

// One of the losses of a disk.
struct Suspect {
  Cause cause;
  sim::CrashCase alone;  // the least case with that loss
};

// The files of `crashed` that have lost bytes, and then its lost changes, the oldest first. `disk`
// is that of the point. It runs no check.
std::vector<Suspect> list_suspects(const CallLog& log, std::size_t point,
                                   const sim::DiskState& disk, const CrashedDisk& crashed);

// The name of a cause if that has been reported already, and otherwise "".
using NameIfKnown = std::function<std::string(const Cause&)>;
// Whether a disk is wrong for the acknowledgements of this point.
using IsWrong = std::function<bool(const sim::DiskState&, std::size_t point)>;

// Takes back parts of the loss, for as long as the disk stays wrong. Without `is_wrong`, it blames
// the first loss of each sort. A known cause is tried first, and suffices if its losses alone make
// the disk wrong. REQUIRES: `crashed` is a wrong disk of this point.
Cause find_cause(CallLog& log, std::size_t point, const CrashedDisk& crashed,
                 const IsWrong& is_wrong, const NameIfKnown& name_if_known);

}  // namespace plumbline::crash
