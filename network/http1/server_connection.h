#pragma once

#include <memory>
#include <optional>

#include "network/http1/departure.h"
#include "network/http1/presence.h"
#include "network/http1/server.h"
#include "nodes/fiber/sync.h"
#include "nodes/world/stall_limit.h"
#include "nodes/world/time_limit.h"

namespace plumbline::http1 {

// One client of a Server. Its task rests whenever it waits for the client's bytes.
class ServerConnection {
 public:
  ServerConnection(Server& server, std::unique_ptr<Stream> stream, Bytes&& received,
                   Server::Place place);

  // The body of the task.
  void serve(Yield& yield);

 private:
  struct Exchange {
    ServedRequest request;
    std::optional<Response> response = {};
    bool has_sent_head = false;
    bool is_last = false;
  };

  void receive(Yield& yield);
  void receive_head(Yield& yield);
  void receive_body(Yield& yield, BodyReader& body);
  void read(Yield& yield, std::size_t most);
  bool is_from_peer(const std::string& path) const;
  void make_response(Yield& yield, Exchange& exchange);
  void answer(Yield& yield, Exchange& exchange);
  bool write(Yield& yield, BytesView bytes);
  // Writes all but a streamed body.
  bool write_answer(Yield& yield, Exchange& exchange);
  bool write_chunks(Yield& yield, const Response& response);
  void close();

  Server& server_;
  World& world_;
  const std::unique_ptr<Stream> stream_;
  const Server::Place place_;
  std::optional<RequestReader> reader_;  // absent after the last answer
  std::optional<Instant> head_end_;
  // One of these two limits the next read.
  std::optional<TimeLimit> limit_;
  std::optional<StallLimit> within_body_;
  fiber::Event has_room_;
  Room room_;  // of the current request
  std::optional<Exchange> exchange_;
  std::optional<Presence> presence_;  // of that exchange
  bool has_ended_ = false;
};

}  // namespace plumbline::http1
