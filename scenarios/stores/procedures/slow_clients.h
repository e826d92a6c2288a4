#pragma once

#include <memory>

#include "scenarios/stores/procedures/console.h"
#include "scenarios/system/system.h"

namespace plumbline::procedures {

// Clients read long responses and backups slowly, or stop reading. Meanwhile others must get their
// answers, and deletes must cure a full disk. `kept` must outlive the tasks of the client.
void serve_beside_slow_clients(Yield& yield, const scenarios::ClientContext& context,
                               Console& console, std::shared_ptr<void>& kept);

}  // namespace plumbline::procedures
