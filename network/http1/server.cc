#include "network/http1/server.h"

#include <algorithm>
#include <optional>

#include "network/http1/path.h"
#include "network/http1/server_connection.h"
#include "nodes/base/percent.h"
#include "nodes/fiber/wait_for_room.h"

namespace plumbline::http1 {
namespace {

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
template <class Handler>
Response run_with_room(Yield& yield, World& world, Handler& run, const Request& request) {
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
    room = wait_for_room(yield, world, MemoryUse::kAnswer,
                         size + std::min(size / 64, MemoryBudget::kBufferBytes));
  }
}

Response run_handler(Yield& yield, World& world, Server::Handler& run, const Request& request) {
  Response response = run_with_room(yield, world, run, request);
  if (!response.later) return response;
  return {.later = [&world, later = std::move(response.later)](Yield& own, const Request& same) {
    return run_with_room(own, world, later, same);
  }};
}

}  // namespace

bool is_probe(const std::string& path) {
  return path == "/health" || path.starts_with("/livez") || path.starts_with("/readyz");
}

void Server::add(std::string method, const std::string& path, Handler run) {
  std::string name = method + " " + path;
  routes_.push_back({std::move(method), split_path(path), std::move(run), std::move(name)});
}

void Server::serve(std::unique_ptr<Stream> stream, Bytes received, Place place) {
  auto connection = std::make_unique<ServerConnection>(*this, std::move(stream),
                                                       std::move(received), std::move(place));
  world_.tasks.spawn(
      "http1", [connection = std::move(connection)](Yield& yield) { connection->serve(yield); });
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
      if (!yield.enter(route.name)) return {};
      request.arguments = std::move(*arguments);
      return run(route.name, [&] { return run_handler(yield, world_, route.run, request); });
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
