#pragma once

#include "nodes/service/salvage/survey.h"

namespace plumbline::process {

// Reads the state store, names the groups, and finds the partitions that the node lacks.
Status survey_partitions(Yield& yield, World& world, salvage::Survey& survey);

}  // namespace plumbline::process
