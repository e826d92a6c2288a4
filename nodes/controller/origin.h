#pragma once

#include <optional>
#include <string>
#include <vector>

#include "network/http1/message.h"
#include "nodes/controller/refusal.h"
#include "nodes/service/access/origin.h"
#include "nodes/world/streams.h"

namespace plumbline::controller {

// access::check_origin() for routes that answer with a Refusal.
class Origins {
 public:
  // `address` is where the server listens.
  Origins(const Address& address, const std::vector<std::string>& allowed,
          access::Pages pages = access::Pages::kListed);
  std::optional<Refusal> check(const http1::Request& request) const;

 private:
  const access::OriginPolicy policy_;
};

// Lets the page read the response. REQUIRES: the request has passed Origins::check().
void share_with_page(const http1::Request& request, http1::Response& response);
// The answer to OPTIONS, with which a browser asks before it lets a page send a request.
http1::Response preflight();

}  // namespace plumbline::controller
