#pragma once

#include <optional>
#include <string_view>

#include "nodes/world/address.h"

namespace plumbline::etcd {

// Where a member is reached, as etcd's users write it: http://HOST:PORT or https://HOST:PORT.
struct Url {
  bool is_https = false;
  Address address;
};

// Nothing for other schemes, a URL with a path or without a port, or more than 300 bytes.
std::optional<Url> parse_url(std::string_view text);

// Whether a URL of one list has the address of a URL of the other.
template <class Urls, class OtherUrls>
bool share_an_address(const Urls& urls, const OtherUrls& others) {
  for (const auto& text : urls) {
    const std::optional<Url> url = parse_url(text);
    for (const auto& other_text : others) {
      const std::optional<Url> other = parse_url(other_text);
      if (url && other && url->address == other->address) return true;
    }
  }
  return false;
}

}  // namespace plumbline::etcd
