#pragma once

#include <optional>
#include <vector>

#include "network/http1/events.h"
#include "nodes/controller/cache/cache.h"

namespace plumbline::client {

// Passes the bytes of one event stream of the controller to a cache. It has no I/O.
class StreamReader {
 public:
  // Drops what an earlier stream has left incomplete.
  explicit StreamReader(cache::Cache& cache);

  void receive(BytesView bytes) { events_.receive(bytes); }
  // Applies the events up to the next revision, and returns what has changed. None: that revision
  // has not arrived completely.
  std::optional<std::vector<cache::Update>> next();
  // The cache has all changes that were committed before the stream was opened.
  bool synced() const { return synced_; }
  // The stream is malformed. Nothing follows.
  bool failed() const { return failed_ || events_.failed(); }

 private:
  bool take(const http1::ServerEvent& event);

  cache::Cache& cache_;
  http1::EventReader events_;
  bool synced_ = false;
  bool failed_ = false;
};

}  // namespace plumbline::client
