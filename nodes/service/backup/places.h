#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "network/http1/message.h"
#include "nodes/service/backup/slow_readers.h"
#include "nodes/world/world.h"

namespace plumbline::backup {

// Held for as long as a backup is sent.
struct Place {
  // Returns the result of `write()`, during which the backup waits for its client.
  template <class Write>
  bool send(const Write& write) {
    idle_since = clock.now();
    if (kept) kept->begin_wait();
    const bool is_sent = write();
    if (kept) kept->end_wait();
    if (is_sent) idle_since = Instant::never();
    return is_sent;
  }
  // Makes each call of `write` such a send().
  http1::WriteBody watch(http1::WriteBody write);

  const Clock& clock;
  std::size_t number = 0;     // from 0
  std::function<void()> end;  // makes that write fail; may be absent
  Instant idle_since = Instant::never();
  std::shared_ptr<KeptReader> kept = {};  // may be null
};

// A node sends only a few backups at a time, because each keeps the data of its moment on the disk.
class Places {
 public:
  static constexpr std::size_t kCount = 4;
  static constexpr const char* kRefusal =
      "4 backups are running, which is the limit of a node; repeat the request later";

  // For backups that keep nothing on this node's disk.
  explicit Places(World& world) : world_(world) {}
  // REQUIRES: this lives as long as the node.
  Places(World& world, SlowReaders::Store store)
      : world_(world), readers_(std::make_unique<SlowReaders>(world, std::move(store))) {}

  // If none is free, the backup whose client has read nothing for longest loses its place after
  // 10 s. This waits for that, and returns null as soon as all clients have read within 2 s.
  std::shared_ptr<Place> take(Yield& yield, std::function<void()> end);
  // REQUIRES: a server has passed the request to a handler, whose response holds the result.
  std::shared_ptr<Place> take(Yield& yield, const http1::Request& request);

 private:
  World& world_;
  std::unique_ptr<SlowReaders> readers_;  // may be null
  std::array<std::weak_ptr<Place>, kCount> places_;
};

}  // namespace plumbline::backup
