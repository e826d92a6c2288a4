#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <tuple>
#include <vector>

#include "network/http1/message.h"
#include "nodes/controller/store.h"
#include "nodes/service/watch/watches.h"
#include "nodes/service/watch/weak_table.h"
#include "nodes/world/room.h"

namespace plumbline::controller {

// The streams and long polls of one protocol. docs/stores/controller.md describes events and ids.
//
// A stream holds a position and no events: the newest ones are encoded once for all streams
// (nodes/service/watch), and older ones are read from the history, a page at a time.
class Feed final : public namespaces::Follower {
 public:
  // The data of an event "kv".
  using Encode = Bytes (*)(std::string_view space, const namespaces::Write&, Revision);
  struct Event {
    const char* name;
    Blob data;  // empty except for "kv"
    std::optional<Revision> id;
  };
  // Suspends while the client does not read. False: it is gone.
  using Send = std::function<bool(const std::vector<Event>&)>;

  struct Subscription {
    Access access;
    bool state = false;
    std::optional<Revision> since;
  };

  // REQUIRES: the store lives as long as the node, as this does.
  Feed(World& world, Store& store, Encode encode);

  void begin(const namespaces::Summary& summary) override;
  void follow(const namespaces::Changes& changes) override;

  // Decides whether a stream may begin, and where.
  std::optional<Refusal> accept(Yield& yield, Subscription& subscription);

  // After accept(), in steps that rest (Yield::rest). Ends when the client is gone, or with the
  // reason why this member cannot go on. The caller keeps `open`, which begins as zero.
  std::optional<Refusal> stream_or_rest(Yield& yield, const Subscription& subscription,
                                        const Send& send, watch::StreamId& open);
  // Waits until one of these keys has changed after `since`, or for `most`, or until the client of
  // `served` has left. After its end, the result returns the same again.
  using Steps = std::function<std::optional<Refusal>(Yield&)>;
  Steps wait_in_steps(const Access& access, const KeyRange& keys, Revision since, Duration most,
                      const http1::Request* served);

 private:
  struct Listener {
    fiber::Event woken;
    std::optional<Refusal> ended;
  };
  class Sender;
  class Poll;

  // For changes after the current revision.
  watch::StreamId listen(const std::string& space, const KeyRange& keys);
  void close(watch::StreamId id);
  std::optional<Refusal> check_room() const;
  // Streams that send the same events share their room. False: the budget has none.
  bool find_room(const watch::Page& page, Room& room);
  void wake_listeners();
  void send_heartbeats(Yield& yield);

  World& world_;
  Store& store_;
  const Encode encode_;
  watch::Watches watches_;
  // By the revision and key of the first event, and the size of all.
  watch::WeakTable<std::tuple<Revision, Bytes, std::size_t>, MemoryGrant> rooms_;
  std::map<watch::StreamId, Listener> listeners_;
  std::shared_ptr<const access::Rights> rights_;  // that the listeners have checked
};

}  // namespace plumbline::controller
