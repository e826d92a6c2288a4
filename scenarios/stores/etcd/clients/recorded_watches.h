#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "network/etcd/messages.pb.h"
#include "network/http2/client.h"
#include "nodes/client/server.h"
#include "nodes/world/world.h"
#include "scenarios/client/recorder.h"
#include "scenarios/stores/etcd/clients/gateway_client.h"

namespace plumbline::scenarios {

// What a watch asks for; see checker/history/FORMAT.md.
struct WatchWish {
  std::string key;
  std::string end;
  std::int64_t start = 0;  // 0: from now on
  bool prev_kv = false;
  bool fragment = false;
  bool no_puts = false;
  bool no_deletes = false;
  bool progress = false;  // reports at intervals
  std::int64_t end_revision = 0;
};

// The watches of one client, all on one stream. Each is recorded. When the stream ends, they go on
// at the next server, as further operations. Like etcd's Go client, they continue after the
// revision of their last event or report of progress, even if that report is older than an earlier
// event.
class RecordedWatches {
 public:
  using Pause = UniqueFunction<Duration()>;

  // Makes a pause after each response. REQUIRES: there is a server.
  RecordedWatches(World& world, std::vector<client::Server> servers, Recorder& recorder,
                  std::int64_t client, Pause pause);

  // Later streams go through the JSON gateway, unless the style is zero. Each request then needs
  // a new stream.
  void set_json_style(std::uint64_t style) { json_style_ = style; }

  void add(Yield& yield, WatchWish wish);
  // One of them, which `number` selects.
  void cancel(Yield& yield, std::uint64_t number);
  void ask_for_progress(Yield& yield);
  // Asks, and waits until an answer arrives or the stream ends. It does not wait if a watch may
  // start in the future, because the answer then needs further writes. The store has reached
  // `newest`.
  void wait_for_progress(Yield& yield, std::int64_t newest);
  // Leaves the stream, and goes on at the server with this position.
  void move_to(std::size_t position);
  // Ends all watches.
  void end();

  std::size_t count() const { return watches_.size(); }

 private:
  using Id = std::int64_t;
  struct Watch {
    WatchWish wish;                    // with the first revision that it lacks, as far as known
    std::optional<std::size_t> index;  // of its operation, from the request on
    bool created = false;              // by the server that has the stream now
    // Of its next request. Only the bug of a server makes it less than wish.start.
    std::int64_t sent_start = 0;
  };

  void run(Yield& yield);
  void read(Yield& yield, StoreStream& stream);
  void request_all(Yield& yield);
  void request(Yield& yield, Id id, Watch& watch);
  void receive(const etcdserverpb::WatchResponse& response);
  // False when the watch has ended.
  bool receive(Watch& watch, const etcdserverpb::WatchResponse& response);
  void receive_events(Watch& watch, const etcdserverpb::WatchResponse& response);
  void receive_progress(Watch& watch, std::int64_t revision);
  void note(const Watch& watch, const char* kind, std::int64_t revision);
  void close(Watch& watch);
  void send(Yield& yield, const etcdserverpb::WatchRequest& message);

  World& world_;
  std::vector<client::Server> servers_;
  Recorder& recorder_;
  std::int64_t client_;
  Pause pause_;
  std::size_t at_ = 0;
  std::map<Id, Watch> watches_;
  Id last_id_ = 0;
  std::int64_t newest_ = 0;  // revision in any response
  std::uint64_t json_style_ = 0;
  bool running_ = false;
  bool awaits_progress_ = false;
  NodeId server_;                        // of the stream
  std::shared_ptr<StoreStream> stream_;  // nullptr while there is none
};

}  // namespace plumbline::scenarios
