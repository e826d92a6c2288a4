#pragma once

#include <string>

#include "sim/disk/file_call.h"

// How reports name calls and files. `folder` is the one in which the program starts.
namespace plumbline::crash {

// "$DATA/log", "./log" or "/var/lib/log", for a path of the disk.
std::string shown_path(const std::string& path, const std::string& folder);

// "write", "sync", "rename"
const char* name_of(sim::FileCall::Kind kind);
// "a write of 100 bytes at 4,096 to $DATA/log"
std::string describe_call(const sim::FileCall& call, const std::string& folder);

// The same for the files of one kind, in any checkout: "wal/*.log" for data/wal/000017.log.
std::string pattern_of(const std::string& path, const std::string& folder);
// The same for the calls of one kind: "write-of-wal/*.log".
std::string pattern_of(const sim::FileCall& call, const std::string& folder);
// The calls then have the same name and pattern, which take longer to compute.
inline bool has_same_target(const sim::FileCall& one, const sim::FileCall& other) {
  return one.kind == other.kind && one.path == other.path && one.to == other.to;
}

}  // namespace plumbline::crash
