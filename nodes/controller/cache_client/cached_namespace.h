#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "nodes/controller/cache/backlog.h"
#include "nodes/controller/cache/cache.h"
#include "nodes/controller/cache_client/controller_requests.h"
#include "nodes/controller/cache_client/namespace_json.h"
#include "nodes/fiber/sync.h"
#include "nodes/world/world.h"

namespace plumbline::client {

// When the changes of other clients are fetched. A call that needs them fetches them in any mode.
enum class Sync { kStream, kPolling, kOnDemand };

struct NamespaceOptions {
  ControllerOptions controller;
  std::string name;
  Sync sync = Sync::kStream;
  // The time between two polls. Also the silence after which a stream is replaced: the controller
  // confirms at least every 2 s that a stream is up to date.
  Duration refresh_interval = seconds(5);
  std::size_t backlog_bytes = 16u << 20;
  cache::View start;  // a copy to continue from
  // Called when view() has changed, before a call returns that depends on it. It must not suspend.
  UniqueFunction<void(const cache::View&)> publish = {};
};

struct NamespaceOutcome {
  Ending ending = Ending::kOk;
  std::string problem;
  // With kOk: the value that was read or computed, and the revision of the key or of the write.
  std::optional<cache::Value> value;
  Revision revision;

  bool ok() const { return ending == Ending::kOk; }
};

// A namespace of the controller, with a copy of all its keys. An event stream keeps the copy up to
// date; writes go to the controller. Any number of calls may be under way.
class CachedNamespace {
 public:
  // Begins to load the copy.
  CachedNamespace(World& world, NamespaceOptions options);
  // REQUIRES: no call is under way.
  ~CachedNamespace() { world_.tasks.cancel(follower_); }
  CachedNamespace(const CachedNamespace&) = delete;
  CachedNamespace& operator=(const CachedNamespace&) = delete;

  const cache::View& view() const { return cache_.view(); }
  NamespaceOutcome wait_until_loaded(Yield& yield, Instant deadline);
  // Waits until the copy has all changes that were committed before this call.
  NamespaceOutcome refresh(Yield& yield, Instant deadline);
  // Answers from the copy if the key is there. Otherwise it asks the controller, or ends at once
  // with kUnreachable while that is known to be down.
  NamespaceOutcome get(Yield& yield, const std::string& key, Instant deadline);

  // All writes take effect together, or none does.
  NamespaceOutcome write(Yield& yield, std::vector<KeyWrite> writes, Instant deadline);
  NamespaceOutcome increment(Yield& yield, const std::string& key, std::int64_t delta,
                             Instant deadline);

  // From now on, changes are kept for next_updates(), also those of this client.
  void subscribe() { subscribed_ = true; }
  // Suspends until there are some; view() has them already. Empty after close().
  std::vector<cache::Update> next_updates(Yield& yield);
  // Stops following the controller. Calls that are under way still end by their deadlines.
  void close();

 private:
  void follow(Yield& yield);
  http1::Request stream_request() const;
  // Reads one stream until it ends or is not needed. True if it has brought the copy up to date.
  bool read_stream(Yield& yield, std::size_t member);
  void announce(std::vector<cache::Update> updates);
  void publish_view();
  NamespaceOutcome wait_for_revision(Yield& yield, Revision revision, Instant deadline);
  void catch_up_with(Yield& yield, const NamespaceOutcome& comparison, Instant deadline);
  std::string path(const char* route) const;

  World& world_;
  NamespaceOptions options_;
  ControllerRequests requests_;
  cache::Cache cache_;
  std::uint64_t store_of_view_ = 0;                 // zero: not known
  std::optional<NamespaceOutcome> stream_failure_;  // why the last stream could not be opened
  fiber::Event wanted_;                             // a call waits for the stream
  std::shared_ptr<fiber::Event> published_ = std::make_shared<fiber::Event>();  // set once
  cache::Backlog backlog_;
  fiber::Event announced_;
  bool subscribed_ = false;
  TaskId follower_;
};

}  // namespace plumbline::client
