#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "sim/linux/protocol/host_layout.h"

namespace plumbline::hosts {

// Answers a datagram of DNS as the name server in a container of Docker does: it knows the
// containers that run and share a network with the asker, and nothing outside. A name with several
// addresses has them in the order of `running`. Bytes that are no query get no answer.
std::optional<std::string> answer_name_query(
    std::string_view query, const supervisor::ContainerLayout& asker,
    std::span<const supervisor::HostLayout* const> running);

}  // namespace plumbline::hosts
