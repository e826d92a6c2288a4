#pragma once

#include <optional>
#include <string>
#include <vector>

#include "network/http1/message.h"
#include "nodes/controller/refusal.h"
#include "nodes/world/streams.h"

namespace plumbline::controller {

// Which pages in a browser may use the store: those that this machine has served, and those of
// configured origins.
class Origins {
 public:
  // `address` is where the server listens.
  Origins(const Address& address, const std::vector<std::string>& allowed);
  std::optional<Refusal> check(const http1::Request& request) const;

 private:
  const bool is_local_;  // the server listens for this machine only
  std::vector<std::string> allowed_;
};

// Lets the page read the response. REQUIRES: the request has passed Origins::check().
void share_with_page(const http1::Request& request, http1::Response& response);
// The answer to OPTIONS, with which a browser asks before it lets a page send a request.
http1::Response preflight();

}  // namespace plumbline::controller
