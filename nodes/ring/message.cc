#include "nodes/ring/message.h"

#include <set>

namespace plumbline::ring {

// Fixed members have no identity before protocol 2. Once they have all met, the numbers of their
// disks tell two rings apart. One common number proves nothing: an empty node sends its own to all.
bool is_other_ring(const View& own, const View& theirs) {
  if (own.record.ring != theirs.record.ring) return true;
  if (own.record.identity != 0 && theirs.record.identity != 0) {
    return own.record.identity != theirs.record.identity;
  }
  if (own.record.ring != hash_ring::fixed_ring_of(own.record)) return false;
  std::set<NodeId> in_own;
  std::set<NodeId> in_theirs;
  std::set<NodeId> in_common;
  for (const auto& [disk, node] : own.disks) in_own.insert(node);
  for (const auto& [disk, node] : theirs.disks) {
    in_theirs.insert(node);
    if (own.disks.contains(disk)) in_common.insert(node);
  }
  const std::set<NodeId> all = own.record.nodes();
  return in_own == all && in_theirs == all && 2 * in_common.size() < all.size();
}

}  // namespace plumbline::ring
