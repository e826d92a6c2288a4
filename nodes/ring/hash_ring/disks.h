#pragma once

#include <cstdint>
#include <map>

#include "nodes/ring/hash_ring/progress.h"

// What the disks in a view show about lost data.
//
// Suppose that all three owners of a key start on empty directories. They agree that the key is
// absent, and so would the founders of a new ring. The view tells the two apart: a founder is on
// its first disk, and these nodes are not. So they wait for their former disks, or for an operator.
namespace plumbline::hash_ring {

using Disks = std::map<std::uint64_t, NodeId>;

// Two entries of a view are no disks.
// This one stands for an earlier disk of which only the discovery's record knows.
std::uint64_t unknown_disk_of(NodeId node);
// A disk that is not its node's first adds this one before it counts in quorums.
std::uint64_t mark_of_whole(std::uint64_t disk);

bool has_had_other_disk(const Disks& disks, NodeId node);
// Whether `theirs` shows that the node has been whole on a disk of which `own` does not know that.
bool was_whole_elsewhere(const Disks& own, const Disks& theirs, NodeId node);

enum class Lack : std::uint8_t {
  kNothing,
  kAnswers,  // an owner that has not reported may have the data
  kData,     // acknowledged writes may be only on disks that no node runs on
  kBackup,   // the ring was restored, but no owner of some range has restored the backup
};

// What the ranges of `self` lack, if only the nodes of `reports` count. These include `self`.
// With N = 3 and W = 2, one replaced disk beside two whole ones gives kNothing. Two replaced disks
// give kAnswers until all owners have reported, and then kData: a write may be on just those two.
Lack find_lack(const Layout& layout, const Disks& disks, NodeId self,
               const std::map<NodeId, Report>& reports);

}  // namespace plumbline::hash_ring
