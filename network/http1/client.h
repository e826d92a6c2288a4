#pragma once

#include <memory>
#include <optional>
#include <string>

#include "network/http1/body_reader.h"
#include "network/http1/message.h"
#include "nodes/fiber/sync.h"
#include "nodes/world/world.h"

namespace plumbline::http1 {

// What became of a request.
struct Reply {
  enum class Fate {
    kNotSent,  // the server has not received it
    kSilent,   // the server may have received it, and no complete answer has arrived
    kAnswered,
  };
  Fate fate = Fate::kNotSent;
  int status = 0;  // 0: there was no answer, for the reason in `problem`
  Bytes body;
  Headers headers;  // with names in lower case
  std::string problem;

  // Empty if there is none. `name` is in lower case.
  const std::string& header(BytesView name) const;
};

// Sends requests to one server, one at a time, on a connection that it makes when it needs one.
class Client {
 public:
  Client(World& world, Address server, SizeLimits limits = {});
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Suspends until the whole answer has arrived. The answer must say how long it is, or come in
  // chunks. Of a request, only the method, the path, the query, the headers and the body are used.
  Reply call(Yield& yield, const Request& request, Instant deadline);
  // Suspends until the headers have arrived, on a connection of its own. The body, which may be
  // endless, follows by one of the two functions below. REQUIRES: call() is not used after this.
  Reply begin(Yield& yield, const Request& request, Instant deadline);
  // Further bytes of that body. Empty: the body or the connection has ended, or the time is over.
  Bytes read_decoded(Yield& yield, Instant deadline);
  // The bytes as they arrive, with the framing of any chunks, until the connection ends.
  Bytes read(Yield& yield, Instant deadline);

 private:
  // Shared with the fiber that connects and reads, which may end a little later than the client.
  struct Connection {
    std::unique_ptr<Stream> stream;
    bool ended = false;
    std::string problem;  // why it has ended
    Bytes received;
    std::optional<BodyReader> body;  // of the current answer; none if it ends with the connection
    fiber::Event changed;
    fiber::Event taken;  // there is room for further bytes
  };

  Reply ask(Yield& yield, const Request& request, Instant deadline);
  bool connect(Yield& yield, Instant deadline);
  static void receive(Yield& yield, Connection& connection);
  // False when the connection has ended, or the time is over.
  bool wait_for_bytes(Yield& yield, Instant deadline);
  Reply read_head(Yield& yield, Instant deadline);
  bool read_body(Yield& yield, Reply& reply, Instant deadline);
  // Ends the connection.
  Reply fail(Reply reply, std::string problem);
  void drop();

  World& world_;
  const Address server_;
  const SizeLimits limits_;
  std::shared_ptr<Connection> connection_;
  TaskId worker_;
};

// The same, on a connection for this request alone.
Reply ask(Yield& yield, World& world, const Address& server, const Request& request,
          Instant deadline);

}  // namespace plumbline::http1
