#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "network/wire/frame.h"
#include "network/wire/messages.pb.h"
#include "nodes/fiber/sync.h"
#include "nodes/fiber/write_window.h"
#include "nodes/world/clients.h"
#include "nodes/world/room.h"
#include "nodes/world/stall_limit.h"
#include "nodes/world/world.h"

namespace plumbline::replica {

class RequestObserver;

// One client's connection: replies leave in the order in which they are made, requests need not be
// answered in theirs. Shared by the two fibers that read and write it and by whatever waits to
// answer on it. Each request is answered once, so who leaves answers unread is read no further.
class Connection {
 public:
  using Handler = UniqueFunction<void(const std::shared_ptr<Connection>&, BytesView)>;
  // Null: this connection does not count.
  using Place = std::unique_ptr<ClientPlace>;
  // Requests taken whose answers have not left yet: an answer may hold a value of some megabytes.
  static constexpr std::size_t kOwedMax = 64;

  Connection(std::unique_ptr<Stream> stream, Place place);

  // Spawns the fibers. They end when the stream breaks or a frame is malformed, and otherwise when
  // the client has finished writing and all its requests are answered.
  // `received` was read from the stream already.
  static void serve(World& world, std::unique_ptr<Stream> stream, Handler handler, Place place = {},
                    Bytes received = {});
  // Queues a reply; nothing when the client has gone.
  void reply(wire::ClientReply reply);
  // If the node has no room for the reply, this drops it, and calls `repeat` when there is room.
  // `repeat` is absent if the request has had an effect. `room` is what it was given, or null.
  void reply_or_repeat(wire::ClientReply reply, Room room, UniqueFunction<void(Room)> repeat);
  // While the handler runs: the room of its request, which it keeps until it replies. May be null.
  const Room& room_of_request() const { return request_room_; }
  const Stream& stream() const { return *stream_; }
  // Sees each reply (port_observer.h). May be null.
  std::shared_ptr<RequestObserver>& observer() { return observer_; }
  // Calls `begin` when the window admits a command, or drops it because the connection has broken.
  // The commands of one connection keep their order.
  using Begin = UniqueFunction<void(const std::shared_ptr<Connection>&, WriteWindow::Pass)>;
  static void enter(const std::shared_ptr<Connection>& self, WriteWindow& window, std::size_t bytes,
                    Begin begin);

 private:
  // These four may rest.
  static void read_requests(Yield& yield, const std::shared_ptr<Connection>& self,
                            Handler& handler);
  bool owes_at_most(Yield& yield, std::size_t most);
  void write_replies(Yield& yield);
  // Nothing at the end of the requests.
  std::optional<Bytes> read_request(Yield& yield);
  // On a spare place, this refuses all but a request for the status.
  bool admit(BytesView bytes);
  bool write(Yield& yield, BytesView bytes);
  bool needs_room(std::size_t reply_bytes) const;
  void queue(wire::ClientReply reply, Room room);
  void repeat_next();

  struct Postponed {
    std::size_t bytes = 0;
    UniqueFunction<void(Room)> repeat;
    Room room = {};  // only the first one asks the budget
  };

  World* world_ = nullptr;  // set by serve()
  Place place_;
  std::unique_ptr<Stream> stream_;
  wire::FrameReader frames_;
  bool has_all_requests_ = false;
  std::optional<StallLimit> within_frame_;
  Room request_room_;
  fiber::Event work_;  // for the fiber that writes
  std::deque<Postponed> postponed_;
  bool is_repeating_ = false;  // a repeated request holds room for its reply
  fiber::Channel<HeldBytes> replies_;
  std::size_t unread_ = 0;  // bytes of replies that are not written yet
  std::size_t owed_ = 0;
  fiber::Event owes_less_;
  std::shared_ptr<RequestObserver> observer_;
  const Cancellation cancellation_ = Cancellation::make();
  std::list<Begin> entering_;
};

// The beginning of every reply.
wire::ClientReply reply_to(std::uint64_t request, wire::ClientReply::Result result);
// To a request that cannot be done anywhere; `why` is for a person.
wire::ClientReply invalid(std::uint64_t request, std::string why);

}  // namespace plumbline::replica
