#include "nodes/controller/origin.h"

#include <algorithm>
#include <string_view>

#include "network/http2/status.h"
#include "nodes/base/host.h"

namespace plumbline::controller {
namespace {

// As browsers write an origin or a host.
std::string normalized(std::string text) {
  if (text.ends_with('/')) text.pop_back();
  for (char& c : text) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return text;
}

// Of "http://localhost:5173" or "localhost:5173".
std::string_view host_in(std::string_view text) {
  if (const std::size_t scheme = text.find("://"); scheme != text.npos)
    text.remove_prefix(scheme + 3);
  const std::size_t port = text.rfind(':');
  return text.find(']', port) == text.npos ? text.substr(0, port) : text;
}

}  // namespace

Origins::Origins(const Address& address, const std::vector<std::string>& allowed)
    : is_local_(is_loopback_host(address.host)) {
  for (const std::string& origin : allowed) allowed_.push_back(normalized(origin));
}

std::optional<Refusal> Origins::check(const http1::Request& request) const {
  const std::string* const origin = http2::find(request.headers, "origin");
  if (origin != nullptr && !is_loopback_host(host_in(*origin)) &&
      std::ranges::count(allowed_, *origin) == 0) {
    return Refusal{403, "pages of " + *origin + " may not use this server; see --allow-origin"};
  }
  // Another website can have a name that leads to this machine.
  const std::string* const header = http2::find(request.headers, "host");
  if (!is_local_ || header == nullptr) return std::nullopt;
  const std::string host = normalized(std::string(host_in(*header)));
  if (host.empty() || is_loopback_host(host) || std::ranges::count(allowed_, host, host_in) != 0)
    return std::nullopt;
  return Refusal{403, "this server is localhost, not " + *header + "; see --allow-origin"};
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
