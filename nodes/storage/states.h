#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "nodes/base/ids.h"
#include "nodes/world/disk.h"

namespace plumbline::storage {

// The folders of an engine's root: `<number>` is a state, and complete when it has the file
// CURRENT, which is written last. A loaded state has the file LOADED until it replaces the one
// before. `<number>.<n>` has the tables of a checkpoint of that state.
inline constexpr const char* kCurrent = "CURRENT";
inline constexpr const char* kLoaded = "LOADED";
inline constexpr const char* kSqliteDatabase = "state.db";

// A whole file, which is small. Blocks the thread.
Result<Bytes> read_file(Disk& disk, const std::string& path);
// 0 if the file is missing.
Result<std::uint64_t> file_bytes(Yield& yield, Disk& disk, const std::string& path);

std::string state_path(std::string_view root, std::uint64_t number);

// The number of the newest complete state that does not wait to replace another; 0 when there is
// none. Errors: those of the disk.
Result<std::uint64_t> newest_state(Yield& yield, Disk& disk, std::string_view root);
// The state that a start continues with; 0 if no folder has data, and then the folders are removed.
// If CURRENT is missing or empty, and only one content is possible, it is written again.
// Errors: kCorrupt, with the name of what is missing, and then nothing was changed.
Result<std::uint64_t> find_state(Yield& yield, Disk& disk, std::string_view root);
// Durably writes CURRENT, in one step.
Status mark_complete(Yield& yield, Disk& disk, const std::string& path, BytesView content);
// Whether a state was loaded and has not taken over, or a later one has replaced it.
bool is_obsolete(Disk& disk, std::string_view root, std::uint64_t state);
// Makes a folder with a number higher than all others, and `root` itself when it is missing.
Result<std::uint64_t> add_state(Yield& yield, Disk& disk, std::string_view root);
// Durably marks a state as loaded. Before its CURRENT is written.
Status mark_loaded(Yield& yield, Disk& disk, const std::string& path);
// Durably adds to that mark the entry of the log up to which the complete state reaches.
Status name_loaded(Yield& yield, Disk& disk, const std::string& path, LogIndex index);
// Before a start: lets the state take over that is named for this entry, if there is one.
Status resume_take_over(Yield& yield, Disk& disk, std::string_view root, LogIndex index);
// Durably removes that mark, if it is there.
Status unmark_loaded(Yield& yield, Disk& disk, const std::string& path);
// Removes a folder with its files, if it is there.
Status remove_folder(Yield& yield, Disk& disk, const std::string& path);
// Removes all folders but that of this state, or only those of earlier states.
enum class Others { kAll, kEarlier };
Status remove_others(Yield& yield, Disk& disk, std::string_view root, std::uint64_t state,
                     Others others);

}  // namespace plumbline::storage
