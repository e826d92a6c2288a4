#pragma once

#include <cstddef>
#include <cstdint>

#include "nodes/etcd/mvcc/key_scan.h"

// The rules of a range, for any scan of its keys.
namespace plumbline::mvcc {

// The numbers of a key in a message, at most.
inline constexpr std::uint64_t kTakenKeyBytes = 64;
// For a key and value of this size in a response, which is copied once more into a message.
constexpr std::uint64_t memory_for(std::uint64_t bytes) { return 2 * bytes + 256; }

// Whether the filters of the request select the key that the scan is at.
bool passes(const RangeRequest& request, const KeyScan& scan);
std::size_t limit_of(const RangeRequest& request);
// Returns the memory of the keys in `response`. If that exceeds `bytes_max`, they are incomplete.
std::uint64_t read_sorted(const RangeRequest& request, KeyScan scan, std::uint64_t bytes_max,
                          RangeResponse& response);

}  // namespace plumbline::mvcc
