#pragma once

#include "nodes/partition/survey/survey.h"

namespace plumbline::process {

using partition::survey_partitions;

}  // namespace plumbline::process
