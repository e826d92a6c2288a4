#include "network/http1/request_head.h"

#include <algorithm>
#include <string>

#include "network/http1/head_parser.h"
#include "nodes/base/lower_case.h"

namespace plumbline::http1 {
namespace {

constexpr BytesView kHost = "host";

bool is_digit(char c) { return c >= '0' && c <= '9'; }

// "name", "name:80" or "[::1]:80" (RFC 3986, section 3.2). The name may be empty.
bool is_authority(BytesView text) {
  BytesView name = text.substr(0, text.find(':'));
  BytesView port = text.substr(name.size());
  if (text.starts_with('[')) {
    const std::size_t end = text.find(']');
    if (end == BytesView::npos) return false;
    name = text.substr(1, end - 1);
    port = text.substr(end + 1);
  }
  if (!port.empty() && (port.front() != ':' || !std::ranges::all_of(port.substr(1), is_digit)))
    return false;
  return std::ranges::all_of(name, [](char c) {
    return is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           BytesView(".-:_~%!$&'()*+,;=").find(c) != BytesView::npos;
  });
}

std::optional<Malformed> check_host(const Headers& headers) {
  int count = 0;
  for (const auto& [name, value] : headers) {
    if (name != kHost) continue;
    if (++count > 1) return Malformed{400, "the header Host occurs twice"};
    if (!is_authority(value)) return Malformed{400, "the header Host is not HOST or HOST:PORT"};
  }
  return std::nullopt;
}

// Leaves the path and the query in `url`. Returns nothing if it is no URL of HTTP.
std::optional<BytesView> take_authority(BytesView& url) {
  for (const BytesView scheme : {BytesView("http://"), BytesView("https://")}) {
    if (lower_case(url.substr(0, scheme.size())) != scheme) continue;
    url.remove_prefix(scheme.size());
    const BytesView authority = url.substr(0, url.find_first_of("/?"));
    url.remove_prefix(authority.size());
    if (authority.empty() || authority.front() == ':' || !is_authority(authority)) break;
    return authority;
  }
  return std::nullopt;
}

std::optional<Malformed> take_target(BytesView target, Request& request) {
  if (request.method == "CONNECT") return Malformed{501, "CONNECT needs a proxy; this is a server"};
  const bool is_options = request.method == "OPTIONS";
  if (!target.starts_with('/') && !(is_options && target == "*")) {
    const std::optional<BytesView> authority = take_authority(target);
    if (!authority) return Malformed{400, "the target is neither /PATH nor http://HOST/PATH"};
    std::erase_if(request.headers, [](const auto& header) { return header.first == kHost; });
    request.headers.emplace_back(kHost, *authority);
  }
  request.path = target.substr(0, target.find('?'));
  request.query = target.substr(std::min(request.path.size() + 1, target.size()));
  if (request.path.empty()) request.path.push_back(is_options && target.empty() ? '*' : '/');
  return std::nullopt;
}

}  // namespace

std::optional<Malformed> parse_request_head(BytesView head, Request& request, Framing& framing) {
  std::string target;
  if (auto problem = parse_request_lines(head, request, target)) return problem;
  if (auto problem = check_host(request.headers)) return problem;
  if (auto problem = take_target(target, request)) return problem;
  if (auto problem = parse_framing(request.headers, framing)) return problem;
  if (framing.is_chunked && !request.takes_chunks)
    return Malformed{400, "HTTP/1.0 has no transfer-encoding; use content-length"};
  request.keep_alive = !lists(request.headers, "connection", "close") &&
                       (request.takes_chunks || lists(request.headers, "connection", "keep-alive"));
  return std::nullopt;
}

}  // namespace plumbline::http1
