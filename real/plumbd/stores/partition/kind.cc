#include "real/plumbd/stores/partition/kind.h"
#include "nodes/partition/survey/survey.h"

#include <utility>

#include "nodes/partition/node.h"
#include "nodes/partition/restore.h"
#include "real/console/partitions.h"
#include "real/plumbd/console_flags.h"
#include "real/plumbd/replica_process.h"
#include "real/plumbd/stores/partition/partition_flags.h"

namespace plumbline::process {
namespace {

void add_partition_command(CommandLine& line) {
  const auto console = std::make_shared<ConsoleFlags>(ConsoleFlags{line.console_files});
  const auto run = [console](const PartitionFlags& flags) {
    console->origins = flags.options.origins;
    return run_or_refuse(with_console(understand(flags), *console));
  };
  CLI::App& command = line.add<PartitionFlags>(
      "partition", "Run a node of a store whose keys are divided into partitions", run);
  add_mode_flag(command, *console);
}

struct PartitionDriver final : Driver {
  using Driver::Driver;

  std::unique_ptr<replica::Replica> make_node(World& world,
                                              replica::ReplicaOptions options) override {
    return console::make_partitions(world, std::move(options), settings().partition,
                                    settings().console);
  }
};

Result<std::string> restore_partitions(World& world, const ReplicaSettings& settings) {
  const auto keys =
      partition::restore_store(world, settings.options, settings.partition, *settings.backup);
  if (!keys) return keys.error();
  return "with " + std::to_string(*keys) + (*keys == 1 ? " key" : " keys");
}

}  // namespace

const StoreKind kPartitionKind{
    .name = "partition",
    .add_command = add_partition_command,
    .admin_secret = [](const ReplicaSettings& all) { return all.partition.token; },
    .make_driver = make_driver<PartitionDriver>,
    .restore = restore_partitions,
    .engine = {.survey = partition::survey_partitions, .has_many_groups = true},
    .more_start_flags = " --listen-control HOST:PORT",
};

}  // namespace plumbline::process
