#pragma once

#include <optional>

#include "network/wire/messages.pb.h"
#include "nodes/base/bytes.h"
#include "nodes/world/disk.h"

namespace plumbline::replica {

// Records how the node's store has begun: a wire::OriginFile, and its crc32c (little-endian).
inline constexpr const char* kOriginFile = "origin";

Bytes encode_origin_file(wire::OriginFile file);
std::optional<wire::OriginFile> decode_origin_file(BytesView bytes);

// A file that is missing or damaged gives an unknown origin, as in a directory of 0.3.0. Errors:
// those of the disk.
Result<wire::OriginFile> load_origin_file(Yield& yield, Disk& disk);
// An error gives an unknown origin too, so the caller must not write the result back.
wire::OriginFile read_origin_file(Yield& yield, Disk& disk);
// Durable on success. A crash leaves the old content or the new one.
Status write_origin_file(Yield& yield, Disk& disk, const wire::OriginFile& file);

// The cluster serves without waiting for further nodes.
void clear_listed(wire::Origin& origin);

// The directory now has a new store that an operator has asked for. Its next start sets the time.
void begin_on_purpose(wire::OriginFile& file);

}  // namespace plumbline::replica
