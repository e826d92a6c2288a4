#pragma once

#include <vector>

#include "nodes/etcd/options.h"
#include "scenarios/system/system.h"

namespace plumbline::scenarios {

std::vector<Option> protocol_and_limit_options();

// Applies the options `limits`, `quota_kib` and `auto_compaction` to those of a simulated member.
etcd::Options with_drawn_limits(const Scenario& scenario, etcd::Options options = {});

// All options of a simulated member.
etcd::Options simulated_mvcc_options(const Scenario& scenario, World& world);

}  // namespace plumbline::scenarios
