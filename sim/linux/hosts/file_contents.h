#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/disk/disk_state.h"
#include "sim/linux/protocol/file_notes.h"

// Translates between the files of a simulated disk and the notes about them.
namespace plumbline::hosts {

namespace file_note = supervisor::file_note;

sim::Attributes stored(const file_note::Attributes& attributes);
// With the bytes of the cache. With `may_be_late`, a large file leaves those to contents_note().
file_note::Restore restore_note(std::uint64_t id, const std::string& path, const sim::Name& name,
                                bool may_be_late);
file_note::Contents contents_note(const sim::Inode& file, file_note::Extent range);
// The runs of sectors in which `bytes` at `offset` differ from the file.
std::vector<file_note::Piece> changed_sectors(const sim::Inode& file, std::int64_t offset,
                                              std::string_view bytes);
// What the disk has in the sectors that a failed sync has left only in the cache.
std::vector<file_note::Piece> lost_sectors_on_disk(const sim::Inode& file);

}  // namespace plumbline::hosts
