#pragma once

#include "nodes/service/salvage/survey.h"

namespace plumbline::controller {

// See salvage::Engine.
Status survey_controller(Yield& yield, World& world, salvage::Survey& survey);

}  // namespace plumbline::controller
