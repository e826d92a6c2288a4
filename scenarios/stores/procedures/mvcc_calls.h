#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "scenarios/stores/procedures/store_kind.h"

// What an operator sends to the JSON gateway of an MVCC store. Each returns whether it has
// succeeded.
namespace plumbline::procedures {

// A lease of zero is none.
bool put_all(const Call& call, std::span<const std::string> keys, const std::string& value,
             std::int64_t lease);

enum class Deletion : std::uint8_t { kSingleKeys, kRange, kRangeInTransaction };
// With one request. REQUIRES: the keys are sorted, and a range from the first to the last has no
// others.
bool delete_all(const Call& call, std::span<const std::string> keys, Deletion how);

bool grant_lease(const Call& call, std::int64_t lease, Duration ttl);
bool revoke_lease(const Call& call, std::int64_t lease);
bool compact_and_defragment(const Call& call);

}  // namespace plumbline::procedures
