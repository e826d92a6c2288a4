#pragma once

#include <string>
#include <string_view>

#include "nodes/world/streams.h"

namespace plumbline {

// "host:port" or "[v6]:port". Errors: kInvalid, quoting the text.
Result<Address> parse_address(std::string_view text);
std::string text_of(const Address& address);

// The address of a Unix socket, at which a real node can listen.
Address socket_address(std::string_view path);
// Empty for any other address.
std::string_view socket_path_of(const Address& address);

}  // namespace plumbline
