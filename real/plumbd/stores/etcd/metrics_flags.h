#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "real/plumbd/replica_flags.h"

namespace plumbline::process {

struct MetricsFlags {
  std::vector<std::string> urls;
};

void add_flags(CLI::App& command, MetricsFlags& flags);
// Errors: that of `settings`; kInvalid, with one line for the operator.
Result<ReplicaSettings> with_metrics(Result<ReplicaSettings> settings, const MetricsFlags& flags,
                                     bool insecure);

}  // namespace plumbline::process
