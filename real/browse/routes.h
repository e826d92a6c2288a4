#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "network/http1/server.h"
#include "real/browse/requests.h"

namespace plumbline::browse {

// Where the requests are served, and to which clients.
struct Mount {
  http1::Server& server;
  std::string path;  // before the name of a request
  std::function<std::optional<Refusal>(const http1::Request&)> check_sender;
  std::optional<Refusal> refusal_of_changes;
};

// Counts the answer against the memory budget. `read` runs again if it had to wait for room.
Answer answer_in_room(Yield& yield, World& world, const std::function<Answer()>& read);

// Serves a POST with JSON.
void add_route(const Mount& mount, const char* name,
               std::function<Answer(Yield&, const http1::Request&)> run);
// Serves all of requests.h. The server keeps the store.
void add_routes(const Mount& mount, World& world, const std::shared_ptr<Store>& store);

// For plumbctl, which works also without the console. No page in a browser may use it.
Mount mount_for_plumbctl(http1::Server& server);

}  // namespace plumbline::browse
