#pragma once

#include "nodes/service/salvage/survey.h"

namespace plumbline::partition {

// See salvage::Engine.
Status survey_partitions(Yield& yield, World& world, salvage::Survey& survey);

}  // namespace plumbline::partition
