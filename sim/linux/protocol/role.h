#pragma once

#include <cstdint>

namespace plumbline::supervisor {

// The role for which a command's CPU time counts. Test commands, works and checks are clients.
enum class Role : std::uint8_t { kServer, kClient, kProbe };

}  // namespace plumbline::supervisor
