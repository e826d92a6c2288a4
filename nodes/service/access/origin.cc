#include "nodes/service/access/origin.h"

#include <algorithm>
#include <string_view>

#include "nodes/base/host.h"
#include "nodes/base/lower_case.h"

namespace plumbline::access {
namespace {

// As browsers write an origin or a host.
std::string normalized(std::string text) {
  if (text.ends_with('/')) text.pop_back();
  return lower_case(text);
}

// Of "http://localhost:5173" or "localhost:5173".
std::string host_in(std::string_view text) {
  if (const std::size_t scheme = text.find("://"); scheme != text.npos)
    text.remove_prefix(scheme + 3);
  const std::size_t port = text.rfind(':');
  return normalized(std::string(text.find(']', port) == text.npos ? text.substr(0, port) : text));
}

// Another website can give its own name the address of this server, so not every name counts.
bool is_own_page(const OriginPolicy& policy, const std::string& origin, const std::string& host) {
  if (origin != "http://" + host && origin != "https://" + host) return false;
  return host.starts_with('[') || host.find_first_not_of("0123456789.:") == host.npos ||
         host_in(host) == normalized(policy.listen_host);
}

bool is_listed_page(const OriginPolicy& policy, const std::string& origin) {
  return is_loopback_host(host_in(origin)) ||
         std::ranges::count(policy.origins, origin, normalized) != 0;
}

bool is_known_name(const OriginPolicy& policy, const std::string& name) {
  return name.empty() || is_loopback_host(name) ||
         std::ranges::count(policy.origins, name, host_in) != 0;
}

}  // namespace

std::optional<std::string> check_origin(
    const OriginPolicy& policy, const std::vector<std::pair<std::string, std::string>>& headers) {
  const auto find = [&headers](std::string_view name) {
    const auto found =
        std::ranges::find(headers, name, &std::pair<std::string, std::string>::first);
    return found == headers.end() ? nullptr : &found->second;
  };
  const std::string* const host = find("host");
  if (const std::string* const origin = find("origin")) {
    if (policy.pages == Pages::kNone)
      return "web pages may not use this path; send no Origin header";
    if (policy.pages == Pages::kOwn && host != nullptr && is_own_page(policy, *origin, *host))
      return std::nullopt;
    if (!is_listed_page(policy, *origin))
      return "pages of " + *origin + " may not use this server; see --allow-origin";
  }
  if (host == nullptr || !is_loopback_host(policy.listen_host) ||
      is_known_name(policy, host_in(*host))) {
    return std::nullopt;
  }
  return "this server is localhost, not " + *host + "; see --allow-origin";
}

}  // namespace plumbline::access
