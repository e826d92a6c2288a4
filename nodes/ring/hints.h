#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "nodes/ring/local_repo.h"
#include "nodes/ring/remote_repo.h"
#include "nodes/ring/repair.h"

namespace plumbline::ring {

// Writes that an owner has not confirmed, kept on the coordinator's disk until that owner is back
// (R-ring-24). A hint counts in no quorum, and losing one is harmless: Repair finds the difference.
class Hints {
 public:
  // All of them outlive this.
  Hints(World& world, const Options& options, LocalKVRepo& local, RemoteKVRepo& remote,
        const Repair& repair)
      : world_(world), options_(options), local_(local), remote_(remote), repair_(repair) {}

  // Stores and delivers hints as long as the node runs.
  void run(Yield& yield);
  // The write of this call has ended. Each owner gets a hint unless it confirms the write soon.
  void expect(std::uint64_t call, const std::vector<NodeId>& owners, const Entry& entry);
  void confirm(std::uint64_t call, NodeId owner);
  std::uint64_t bytes() const { return bytes_; }

 private:
  struct Expected {
    Instant due;
    Bytes entry;
  };

  void count_stored(Yield& yield);
  void store_overdue(Yield& yield);
  // Returns whether no hint for the owner is left.
  bool deliver(Yield& yield, NodeId owner);

  World& world_;
  const Options& options_;
  LocalKVRepo& local_;
  RemoteKVRepo& remote_;
  const Repair& repair_;
  std::map<std::pair<std::uint64_t, NodeId>, Expected> expected_;
  std::set<NodeId> owners_;  // with hints on the disk
  std::uint64_t bytes_ = 0;  // expected and on the disk
};

}  // namespace plumbline::ring
