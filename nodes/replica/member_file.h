#pragma once

#include <optional>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"
#include "nodes/raft/witness/past.h"
#include "nodes/world/disk.h"

namespace plumbline::replica {

// Has the replica that a node is, and its last starts. The format is in member_file.cc.
inline constexpr const char* kMemberFile = "member";

Bytes encode_past(const witness::Past& past);
std::optional<witness::Past> decode_past(BytesView bytes);

// Nothing if the file is missing, or if both of its copies are damaged.
Result<std::optional<witness::Past>> read_member_file(Yield& yield, Disk& disk);
// Durable on success. A crash leaves the old content or the new one. Only the first call needs
// space on the disk.
Status write_member_file(Yield& yield, Disk& disk, const witness::Past& past);

}  // namespace plumbline::replica
