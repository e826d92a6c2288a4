#pragma once

#include <cstdint>

namespace plumbline::supervisor {

// Whose CPU time that of a command is. Test commands, works and checks count as clients.
enum class Role : std::uint8_t { kServer, kClient, kProbe };

}  // namespace plumbline::supervisor
