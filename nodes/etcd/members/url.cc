#include "nodes/etcd/members/url.h"

#include <algorithm>

namespace plumbline::etcd {
namespace {

constexpr std::size_t kUrlBytesMax = 300;  // a name in DNS has at most 253

bool may_be_in_authority(char c) {
  return c > ' ' && c <= '~' && std::string_view("/?#@,=").find(c) == std::string_view::npos;
}

}  // namespace

std::optional<Url> parse_url(std::string_view text) {
  const bool is_https = text.starts_with("https://");
  if (text.size() > kUrlBytesMax || (!is_https && !text.starts_with("http://"))) {
    return std::nullopt;
  }
  const std::string_view authority = text.substr(text.find("//") + 2);
  if (!std::all_of(authority.begin(), authority.end(), may_be_in_authority)) return std::nullopt;
  const Result<Address> address = parse_address(authority);
  return address ? std::optional(Url{is_https, *address}) : std::nullopt;
}

}  // namespace plumbline::etcd
