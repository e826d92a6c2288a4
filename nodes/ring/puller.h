#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "nodes/ring/local_repo.h"
#include "nodes/ring/remote_repo.h"

namespace plumbline::ring {

// Fetches the copies that another node has and this one lacks. Repairs, refills and changes of
// members all move their data this way.
class Puller {
 public:
  // All of them outlive this.
  Puller(World& world, LocalKVRepo& local, RemoteKVRepo& remote)
      : world_(world), local_(local), remote_(remote) {}

  // True: the view is still the same, and in their shared ranges this node has all that `source`
  // had at the call. One call at a time.
  bool pull(Yield& yield, NodeId source);
  std::uint64_t fetched() const { return fetched_; }

 private:
  std::optional<std::vector<std::size_t>> find_differences(Yield& yield, NodeId source);
  bool pull_rows(Yield& yield, NodeId source, Bytes from, const Bytes& until);
  std::optional<Message> ask(Yield& yield, NodeId source, const Message& request);
  Bytes first_row_of(std::size_t range) const;

  World& world_;
  LocalKVRepo& local_;
  RemoteKVRepo& remote_;
  std::uint64_t stamp_ = 0;  // at the call
  fiber::Event stored_;      // no page waits for the disk
  bool stored_all_ = true;
  std::uint64_t fetched_ = 0;
};

}  // namespace plumbline::ring
