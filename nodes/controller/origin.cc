#include "nodes/controller/origin.h"

#include <utility>

#include "network/http2/status.h"

namespace plumbline::controller {

Origins::Origins(const Address& address, const std::vector<std::string>& allowed,
                 access::Pages pages)
    : policy_{pages, address.host, allowed} {}

std::optional<Refusal> Origins::check(const http1::Request& request) const {
  std::optional<std::string> why = access::check_origin(policy_, request.headers);
  return why ? std::optional(Refusal{403, std::move(*why)}) : std::nullopt;
}

void share_with_page(const http1::Request& request, http1::Response& response) {
  const std::string* const origin = http2::find(request.headers, "origin");
  if (origin == nullptr) return;
  response.headers.emplace_back("access-control-allow-origin", *origin);
  response.headers.emplace_back("access-control-expose-headers", "*");
  response.headers.emplace_back("vary", "origin");
}

http1::Response preflight() {
  return {.status = 204,
          .headers = {{"access-control-allow-methods", "GET, PUT, POST, DELETE"},
                      {"access-control-allow-headers", "*, authorization"}}};
}

}  // namespace plumbline::controller
