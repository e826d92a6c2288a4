#include "scenarios/stores/partition/partition_system.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/hex.h"
#include "nodes/base/host.h"
#include "nodes/partition/placement/policy.h"
#include "nodes/replica/hosted_groups.h"
#include "nodes/world/address.h"
#include "scenarios/stores/partition/backup_workload.h"
#include "scenarios/stores/partition/contract.h"
#include "scenarios/stores/partition/duties.h"
#include "scenarios/stores/partition/partition_cluster.h"
#include "scenarios/stores/partition/reasons.h"
#include "scenarios/stores/partition/workloads.h"
#include "scenarios/stores/raft/monitor_workload.h"
#include "scenarios/stores/raft/sizes.h"

namespace plumbline::scenarios {
namespace {

// The control service has the port of the data service, which is free, on another loopback address.
// On a host of its own, all ports are free.
void add_partition_flags(const ProcessContext& process, std::vector<std::string>& arguments) {
  const Scenario& scenario = process.scenario;
  const auto add = [&](const char* name, const std::string& value) {
    arguments.insert(arguments.end(), {name, value});
  };
  arguments.front() = "partition";
  const Address& own = address_of(process.node, process.servers);
  add("--listen-control",
      is_loopback_host(own.host) ? text_of({"127.0.0.2", own.port}) : own.host + ":6001");
  for (const Bytes& key : first_splits(scenario)) add("--split-at", key);
  for (const std::string& stage : stages_of(scenario)) add("--stage", stage);
  add("--policy", placement::guarantee_of(policy_of(scenario)).name);
  add("--replicas", std::to_string(scenario.option("replicas")));
  add("--queue-max", std::to_string(scenario.option("queue")));
  add("--data-rate", std::to_string(scenario.option("data_rate")));
  if (scenario.cluster.zones.low != 0) add("--zone", zone_name(scenario, process.node));
  if (scenario.option("store") == 0) add("--state-store", "memory");
  if (scenario.option("store") == 2) add("--cache-mib", "16");
  if (scenario.option("gateway") != 0) arguments.emplace_back("--gateway");
}

// A partition without a log may lose writes, or skip timestamps, at a restart.
std::vector<MemoryPart> partition_memory(const Node& node) {
  const auto& own = dynamic_cast<const partition::Node&>(node);
  std::vector<MemoryPart> parts;
  for (const GroupId group : own.hosted()->running()) {
    const auto part = own.parts().find(group);
    if (part == nullptr || part->busy ||
        !placement::guarantee_of(part->shape().policy()).replicated)
      continue;
    parts.push_back({"the state of group " + std::to_string(group.value),
                     to_hex(part->state().SerializeAsString()), part->record->applied()});
  }
  return parts;
}

std::vector<Option> partition_options() {
  return {
      {"partitions", "how many the store has at first", 2, {1, 1000}},
      {"replicas", "of each of these", 3, {1, placement::kReplicasMax}},
      {"policy",
       "0: raft; 1: two-phase; 2: disk; 3: memory, which loses writes if a node restarts",
       0,
       {0, 3}},
      {"store", "0: memory; 1: RocksDB; 2: RocksDB with a write-through cache", 1, {0, 2}},
      {"gateway", "1: nodes forward requests", 0},
      {"ttl_s", "time to live of written values, longer than the run; 0: none", 0, {0, 1'000'000}},
      {"token", "in the simulator, 1: the control service needs a token", 0},
      {"queue", "open requests of a partition", 4096, {2, 1'000'000}},
      {"data_rate", "calls a second that the data service takes", 200'000, {1, 1'000'000}},
      {"binlog", "changes that a partition's binlog keeps", 0, {0, 1'000'000}},
      {"page_rows",
       "in the simulator, records in a page of the state store, whose content is then checked; 0: "
       "no limit and no check",
       0,
       {0, 1000},
       Range(1, 4)},
      {"cache_kib",
       "in the simulator, the size of the write-through cache",
       128,
       {1, 1'000'000},
       Range(1, 16)},
      {"entry_bits",
       "in the simulator, log entries in memory may take 2 to this power bytes",
       27,
       {10, 30}},
      {"patience_ms",
       "in the simulator, the timeout of a call between nodes; 0: as in plumbd, four election "
       "timeouts and at least a second",
       0,
       {0, 5000}},
      {"proxy_ms", "in the simulator, how long a node forwards after a move", 60'000, {1, 60'000}},
      {"control_rate", "in the simulator, control calls a second", 20, {1, 1'000'000}},
      {"planner", "in the simulator, 1: the store begins with its planner on", 0},
      {"partition_bytes", "in the simulator, the size that the planner keeps", 8192, {64, 1 << 30}},
      {"move_kib", "in the simulator, KiB a second for a node's moves", 1024, {1, 1'000'000}},
      {"rebuild_ms", "in the simulator, the silence before a rebuild", 1000, {1, 600'000}},
      {"settle_ms", "in the simulator, the idle time before a merge", 500, {1, 600'000}},
      {"promotions", "1: partition-admin promotes replicas; needs 2 replicas", 0},
      {"resets",
       "1: the only replica of a partition without a log may be lost, and partition-admin resets "
       "it",
       0},
  };
}

}  // namespace

System partition_system() {
  System partition = replica_system("partition", {});
  partition.description = "ordered keys in ranges, each with a Raft group of its own";
  partition.make_cluster = [](const System& self, const Scenario& scenario, sim::Options options) {
    return std::make_unique<WithBackups<PartitionCluster, check_partition_backups>>(
        self, scenario, std::move(options));
  };
  partition.program->arguments = [replica =
                                      partition.program->arguments](const ProcessContext& process) {
    std::vector<std::string> arguments = replica(process);
    add_partition_flags(process, arguments);
    return arguments;
  };
  partition.keep_contract = keep_partition_contract;
  partition.memory = partition_memory;
  partition.reasons = partition_reasons();
  partition.repeats_choices = true;
  partition.served_by_any_node = {"partition-keys", "partition-batches", "partition-append",
                                  "partition-bank", "partition-follower"};
  partition.duties = partition_duties();
  partition.restorable = restorable_partition();
  partition.workloads = {
      {"partition-keys",
       "writes, removals and writes by etag of single keys, which are read by Get, by Scan and "
       "from the binlog",
       make_partition_keys_client},
      {"partition-expiry", "writes with a short time to live, which must be gone a second later",
       make_partition_expiry_client},
      {"partition-ballast", "rows of random bytes that fill a small disk, and expire after 4 s",
       make_partition_ballast_client},
      {"partition-batches", "atomic writes of several keys, some by etag, and reads of single keys",
       make_partition_batches_client},
      {"partition-append", "transactions that read lists and append to them",
       make_partition_append_client},
      {"partition-bank", "transfers between accounts, and reads of all of them",
       make_partition_bank_client},
      {"partition-operator",
       "splits, merges, moves, removes and adds the partitions of the first workload's keys",
       make_partition_operator},
      {kRequestsWorkload,
       "each form of each data call, on keys of its own; a model judges the answers in the "
       "simulator",
       make_partition_requests_client},
      {"partition-admin",
       "each form of each control call; a model judges the answers in the simulator",
       make_partition_admin},
      {"partition-exports", "asks for snapshots of partitions", make_partition_exporter},
      {"partition-steerer", "pauses the planner, pins partitions, and drains nodes",
       make_partition_steerer},
      {"partition-follower",
       "in the simulator, follows the binlogs of ranges of keys, which must have no gap",
       make_partition_follower},
      partition_backup_workload(),
      monitor_workload(),
      {"unauthorised",
       "calls each method of the control service without its token; needs the option token",
       make_unauthorised_control_client},
      {"partition-flood",
       "calls the control service of one node without a pause; an operation takes seconds, so set "
       "few",
       make_partition_flood},
  };
  partition.options = partition_options();
  partition.options.push_back(upgrade_option());
  add_engine_sizes(partition.options);
  return partition;
}

}  // namespace plumbline::scenarios
