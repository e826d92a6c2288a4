#pragma once

#include "nodes/trace/trace.h"

// The trace records of disk calls.
namespace plumbline::sim::disk_records {

inline constexpr trace::Kind kRead{"disk.read",
                                   "reads {c} bytes of {a:name} at {b}, content {d:x}"};
inline constexpr trace::Kind kWrite{"disk.write",
                                    "writes {c} bytes to {a:name} at {b}, content {d:x}"};
inline constexpr trace::Kind kSync{"disk.sync", "syncs {a:name}, {b} bytes"};
inline constexpr trace::Kind kResize{"disk.resize", "{a:name} is now {b} bytes"};
inline constexpr trace::Kind kCreate{"disk.create", "creates {a:name}"};
inline constexpr trace::Kind kRemove{"disk.remove", "removes {a:name}"};
inline constexpr trace::Kind kRename{"disk.rename", "renames {a:name} to {b:name}"};
inline constexpr trace::Kind kHardLink{"disk.link", "links {a:name} as {b:name}"};
inline constexpr trace::Kind kMakeDirectory{"disk.make_directory", "makes directory {a:name}"};
inline constexpr trace::Kind kSyncDirectory{"disk.sync_directory", "syncs directory '{a:name}'"};
inline constexpr trace::Kind kReadAfterDamage{"disk.read_after_damage",
                                              "reads or maps {c} bytes of {a:name} at {b}"};
inline constexpr trace::Kind kReadFailed{"disk.read_failed",
                                         "a read of {a:name} at offset {b} fails"};
inline constexpr trace::Kind kWriteFailed{
    "disk.write_failed", "a write to {a:name} at offset {b} fails after {c} of {d} bytes"};
inline constexpr trace::Kind kSyncFailed{"disk.sync_failed", "a sync of {a:name} fails"};
inline constexpr trace::Kind kEvicted{
    "disk.evicted", "the pages of {a:name} whose sync has failed leave the page cache"};
inline constexpr trace::Kind kCallFailed{"disk.call_failed", "{b:name} of {a:name} fails"};
inline constexpr trace::Kind kFull{"disk.full", "no space for {a:name}"};
inline constexpr trace::Kind kCrashedInside{"disk.crashed_inside",
                                            "crashes during a disk call, after {a} of {b} parts"};

}  // namespace plumbline::sim::disk_records
