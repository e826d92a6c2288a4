#pragma once

#include <string>
#include <string_view>

#include "nodes/world/address.h"

namespace plumbline::real {

struct ServerName {
  std::string scheme;  // http, https, or empty
  Address address;
};

// HOST:PORT, or a URL without a path, as people type or paste them. Errors: kInvalid, with a line
// that begins with the text.
Result<ServerName> parse_server(std::string_view typed);

}  // namespace plumbline::real
