#pragma once

#include <cstdint>

#include "nodes/ring/quorum/version.h"

namespace plumbline::quorum {

// Where a copy comes from that an owner is asked to store.
enum class Origin : std::uint8_t {
  kWriter,  // a write or its hint: perhaps no owner has seen this version
  kOwner,   // a read or a repair found it at an owner, under the present ring
};

// How far one node has come with removing tombstones. The three numbers are times of versions, and
// only grow: floor <= fence <= mark. No clock decides whether a step is safe.
struct Horizon {
  // Coordinators are asked to make no earlier versions.
  std::int64_t mark = 0;
  // The node takes no earlier version from a writer. Once all members have this fence, the set of
  // earlier versions is final, and repair gives each owner the last of them.
  std::int64_t fence = 0;
  // All members have finished that repair. Earlier tombstones are removed, and an earlier version
  // that the node does not hold was deleted or replaced.
  std::int64_t floor = 0;
  Duration waited;  // since the mark was set, by this node's clock

  // Sets a mark after the newest tombstone, and makes it the fence when it is `ttl` old.
  void pass_time(Duration elapsed, std::int64_t newest_tombstone, Duration ttl);
  void raise_fence(std::int64_t time);

  bool refuses(const Copy& copy, Origin origin) const;
  bool is_obsolete(const Copy& copy) const;
  // The answer for a key without a record. It outweighs a deleted value that another owner has sent
  // before the tombstone reached it.
  Copy absent() const { return {.version = {.time = floor}, .removed = {.time = floor}}; }

  friend bool operator==(const Horizon&, const Horizon&) = default;
};

}  // namespace plumbline::quorum
