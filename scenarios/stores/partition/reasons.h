#pragma once

#include <memory>

#include "scenarios/run/reasons.h"

namespace plumbline::scenarios {

// For System::reasons of the partitioned store.
std::shared_ptr<const Reasons> partition_reasons();

}  // namespace plumbline::scenarios
