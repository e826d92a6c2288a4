#pragma once

#include <memory>

#include "scenarios/run/reasons.h"

namespace plumbline::scenarios {

// For System::reasons of the MVCC store.
std::shared_ptr<const Reasons> mvcc_reasons();

}  // namespace plumbline::scenarios
