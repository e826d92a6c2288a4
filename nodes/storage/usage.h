#pragma once

#include <cstdint>
#include <memory>

#include "nodes/storage/database.h"
#include "nodes/storage/engine.h"

namespace plumbline::storage {

// As Engine::measure_usage(), for a database of this size.
Result<Engine::Usage> measure(Yield& yield, const std::shared_ptr<Database>& database,
                              std::uint64_t bytes);

}  // namespace plumbline::storage
