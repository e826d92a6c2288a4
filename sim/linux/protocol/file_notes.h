#pragma once

#include <cstdint>
#include <string>
#include <type_traits>
#include <vector>

#include "sim/linux/debug/frames/frames.h"
#include "sim/linux/protocol/note_encoding.h"

// The notes of Note::Topic::kFiles. Paths are those of the simulated disk.
//
// An id numbers a file within one incarnation, from its Restore or Create until its Forget. Each
// request gets one Done, unless the host ends first.
namespace plumbline::supervisor::file_note {

// A file by its id, or a directory by its path and the id 0.
struct Target {
  std::uint64_t id;
  std::string path;
};
struct Extent {
  std::int64_t from;
  std::int64_t to;
};
struct Piece {
  std::int64_t offset;
  std::string bytes;
};
struct Attributes {
  std::uint32_t mode;  // as in st_mode; 0 if a directory's is not known
  std::uint32_t user;
  std::uint32_t group;
  std::uint32_t flags;  // of chattr
  std::int64_t modified_ns;
  std::uint64_t number;  // of its inode
  std::vector<Extent> preallocated;
};
// What a sync names.
struct Scope {
  bool is_data_only = false;
  std::int64_t from = 0;
  std::int64_t to = INT64_MAX;
};

// ---- To the simulator

// The bytes of a symbolic link are its target. A file of O_TMPFILE has no path.
struct Create {
  Target file;
  Attributes attributes;
  std::string bytes;
  bool is_of_machine;  // and so durable already
};
struct Link {
  std::uint64_t id;
  std::string path;
};
struct Remove {
  std::string path;
};
// The image or the machine has a file at this path, and the disk has an equal one. From now on,
// only the disk decides what is there, so that a removal lasts.
struct Whiteout {
  std::string path;
  bool has_folder = false;  // at a start: the disk has a folder there
};
struct Rename {
  std::string from;
  std::string to;
  bool is_exchange;
};
// The file has no name, and no process has it open.
struct Forget {
  std::uint64_t id;
};
struct Write {
  std::uint64_t id;
  std::int64_t offset;
  std::string bytes;
  bool is_direct;
};
// A page of a mapping that may have changed.
struct MappedPage {
  std::uint64_t id;
  std::int64_t offset;
  std::string bytes;
  bool is_first;  // of those that one look at the mapping has found
};
struct Resize {
  std::uint64_t id;
  std::int64_t size;
};
struct Allocate {
  std::uint64_t id;
  std::int64_t size_min;
};
struct Punch {
  std::uint64_t id;
  Extent range;
};
struct ReplaceEnd {
  std::uint64_t id;
  std::int64_t offset;
  std::int64_t size;
  std::vector<Piece> pieces;
};
struct SetAttributes {
  Target file;
  Attributes attributes;
};
struct Touch {
  Target file;
  std::int64_t modified_ns;
};
struct SpaceUsed {
  std::int64_t bytes;
};
struct NoSpace {
  Target file;
};
// Or a mapping. Only with Mount::reports_reads.
struct Read {
  std::uint64_t id;
  Extent range;
};
struct ReadFailed {
  std::uint64_t id;
  std::int64_t offset;
};
struct WriteFailed {
  std::uint64_t id;
  std::int64_t offset;
  std::int64_t size;
};
// Only with Mount::reports_callers: the stack of the call that the next note reports.
struct Caller {
  std::vector<frames::Frame> frames;
};
// To a file that no loss of power reaches.
struct StrayWrite {
  std::string absolute_path;
};

// ---- Requests to the simulator

struct Sync {
  Target file;
  Scope scope;
  std::uint64_t request = 0;
};
struct SyncAll {
  std::uint64_t request = 0;
};
// From a client.
struct SyncServers {
  std::int64_t server;  // or 0 for all
  std::uint64_t request = 0;
};
// Lets the time of one write pass. A fault with this trigger may strike before.
struct Wait {
  Target file;
  std::string moment;  // may be empty
  std::uint64_t request = 0;
};
// Drops the pages of failed syncs from the cache.
struct Evict {
  std::uint64_t id;
  std::uint64_t request = 0;
};

// Interrupts a step, which goes on after the answer, a Contents. No simulated time passes.
struct AskContents {
  std::uint64_t id;
  Extent range;
};

using ToSimulator =
    Vocabulary<Note::Topic::kFiles, AskContents, Create, Link, Remove, Rename, Forget, Write,
               MappedPage, Resize, Allocate, Punch, ReplaceEnd, SetAttributes, Touch, SpaceUsed,
               NoSpace, Read, ReadFailed, WriteFailed, Caller, StrayWrite, Sync, SyncAll,
               SyncServers, Wait, Evict, Whiteout>;

template <class FileNote, class... Kinds>
inline constexpr bool kIsAnyOf = (std::is_same_v<FileNote, Kinds> || ...);
template <class FileNote>
inline constexpr bool kHasCaller =
    kIsAnyOf<FileNote, Create, Link, Remove, Rename, Write, Resize, Allocate, Punch, ReplaceEnd,
             SetAttributes, NoSpace, WriteFailed, Sync, SyncAll>;

// ---- To the supervisor

// The first note of a server. Its Whiteout notes follow, and then those of Restore and Link,
// parents first.
struct Mount {
  std::uint64_t order_of_names;  // a seed that is the same for each start
  bool reports_reads;
  bool has_observer = false;  // see hosts::Options::before_file_call
  // See sim::CallFailure.
  std::int64_t failing_write = -1;
  bool fails_for_space = false;
  bool reports_callers = false;
  bool may_have_late_files = false;
};
struct Restore {
  std::uint64_t id;  // 0 for a directory
  std::string path;
  Attributes attributes;
  std::int64_t size;
  std::vector<Extent> written;
  std::vector<Piece> pieces;  // all other bytes are zeros
  bool has_lost_pages;
  bool is_late = false;  // it has no pieces; see AskContents
};
struct Contents {
  std::vector<Piece> pieces;  // all other bytes of the range are zeros
};
struct Condition {
  std::int64_t capacity;
  bool is_full;
  std::uint32_t read_error_ppm;
  std::uint32_t write_error_ppm;
  bool operator==(const Condition&) const = default;
};
struct Done {
  std::uint64_t request;
  bool has_failed;
  std::vector<Piece> evicted;  // what the disk has in place of these pages
};

using ToSupervisor =
    Vocabulary<Note::Topic::kFiles, Mount, Restore, Link, Condition, Done, Whiteout, Contents>;

}  // namespace plumbline::supervisor::file_note
