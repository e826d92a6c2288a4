#pragma once

#include <string>
#include <string_view>

#include "nodes/base/result.h"
#include "nodes/world/disk.h"

// Without its newest segment, a log looks like a shorter log. So the name of an empty file records
// which segment is the newest (FORMAT.md).
namespace plumbline::log {

inline constexpr std::string_view kNewestPrefix = "newest-";

// Changes nothing. Errors: kCorrupt, with the reason kNewestSegmentLost, if that segment
// is missing or empty; those of the disk.
Status check_newest_segment(Yield& yield, Disk& disk, const std::string& directory);

// Records it durably. On a full disk an earlier record may stay. REQUIRES: the names of all
// segments are durable.
Status record_newest_segment(Yield& yield, Disk& disk, const std::string& directory);

}  // namespace plumbline::log
