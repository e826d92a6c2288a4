#pragma once

#include <optional>
#include <string>

#include "network/http1/head.h"
#include "network/http1/message.h"

namespace plumbline::http1 {

// Reads the first line and the headers of a complete head, and leaves the target as it was sent.
// If only a header is malformed, `request` still gets its method.
std::optional<Malformed> parse_request_lines(BytesView head, Request& request, std::string& target);
// `lines` is a head without its first line. Names become lower case.
std::optional<Malformed> parse_headers(BytesView lines, Headers& headers);

}  // namespace plumbline::http1
