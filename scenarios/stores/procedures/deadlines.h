#pragma once

#include "scenarios/stores/procedures/console.h"
#include "scenarios/system/system.h"

namespace plumbline::procedures {

// A client tries all the time to renew a key with a TTL, while the store refuses it or clocks jump.
// The key must stay, and must end after the client has left.
void renew_through_incidents(Yield& yield, const scenarios::ClientContext& context,
                             Console& console);

}  // namespace plumbline::procedures
