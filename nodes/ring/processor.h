#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "nodes/fiber/sync.h"
#include "nodes/fiber/write_window.h"
#include "nodes/ring/local_repo.h"
#include "nodes/ring/quorum/operation.h"
#include "nodes/ring/remote_repo.h"

namespace plumbline::ring {

class Hints;

struct Answer {
  quorum::Outcome outcome = quorum::Outcome::kUnknown;  // never kOpen
  quorum::Copy copy;                                    // when done: what was read or written
  bool lacks_space = false;                             // why a write was not done
  bool is_overloaded = false;  // it has failed at the limit of open requests
  bool is_shed = false;        // the write window has refused it
};

// Reads and writes keys for clients on the nodes that have their copies. Each node can do it for
// each key (R-ring-11).
class Processor {
 public:
  // All of them outlive this.
  Processor(World& world, const Options& options, LocalKVRepo& local, RemoteKVRepo& remote,
            Hints& hints);

  // REQUIRES: key and value are within kKeyBytesMax and kValueBytesMax.
  Answer get(Yield& yield, const Bytes& key);
  Answer add_or_update(Yield& yield, const Bytes& key, Bytes value);
  Answer remove(Yield& yield, const Bytes& key);
  const Counts& metrics() const { return counts_; }
  // `listener` is called when a read or write begins. The function that it returns gets the copy
  // that was read or written, if the operation succeeds.
  using Done = std::function<void(const quorum::Copy&)>;
  using Listener = std::function<Done(const Bytes& key, bool writes)>;
  void on_begin(Listener listener) { listener_ = std::move(listener); }

  // See quorum::Horizon.
  void receive_mark(std::int64_t mark) { clock_.advance_to(mark); }

 private:
  Answer run(Yield& yield, const Bytes& key, quorum::Operation operation, std::size_t bytes = 0);
  // Returns false if it has stopped because the owners lack space.
  bool coordinate(Yield& yield, const Bytes& key, quorum::Operation& operation, Instant end);
  void ask_silent(RemoteKVRepo::Call& call, const Bytes& key, const quorum::Operation& operation);

  World& world_;
  const Options& options_;
  LocalKVRepo& local_;
  RemoteKVRepo& remote_;
  Hints& hints_;
  quorum::HybridClock clock_;
  // For each open operation, by its call: set when its phase or the view has changed.
  std::map<std::uint64_t, fiber::Event> open_;
  Counts counts_;
  Listener listener_;
  WriteWindow window_{world_};
};

}  // namespace plumbline::ring
