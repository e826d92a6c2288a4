#include "network/http1/server.h"

#include <algorithm>
#include <array>
#include <optional>

#include "network/http1/departure.h"
#include "network/http1/path.h"
#include "nodes/base/hex.h"
#include "nodes/fiber/wait_for_room.h"
#include "nodes/world/certified_stream.h"
#include "nodes/world/stall_limit.h"
#include "nodes/world/time_limit.h"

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
    if (!chunks(yield, std::move(write))) stream.reset();
  };
}

// Nothing when the path does not fit, or an argument is empty.
std::optional<std::vector<std::string>> match(const std::vector<std::string>& route,
                                              const std::vector<std::string>& path) {
  const bool takes_rest = route.back() == BytesView("**");
  if (takes_rest ? route.size() > path.size() : route.size() != path.size()) return std::nullopt;
  constexpr BytesView kAny = "*";
  for (std::size_t i = 0; i < route.size() - takes_rest; ++i) {
    if (route[i] == kAny ? path[i].empty() : route[i] != path[i]) return std::nullopt;
  }
  std::vector<std::string> arguments;
  for (std::size_t i = 0; i < route.size() - takes_rest; ++i) {
    if (route[i] == kAny) arguments.push_back(path[i]);
  }
  if (!takes_rest) return arguments;
  std::string rest = path[route.size() - 1];
  for (std::size_t i = route.size(); i < path.size(); ++i) rest += "/" + path[i];
  arguments.push_back(std::move(rest));
  return arguments;
}

bool decode(std::vector<std::string>& arguments) {
  for (std::string& argument : arguments) {
    std::optional<std::string> decoded = decode_percent(argument);
    if (!decoded) return false;
    argument = std::move(*decoded);
  }
  return true;
}

// Runs a handler, and returns its answer with room. GET has no effect, so an answer that finds no
// room is dropped, and built again later.
Response run_with_room(Yield& yield, World& world, Server::Handler& run, const Request& request) {
  MemoryBudget& memory = *memory_of(world);
  for (Room room;;) {
    std::size_t size = 0;
    {
      Response response = run(yield, request);
      size = response.body.size();
      if (response.stream || response.chunks) return response;
      if (response.room) response.room->resize(size);
      if (response.room || size <= MemoryBudget::kBufferBytes) return response;
      if (room && !room->try_resize(size)) room = nullptr;
      if (!room) room = memory.try_take(MemoryUse::kAnswer, size);
      if (!room && request.method != "GET") room = memory.count(MemoryUse::kAnswer, size);
      response.room = room;
      if (room) return response;
    }
    // The answer may grow meanwhile.
    room = wait_for_room(yield, world, MemoryUse::kAnswer, size + std::min(size / 64, kReadBytes));
  }
}

}  // namespace

void Server::add(std::string method, const std::string& path, Handler run) {
  std::string name = method + " " + path;
  routes_.push_back({std::move(method), split_path(path), std::move(run), std::move(name)});
}

void Server::serve(std::unique_ptr<Stream> stream, Bytes received, Place place) {
  Client client{std::move(stream), std::move(place)};
  world_.tasks.spawn("http1", [this, client = std::move(client), received = std::move(received)](
                                  Yield& yield) mutable { answer_all(yield, client, received); });
}

void Server::answer_all(Yield& yield, Client& client, BytesView received) {
  Stream& stream = *client.stream;
  std::optional<RequestReader> reader(limits_);
  reader->receive(received);
  std::optional<Instant> head_end;
  for (bool last = false; !last;) {
    if (std::optional<Request> next = reader->next()) {
      if (client.room) client.room->resize(next->body.size());
      ServedRequest request{std::move(*next), stream, *reader};
      request.certified_name = peer_name_of(stream);
      Response response = answer(yield, request);
      if (response.chunks && !request.takes_chunks) send_without_chunks(response, stream);
      head_end.reset();
      last = !request.keep_alive || response.stream || stopping_;
      if (!write_answer(yield, client, request, response, last)) return;
      if (response.stream && request.method != "HEAD") {
        response.stream(yield, [&](BytesView bytes) { return write(yield, client, bytes); });
      }
      if (response.chunks && request.method != "HEAD") {
        last = !write_chunks(yield, client, response) || last;
      }
      client.room = nullptr;
    } else if (reader->error() != 0) {
      last = true;
      if (!write(yield, client, reader->refusal())) return;
    } else {
      if (reader->take_expectation() && !write(yield, client, "HTTP/1.1 100 Continue\r\n\r\n"))
        return;
      const Instant now = world_.clock.now();
      if (!reader->in_head()) head_end.reset();
      if (reader->in_head() && !head_end) head_end = now + limits_.head_wait;
      const Bytes bytes = reader->body() != nullptr
                              ? read_body(yield, client, *reader)
                              : read(yield, stream, head_end.value_or(now + limits_.silence));
      last = bytes.empty();
      reader->receive(bytes);
    }
  }
  reader.reset();  // it may hold a large part of a body
  client.room = nullptr;
  // A stream that is destroyed earlier takes the last answer with it.
  stream.finish_writing();
  const Instant end = world_.clock.now() + kLinger;
  while (!read(yield, stream, end).empty()) {
  }
}

Bytes Server::read(Yield& yield, Stream& stream, Instant end) {
  std::array<char, kReadBytes> chunk;
  const TimeLimit limit(world_.tasks, end, stream);
  const Result<std::size_t> size = stream.read(yield, chunk);
  return Bytes(chunk.data(), size ? *size : 0);
}

// A client that only announces a body gets no room.
Bytes Server::read_body(Yield& yield, Client& client, RequestReader& reader) {
  BodyReader& body = *reader.body();
  if (!client.room && body.size() >= MemoryBudget::kBufferBytes) {
    const bool is_peer =
        !limits_.peer_paths.empty() && reader.path().starts_with(limits_.peer_paths);
    client.room = wait_for_room(
        yield, world_, is_peer ? MemoryUse::kForwarded : MemoryUse::kRequest, body.size_max());
    body.reserve();
  }
  std::array<char, kReadBytes> chunk;
  const std::size_t most = client.room ? chunk.size() : MemoryBudget::kBufferBytes - body.size();
  const StallLimit limit(world_, *client.stream, client.place.get(), Stall::kSending,
                         limits_.silence);
  const Result<std::size_t> size = client.stream->read(yield, {chunk.data(), most});
  return Bytes(chunk.data(), size ? *size : 0);
}

bool Server::write_answer(Yield& yield, Client& client, Request& request, const Response& response,
                          bool last) {
  // The writer of a stream may still use the request.
  if (!response.stream && !response.chunks) {
    Bytes().swap(request.body);
    client.room = nullptr;
  }
  const bool has_long_body =
      response.body.size() > kReadBytes && response.status != 204 && request.method != "HEAD";
  if (!has_long_body) return write(yield, client, encode(response, request.method, last));
  return write(yield, client, encode(response, "HEAD", last)) &&
         write(yield, client, response.body);
}

bool Server::write(Yield& yield, Client& client, BytesView bytes) {
  bool is_open = true;
  while (is_open && !bytes.empty()) {
    const StallLimit limit(world_, *client.stream, client.place.get(), Stall::kReading,
                           limits_.silence);
    is_open = client.stream->write(yield, bytes.substr(0, kWriteBytes)).ok();
    bytes.remove_prefix(std::min(bytes.size(), kWriteBytes));
  }
  return is_open;
}

bool Server::write_chunks(Yield& yield, Client& client, const Response& response) {
  const auto write_chunk = [&](BytesView bytes) {
    if (bytes.empty()) return true;  // such a chunk would end the body
    Bytes chunk = hex16(bytes.size());
    chunk.erase(0, chunk.find_first_not_of('0'));
    if (bytes.size() > kReadBytes) {
      return write(yield, client, chunk + "\r\n") && write(yield, client, bytes) &&
             write(yield, client, "\r\n");
    }
    return write(yield, client, chunk.append("\r\n").append(bytes).append("\r\n"));
  };
  if (!response.chunks(yield, write_chunk)) return false;
  Bytes end = "0\r\n";
  for (const auto& [name, value] : response.trailers ? response.trailers() : Headers())
    end += name + ": " + value + "\r\n";
  return write(yield, client, end + "\r\n");
}

Response Server::answer(Yield& yield, Request& request) {
  if (request.path == "*") return {};  // OPTIONS for the server as a whole
  const std::vector<std::string> path = split_path(request.path);
  const auto run = [&](std::string_view route, const auto& handle) {
    return wrapper_ ? wrapper_(request, route, std::cref(handle)) : handle();
  };
  const auto refuse = [&](const Response& refusal) { return run("", [&] { return refusal; }); };
  std::string allowed;
  for (Route& route : routes_) {
    std::optional<std::vector<std::string>> arguments = match(route.path, path);
    if (!arguments) continue;
    // HEAD is GET without the body, which encode() leaves out.
    if (route.method == request.method || (request.method == "HEAD" && route.method == "GET")) {
      if (!decode(*arguments)) {
        return refuse({.status = 400, .body = "the path has a % without two hexadecimal digits\n"});
      }
      request.arguments = std::move(*arguments);
      return run(route.name, [&] { return run_with_room(yield, world_, route.run, request); });
    }
    if (allowed.find(route.method) != std::string::npos) continue;
    allowed += (allowed.empty() ? "" : ", ") + route.method;
  }
  if (no_route_ != 0) {
    return refuse({.status = no_route_,
                   .body = "unknown request " + request.method + " " + request.path + "\n"});
  }
  if (allowed.empty())
    return refuse({.status = 404, .body = "unknown path " + request.path + "\n"});
  return refuse({.status = 405,
                 .body = "use " + allowed + " for this path\n",
                 .headers = {{"allow", allowed}}});
}

}  // namespace plumbline::http1
