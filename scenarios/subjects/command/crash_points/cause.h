#pragma once

#include <cstdint>
#include <functional>
#include <optional>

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
};

// Whether a disk is wrong for the acknowledgements of this point.
using IsWrong = std::function<bool(const sim::DiskState&, std::size_t point)>;

// Takes back parts of the loss, for as long as the disk stays wrong. Without `is_wrong`, it blames
// the first loss of each sort. REQUIRES: `crashed` is a wrong disk of this point.
Cause find_cause(CallLog& log, std::size_t point, const CrashedDisk& crashed,
                 const IsWrong& is_wrong);

}  // namespace plumbline::crash
