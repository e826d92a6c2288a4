#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "nodes/base/ids.h"

namespace plumbline::quorum {

// How many owners of a key must answer.
struct Quorums {
  std::uint32_t read = 2;
  std::uint32_t write = 2;

  // Every read sees every write, and of two writes one sees the other.
  bool overlap(std::uint32_t owners) const {
    return read > 0 && write > 0 && read <= owners && write <= owners && read + write > owners;
  }
  friend bool operator==(const Quorums&, const Quorums&) = default;
};

// The nodes that have the copies of a key under one list of members.
struct Owners {
  std::vector<NodeId> nodes;
  Quorums quorums = {0, 0};

  bool has(NodeId node) const { return std::find(nodes.begin(), nodes.end(), node) != nodes.end(); }
  template <class Predicate>
  std::size_t count(Predicate holds) const {
    return static_cast<std::size_t>(std::count_if(nodes.begin(), nodes.end(), holds));
  }
  // This many owners include one of every write quorum, or of every read quorum.
  std::size_t meeting_writes() const { return nodes.size() - quorums.write + 1; }
  std::size_t meeting_reads() const { return nodes.size() - quorums.read + 1; }
};

// Where a key is read and written. A write needs a quorum of each.
struct Plan {
  Owners readers;
  Owners others;  // empty unless the key changes owners

  bool has(NodeId node) const { return readers.has(node) || others.has(node); }
};

}  // namespace plumbline::quorum
