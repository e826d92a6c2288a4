#pragma once

#include "nodes/service/salvage/survey.h"

namespace plumbline::map {

// See salvage::Engine.
Status survey_map(Yield& yield, World& world, salvage::Survey& survey);

}  // namespace plumbline::map
