#pragma once

#include <string_view>

namespace plumbline {

// A server that listens at this host listens on all addresses of its machine.
inline bool is_any_host(std::string_view host) { return host == "0.0.0.0" || host == "::"; }

// Decides by the text alone, without a name lookup. A name such as 127.example.com can lead to any
// machine, so it is not loopback.
inline bool is_loopback_host(std::string_view host) {
  if (host.starts_with("127.")) return host.find_first_not_of("0123456789.") == host.npos;
  return host == "localhost" || host == "::1" || host == "[::1]";
}

}  // namespace plumbline
