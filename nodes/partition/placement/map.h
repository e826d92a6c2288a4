#pragma once

#include <map>
#include <memory>

#include "network/partition/messages.pb.h"
#include "nodes/base/bytes.h"

namespace plumbline::placement {

// For each key, the newest partition that a client or a node has learned of.
class Map {
 public:
  // Null if none is known. Valid until the map changes.
  const mkv::Partition* find(BytesView key) const;
  // Replaces what is older. A wider partition stays for its other keys.
  void take(mkv::Partition partition);
  // The leader of the key's partition does not answer.
  void forget_leader(BytesView key);

 private:
  using Known = std::shared_ptr<mkv::Partition>;

  const Known& at(BytesView key) const;

  // Each stands for the keys up to the next one.
  std::map<Bytes, Known, std::less<>> pieces_{{Bytes(), nullptr}};
};

// host:port of the node that serves the partition; empty if it is not known.
Bytes address_of_leader(const mkv::Partition& partition);

}  // namespace plumbline::placement
