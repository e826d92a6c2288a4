#pragma once

#include <optional>

#include "network/http1/head.h"
#include "network/http1/message.h"

namespace plumbline::http1 {

// Fills an empty request from a complete head. The path begins with a slash, or is "*" for OPTIONS.
// If the target is a whole URL, its host replaces the header Host.
std::optional<Malformed> parse_request_head(BytesView head, Request& request, Framing& framing);

}  // namespace plumbline::http1
