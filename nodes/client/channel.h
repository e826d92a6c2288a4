#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "network/wire/messages.pb.h"
#include "nodes/base/ids.h"
#include "nodes/client/server.h"
#include "nodes/fiber/sync.h"
#include "nodes/world/world.h"

namespace plumbline::client {

// The result of one request that was sent once.
struct Attempt {
  enum class Result {
    kReplied,
    kNotSent,  // no byte left this client: the request certainly has no effect
    kSilent,   // no answer: the request may have taken effect, or may yet
  };
  Result result = Result::kNotSent;
  wire::ClientReply reply;
  std::string problem;  // kNotSent: why there is no connection; empty after a timeout
};

// For the simulator's ledger (nodes/base/ledger_marks.h).
void mark_request(const void* handle, const Server& server, const wire::ClientRequest& request);
void mark_reply(const void* handle, const wire::ClientReply& reply);

// The position in `servers` of the leader that the reply names, if the list has that node.
std::optional<std::size_t> leader_in(const wire::ClientReply& reply,
                                     const std::vector<Server>& servers);

// A connection to one server, with one request at a time.
class Channel {
 public:
  Channel(World& world, Server server);
  ~Channel();

  const Server& server() const { return server_; }
  // Connects if there is no connection, until `connect_by` at the latest. Then sends the request
  // and waits until `deadline` for the answer with its id.
  Attempt call(Yield& yield, const wire::ClientRequest& request, Instant deadline,
               Instant connect_by = Instant::never());
  // The connection can be used for another call.
  bool healthy() const { return state_ != nullptr && !state_->broken; }

 private:
  // Shared with the fibers that connect and read, which may end a little later than the channel.
  struct State {
    std::unique_ptr<Stream> stream;
    bool broken = false;
    std::string problem;        // why the connection was not made
    std::uint64_t awaited = 0;  // the id of the request that waits for its answer
    std::optional<wire::ClientReply> reply;
    fiber::Event changed;
  };

  bool connect(Yield& yield, Instant deadline);
  void write(Yield& yield, const Bytes& bytes, Instant deadline);
  static void read_replies(Yield& yield, const std::shared_ptr<State>& state);
  void drop();

  World& world_;
  Server server_;
  std::shared_ptr<State> state_;
  TaskId worker_;
};

}  // namespace plumbline::client
