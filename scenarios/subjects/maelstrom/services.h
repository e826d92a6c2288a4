#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "scenarios/subjects/maelstrom/protocol.h"

namespace plumbline::programs {

inline constexpr std::string_view kServices[] = {"lin-kv", "seq-kv", "lww-kv", "lin-tso"};

// Returns the body of the answer. `chance` is random bits, for the freedom that the service has.
using Service = std::function<Json(const Message& request, std::uint64_t chance)>;

// One of Maelstrom's services, without data. REQUIRES: the name is among kServices.
Service make_service(std::string_view name);

}  // namespace plumbline::programs
