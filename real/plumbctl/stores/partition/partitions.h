#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "nodes/partition/client/client.h"
#include "real/plumbctl/commands.h"
#include "real/plumbctl/keys.h"

// What the commands need of a partitioned store.
namespace plumbline::ctl {

std::unique_ptr<Keys> partitioned_keys(const Store& store);
// See StoreKind::lost_with.
std::string partitions_lost_with(const Store& store, NodeId node);
// The members of the first partition, and then a table of all partitions.
Report partitioned_status(const Store& store);
void add_partition_commands(CLI::App& app, CommonFlags& flags, Report& report);

// Runs the command on a fiber, with the token of PLUMBCTL_TOKEN. Reports another kind of store
// instead.
Report with_partitions(Session& session,
                       const std::function<Report(Yield&, partition::Client&)>& command);

// For a call of the control service that has not succeeded.
Report control_failure(const http2::Reply& reply);
// Adds a table of the partitions to the report, and a line for each range that misses replicas.
void show_partitions(const std::vector<mkv::Partition>& partitions, Report& report);

// The same with the leaders that the nodes themselves report, and with what is at risk.
Report describe_partitions(const Store& store, std::vector<mkv::Partition> partitions);

}  // namespace plumbline::ctl
