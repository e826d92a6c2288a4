#include "real/process/stores/partition/kind.h"

#include <utility>

#include "nodes/partition/node.h"
#include "real/process/replica_process.h"
#include "real/process/stores/partition/partition_flags.h"
#include "real/process/stores/partition/survey.h"

namespace plumbline::process {
namespace {

void add_partition_command(CommandLine& line) {
  line.add<PartitionFlags>("partition",
                           "Run a node of a store whose keys are divided into partitions",
                           [](const auto& flags) { return run_or_refuse(understand(flags)); });
}

struct PartitionDriver final : Driver {
  using Driver::Driver;

  std::unique_ptr<replica::Replica> make_node(World& world,
                                              replica::ReplicaOptions options) override {
    return std::make_unique<partition::Node>(world, std::move(options), settings().partition);
  }
};

}  // namespace

const StoreKind kPartitionKind{
    .name = "partition",
    .add_command = add_partition_command,
    .make_driver = make_driver<PartitionDriver>,
    .engine = {.survey = survey_partitions, .has_many_groups = true},
    .more_start_flags = " --listen-control HOST:PORT",
};

}  // namespace plumbline::process
