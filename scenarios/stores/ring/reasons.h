#pragma once

#include <memory>

#include "scenarios/run/reasons.h"

namespace plumbline::scenarios {

// For System::reasons of the hash ring.
std::shared_ptr<const Reasons> ring_reasons();

}  // namespace plumbline::scenarios
