#include "network/http1/server_connection.h"

#include <algorithm>
#include <array>
#include <utility>

#include "network/http1/effect.h"
#include "network/http1/events.h"
#include "nodes/base/hex.h"
#include "nodes/world/certified_stream.h"

namespace plumbline::http1 {
namespace {

constexpr std::size_t kReadBytes = MemoryBudget::kBufferBytes;
constexpr std::size_t kWriteBytes = 64u << 10;
// For the client to read the last answer and to close its end.
constexpr Duration kLinger = seconds(5);

// In HTTP/1.0 the body ends with the connection, so only a reset shows that it is incomplete.
void send_without_chunks(Response& response, Stream& stream) {
  response.stream = [chunks = std::exchange(response.chunks, {}), &stream](Yield& yield,
                                                                           WriteBody write) {
    if (!chunks(yield, std::move(write)) && !yield.rests()) stream.reset();
  };
}

}  // namespace

ServerConnection::ServerConnection(Server& server, std::unique_ptr<Stream> stream, Bytes&& received,
                                   Server::Place place)
    : server_(server),
      world_(server.world_),
      stream_(std::move(stream)),
      place_(std::move(place)),
      reader_(server.limits_) {
  reader_->receive(received);
}

void ServerConnection::serve(Yield& yield) {
  while (!has_ended_ && !yield.rests()) {
    if (exchange_) {
      yield.set_cancellation(presence_->cancellation());
      answer(yield, *exchange_);
    } else if (reader_) {
      receive(yield);
    } else {
      read(yield, kReadBytes);
    }
  }
}

void ServerConnection::receive(Yield& yield) {
  if (std::optional<Request> next = reader_->next()) {
    if (room_) room_->resize(next->body.size());
    if (place_) place_->set_busy();
    head_end_.reset();
    next->certified_name = peer_name_of(*stream_);
    exchange_.emplace(Exchange{{std::move(*next), *stream_, *reader_}});
    presence_.emplace(world_, exchange_->request,
                      [this](Yield& own, BytesView bytes) { return write(own, bytes); });
  } else if (reader_->error() != 0) {
    write(yield, reader_->refusal());
    close();
  } else if (reader_->take_expectation()) {
    has_ended_ = !write(yield, "HTTP/1.1 100 Continue\r\n\r\n");
  } else if (BodyReader* const body = reader_->body()) {
    receive_body(yield, *body);
  } else {
    receive_head(yield);
  }
}

void ServerConnection::receive_head(Yield& yield) {
  if (!limit_) {
    const Instant now = world_.clock.now();
    if (!reader_->in_head()) head_end_.reset();
    if (reader_->in_head() && !head_end_) head_end_ = now + server_.limits_.head_wait;
    limit_.emplace(world_.tasks, head_end_.value_or(now + server_.limits_.silence), *stream_);
    if (place_) place_->set_idle(now);
  }
  read(yield, kReadBytes);
}

bool ServerConnection::is_from_peer(const std::string& path) const {
  return !server_.limits_.peer_paths.empty() && path.starts_with(server_.limits_.peer_paths);
}

// A long body first waits for room for all of it. A client that only announces one gets no room.
void ServerConnection::receive_body(Yield& yield, BodyReader& body) {
  if (!room_ && body.size() >= kReadBytes) {
    const MemoryUse use =
        is_from_peer(reader_->path()) ? MemoryUse::kForwarded : MemoryUse::kRequest;
    room_ = memory_of(world_)->ask(use, body.size_max(), [this] { has_room_.set(); });
  }
  if (room_ && !room_->granted()) return has_room_.rest(yield);
  if (room_) body.reserve();
  if (!within_body_)
    within_body_.emplace(world_, *stream_, place_.get(), Stall::kSending, server_.limits_.silence);
  read(yield, room_ ? kReadBytes : kReadBytes - body.size());
}

void ServerConnection::read(Yield& yield, std::size_t most) {
  std::array<char, kReadBytes> chunk;
  const Result<std::size_t> size = stream_->read_or_rest(yield, {chunk.data(), most});
  if (yield.rests()) return;
  has_ended_ = !size || *size == 0;
  if (!reader_) return;
  limit_.reset();
  within_body_.reset();
  if (has_ended_) return stream_->finish_writing();
  if (place_ && !place_->refusal()) place_->set_busy();
  reader_->receive({chunk.data(), *size});
}

void ServerConnection::make_response(Yield& yield, Exchange& exchange) {
  Request& request = exchange.request;
  const std::optional<std::string> refusal = place_ ? place_->refusal() : std::nullopt;
  exchange.is_last = refusal.has_value();
  if (refusal && !is_probe(request.path) && request.path != "/metrics" &&
      !is_from_peer(request.path)) {
    Response refused{.status = 503, .body = *refusal + "\n"};
    mark_as_not_executed(refused);
    exchange.response = for_event_source(request, std::move(refused));
    return;
  }
  Response response =
      exchange.response ? exchange.response->later(yield, request) : server_.answer(yield, request);
  if (!yield.rests()) exchange.response = std::move(response);
}

void ServerConnection::answer(Yield& yield, Exchange& exchange) {
  if (!exchange.response || exchange.response->later) return make_response(yield, exchange);
  const Request& request = exchange.request;
  Response& response = *exchange.response;
  if (!std::exchange(exchange.has_sent_head, true)) {
    if (response.chunks && !request.takes_chunks) send_without_chunks(response, *stream_);
    if (!request.keep_alive || response.stream || server_.stopping_) exchange.is_last = true;
    has_ended_ = !write_answer(yield, exchange);
    if (has_ended_) return;
  }
  const bool has_body = request.method != "HEAD";
  if (has_body && response.stream)
    response.stream(yield, [&](BytesView bytes) { return write(yield, bytes); });
  const bool is_complete = !has_body || !response.chunks || write_chunks(yield, response);
  if (yield.rests()) return;
  const bool is_last = exchange.is_last || !is_complete;
  presence_.reset();
  exchange_.reset();
  room_ = nullptr;
  yield.leave_share();
  if (is_last) close();
}

// A stream that is destroyed at once takes the last answer with it.
void ServerConnection::close() {
  reader_.reset();  // it may hold a large part of a body
  room_ = nullptr;
  stream_->finish_writing();
  limit_.emplace(world_.tasks, world_.clock.now() + kLinger, *stream_);
  if (place_) place_->set_idle(world_.clock.now());
}

bool ServerConnection::write_answer(Yield& yield, Exchange& exchange) {
  Request& request = exchange.request;
  const Response& response = *exchange.response;
  // The writer of a stream may still use the request.
  if (!response.stream && !response.chunks) {
    Bytes().swap(request.body);
    room_ = nullptr;
  }
  const bool has_long_body =
      response.body.size() > kReadBytes && response.status != 204 && request.method != "HEAD";
  const Bytes first = encode(response, has_long_body ? "HEAD" : request.method, exchange.is_last);
  return write(yield, BytesView(first).substr(presence_->finish(yield))) &&
         (!has_long_body || write(yield, response.body));
}

bool ServerConnection::write(Yield& yield, BytesView bytes) {
  bool is_open = true;
  while (is_open && !bytes.empty()) {
    const StallLimit limit(world_, *stream_, place_.get(), Stall::kReading, server_.limits_.silence,
                           &yield.rivals());
    is_open = stream_->write(yield, bytes.substr(0, kWriteBytes)).ok();
    bytes.remove_prefix(std::min(bytes.size(), kWriteBytes));
  }
  return is_open;
}

bool ServerConnection::write_chunks(Yield& yield, const Response& response) {
  const auto write_chunk = [&](BytesView bytes) {
    if (bytes.empty()) return true;  // such a chunk would end the body
    Bytes chunk = hex16(bytes.size());
    chunk.erase(0, chunk.find_first_not_of('0'));
    if (bytes.size() > kReadBytes) {
      return write(yield, chunk + "\r\n") && write(yield, bytes) && write(yield, "\r\n");
    }
    return write(yield, chunk.append("\r\n").append(bytes).append("\r\n"));
  };
  if (!response.chunks(yield, write_chunk) || yield.rests()) return false;
  Bytes end = "0\r\n";
  for (const auto& [name, value] : response.trailers ? response.trailers() : Headers())
    end += name + ": " + value + "\r\n";
  return write(yield, end + "\r\n");
}

}  // namespace plumbline::http1
