#pragma once

#include <cstdint>

#include "nodes/etcd/mvcc/store.h"
#include "nodes/machine/answer.h"
#include "nodes/world/memory_budget.h"

// Responses to reads within a limit of memory.
namespace plumbline::etcd {

// Protobuf has no longer messages.
inline constexpr std::uint64_t kResponseBytesMax = (std::uint64_t{1} << 31) - 1024;

// A RangeRequest or TxnRequest with a limit as mvcc::Reading describes it.
Bytes with_read_limit(BytesView message, std::uint64_t bytes_max, bool ends_early);
// The limit of such a message, or kResponseBytesMax if it has none.
mvcc::Reading reading_of(BytesView message);

// Whether it is a range in the order of keys.
bool is_written_directly(const mvcc::Operation& operation);
// As execute() in requests.h. Keys and values are copied once, from the records to the response.
// REQUIRES: is_written_directly(range).
machine::Answer answer_range(mvcc::Store& store, const mvcc::Operation& range,
                             mvcc::Reading reading);

}  // namespace plumbline::etcd
