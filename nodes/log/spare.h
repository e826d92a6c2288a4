#pragma once

#include <cstdint>
#include <string>

#include "nodes/base/result.h"
#include "nodes/world/disk.h"

// After a start, a member serves reads only when it has logged an election. Other processes may
// take all space that the reserve frees. So a file of zeros keeps space for one segment, and
// becomes that segment without being freed. It is also the last place for the record of a snapshot.
namespace plumbline::log {

// Makes the spare file, or takes an offer back. Errors: those of the disk, except for kNoSpace.
Status keep_spare(Yield& yield, Disk& disk, const std::string& directory, std::uint64_t bytes);
// From now on, a segment that finds no other space uses the spare file, if there is one.
Status offer_spare(Yield& yield, Disk& disk, const std::string& directory);
// For a log that is not opened again. Errors: as of keep_spare().
Status remove_spare(Yield& yield, Disk& disk, const std::string& directory);
// Renames an offered file to `path`. Errors: kNoSpace if there is none of at least this size.
Status take_spare(Yield& yield, Disk& disk, const std::string& directory, const std::string& path,
                  std::uint64_t bytes);

}  // namespace plumbline::log
