#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "network/etcd/messages.pb.h"
#include "network/http2/server.h"
#include "nodes/etcd/executor.h"
#include "nodes/etcd/state/live_state.h"
#include "nodes/etcd/watch/event_pages.h"
#include "nodes/fiber/sync.h"
#include "nodes/replica/group.h"
#include "nodes/service/watch/watches.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// etcd's service Watch, on any member: it reports what this member has applied.
class WatchService {
 public:
  // REQUIRES: all of them live as long as the node, as this does. The group has an etcd::Machine.
  WatchService(World& world, replica::Group& group, LiveState& live, Executor& executor,
               http2::Server& server, Duration progress_interval);

  struct Counts {
    std::uint64_t streams = 0;
    std::uint64_t watchers = 0;
    std::uint64_t events = 0;  // sent since the start
    std::uint64_t lagging_watchers = 0;
  };
  Counts counts() const;

 private:
  struct Stream {
    // The stream ends with this status.
    void end(http2::GrpcStatus with = {}) {
      if (!status) status = std::move(with);
      to_send.set();
      sent.set();
    }

    watch::StreamId id;
    access::Caller caller;
    std::uint64_t accounts_revision = 0;  // by which its watchers were checked
    fiber::Event to_send;                 // the core may have something to send, or the stream ends
    fiber::Event sent;                    // the core may take further requests, or the stream ends
    std::optional<http2::GrpcStatus> status;
    std::uint64_t watchers = 0;  // whose creation was sent, and whose end was not
  };

  http2::GrpcStatus serve(Yield& yield, http2::ServerCall& call);
  void read_requests(Yield& yield, http2::ServerCall& call, Stream& stream);
  void create(Yield& yield, Stream& stream, watch::Request request);
  const access::Accounts& accounts() const;
  bool may_read(const Stream& stream, const KeyRange& keys) const;
  void follow_accounts(Stream& stream);
  void wake_streams(Yield& yield);
  void report_progress(Yield& yield, Duration interval);
  void send_next(Yield& yield, http2::Call& call, Stream& stream);
  void send_history(Yield& yield, http2::Call& call, Stream& stream, const watch::Reading& reading);
  void send_pages(Yield& yield, http2::Call& call, Stream& stream, const Bytes& head,
                  std::vector<EventPages::Page> pages);
  void end_by_damage(Stream& stream, const Error& error);
  void count(Stream& stream, const watch::Response& response);
  // Without its events.
  Bytes encode(const watch::Response& response) const;

  World& world_;
  replica::Group& group_;
  LiveState& live_;
  Executor& executor_;
  EventPages pages_;
  std::map<watch::StreamId, std::shared_ptr<Stream>> streams_;
  std::uint64_t events_ = 0;
};

}  // namespace plumbline::etcd
