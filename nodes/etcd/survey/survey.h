#pragma once

#include "nodes/service/salvage/survey.h"

namespace plumbline::etcd {

// See salvage::Engine.
Status survey_mvcc(Yield& yield, World& world, salvage::Survey& survey);

}  // namespace plumbline::etcd
