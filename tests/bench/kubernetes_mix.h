#pragma once

#include <cstdint>
#include <vector>

#include "tests/bench/etcd_calls.h"
#include "tests/bench/load.h"

namespace plumbline::bench {

// The requests of three Kubernetes API servers about ten kinds of objects. Lists and compactions
// come after a number of updates, so that a faster store does the same work for each operation.
class KubernetesMix {
 public:
  static constexpr std::uint64_t kKinds = 10;

  // REQUIRES: kKinds divides `objects`.
  KubernetesMix(StoreClients& clients, std::uint64_t objects);

  // Writes an object if it has the revision that the API server remembers, and otherwise retries.
  void update(const EtcdCall& call, std::uint64_t object);
  // Each API server watches each kind, with previous values. Returns when all watches exist.
  void begin_watches(const std::vector<Address>& servers);
  // An update, or now and then a list in pages or a compaction. REQUIRES: the watches have begun.
  void operate(const EtcdCall& call, std::uint64_t number);
  // Returns when the watchers have received every update. REQUIRES: no operation is running.
  void end_watches(const Address& server);

 private:
  struct Watcher {
    std::uint64_t kind = 0;
    std::int64_t revision = 0;  // zero until the watch exists
    bool has_ended = false;
  };

  void watch(Yield& yield, const Address& server, Watcher& watcher);
  void list(const EtcdCall& call, std::uint64_t kind);
  void compact(const EtcdCall& call);

  StoreClients& clients_;
  std::vector<std::int64_t> revisions_;  // of each object
  std::vector<Watcher> watchers_;
  std::vector<std::int64_t> listed_at_;  // the earliest revision that each open list may read
  std::int64_t newest_ = 0;
  std::int64_t compacted_ = 0;
  std::int64_t to_compact_ = 0;
  bool is_compacting_ = false;
};

}  // namespace plumbline::bench
