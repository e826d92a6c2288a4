#include "network/http1/server.h"

#include <algorithm>
#include <array>
#include <optional>

#include "network/http1/departure.h"
#include "network/http1/head.h"
#include "network/http1/path.h"
#include "nodes/base/hex.h"
#include "nodes/world/time_limit.h"

namespace plumbline::http1 {
namespace {

constexpr std::size_t kReadBytes = 16u << 10;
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

}  // namespace

void Server::add(std::string method, const std::string& path, Handler run) {
  std::string name = method + " " + path;
  routes_.push_back({std::move(method), split_path(path), std::move(run), std::move(name)});
}

void Server::serve(std::unique_ptr<Stream> stream, Bytes received, Place place) {
  Client client{std::move(stream), std::move(place)};
  if (client.place) client.place->on_overflow([stream = client.stream.get()] { stream->reset(); });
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
      ServedRequest request{std::move(*next), stream, *reader};
      Response response = answer(yield, request);
      if (response.chunks && !request.takes_chunks) send_without_chunks(response, stream);
      head_end.reset();
      last = !request.keep_alive || response.stream || stopping_;
      if (!write(yield, client, encode(response, request.method, last))) return;
      if (response.stream && request.method != "HEAD") {
        response.stream(yield, [&](BytesView bytes) { return write(yield, client, bytes); });
      }
      if (response.chunks && request.method != "HEAD") {
        last = !write_chunks(yield, client, response) || last;
      }
    } else if (reader->error() != 0) {
      last = true;
      if (!write(yield, client, reader->refusal())) return;
    } else {
      if (reader->take_expectation() && !write(yield, client, "HTTP/1.1 100 Continue\r\n\r\n"))
        return;
      const Instant now = world_.clock.now();
      if (!reader->in_head()) head_end.reset();
      if (reader->in_head() && !head_end) head_end = now + limits_.head_wait;
      const Bytes bytes = read(yield, stream, head_end.value_or(now + limits_.silence));
      last = bytes.empty();
      reader->receive(bytes);
    }
  }
  reader.reset();  // it may hold a large part of a body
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

bool Server::write(Yield& yield, Client& client, BytesView bytes) {
  bool is_open = true;
  while (is_open && !bytes.empty()) {
    if (client.place) client.place->set_unread(bytes.size());
    const TimeLimit limit(world_.tasks, world_.clock.now() + limits_.silence, *client.stream);
    is_open = client.stream->write(yield, bytes.substr(0, kWriteBytes)).ok();
    bytes.remove_prefix(std::min(bytes.size(), kWriteBytes));
  }
  if (client.place) client.place->set_unread(0);
  return is_open;
}

bool Server::write_chunks(Yield& yield, Client& client, const Response& response) {
  const auto write_chunk = [&](BytesView bytes) {
    if (bytes.empty()) return true;  // such a chunk would end the body
    Bytes chunk = hex16(bytes.size());
    chunk.erase(0, chunk.find_first_not_of('0'));
    return write(yield, client, chunk.append("\r\n").append(bytes).append("\r\n"));
  };
  return response.chunks(yield, write_chunk) && write(yield, client, "0\r\n\r\n");
}

Response Server::answer(Yield& yield, Request& request) {
  if (request.takes_chunks && !has_header(request.headers, "host"))
    return {.status = 400, .body = "a request of HTTP/1.1 needs the header Host\n"};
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
      return run(route.name, [&] { return route.run(yield, request); });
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
