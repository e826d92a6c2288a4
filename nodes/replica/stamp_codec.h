#pragma once

#include <optional>

#include "nodes/base/bytes.h"
#include "nodes/raft/witness/stamp.h"

namespace plumbline::replica {

// The stamp, and then `message`, which is a wire::PeerMessage or empty. Together they are again a
// wire::PeerMessage.
Bytes put_stamp(const witness::Stamp& stamp, BytesView message);

// Removes the stamp from the beginning of `payload`. Nothing if it has none.
std::optional<witness::Stamp> take_stamp(BytesView& payload);
// What follows the stamp, which is not decoded.
BytesView without_stamp(BytesView payload);

}  // namespace plumbline::replica
