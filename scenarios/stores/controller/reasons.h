#pragma once

#include <memory>

#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// For System::reasons of the controller.
std::shared_ptr<const Reasons> controller_reasons();

}  // namespace plumbline::scenarios
