#pragma once

#include <cstdint>

#include "nodes/etcd/requests.h"

// Every member applies a write, but only one owes its client the response. If that is long, the
// answer of the state machine is only an *outline*: the request, and the response without its keys.
// The member that answers then reads those keys from the history.
namespace plumbline::etcd {

// The memory for the keys of a response that needs no outline. All members must use this number.
inline constexpr std::uint64_t kDirectResponseBytes = 64 << 10;

// `before` is the revision of the store before the request.
Bytes encode_outline(const Request& request, Revision before, BytesView response);
// REQUIRES: it is the answer to a command.
bool is_outline(const machine::Answer& answer);

struct FillLimits {
  std::uint64_t response_bytes = 0;
  std::uint64_t memory_bytes = 0;  // for the response and for sorting
};
// The whole response, from a state after the request whose first revision is `compacted`.
// Refusals: kResponseTooLarge; kCompacted, also if the bytes are no outline.
mvcc::Answer<Bytes> fill_outline(const mvcc::Backend& backend, std::int64_t compacted,
                                 BytesView outline, FillLimits limits);

}  // namespace plumbline::etcd
