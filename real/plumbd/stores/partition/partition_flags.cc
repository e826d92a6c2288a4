#include "real/plumbd/stores/partition/partition_flags.h"

#include <algorithm>

#include "nodes/base/lower_case.h"
#include "nodes/base/typed_text.h"
#include "nodes/partition/pipeline/operations.h"
#include "nodes/partition/placement/policy.h"
#include "nodes/partition/placement/registry.h"
#include "real/meters/meters.h"
#include "real/plumbd/backup_file.h"
#include "real/plumbd/console_flags.h"
#include "real/plumbd/descriptors.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/stores/partition/kind.h"

namespace plumbline::process {
namespace {

constexpr int kPartitionFlagMax = 10'000'000;

Status check_first_partitions(const partition::Options& options) {
  mkv::Job job = partition::founding_job(options);
  job.add_replicas();
  if (const auto problem = placement::problem_of(job))
    return Error{Errc::kInvalid, "--split-at: " + *problem};
  if (job.ByteSizeLong() > pipeline::kRequestBytesMax)
    return Error{Errc::kInvalid,
                 "--split-at: the keys have more than 1 MiB; split further with plumbctl"};
  const auto stages = pipeline::make_stages(job.shape(), options.stage_kinds);
  return stages ? Status() : Error{Errc::kInvalid, "--" + stages.error().detail};
}

// Nodes whose names differ only in case or in spaces around them mean the same zone.
Result<std::string> parse_zone(const std::string& typed) {
  constexpr std::size_t kZoneBytesMax = 63;
  const std::string zone = lower_case(std::string(trimmed(typed)));
  if (zone.size() <= kZoneBytesMax &&
      zone.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_./") == std::string::npos)
    return zone;
  return Error{Errc::kInvalid, "--zone: " + placement::quote(typed) + " is no name; use up to " +
                                   std::to_string(kZoneBytesMax) + " of a-z, 0-9 and - _ . /"};
}

void add_planner_flags(CLI::App& command, PartitionFlags& flags) {
  const auto add = [&](const char* name, auto& value, const char* help) {
    adder(command)(name, value, help)->capture_default_str()->check(CLI::Range(1, 1'000'000));
  };
  adder(command)("--zone", flags.options.zone,
                 "the same for nodes that may fail together; replicas avoid sharing one");
  add("--partition-mib-max", flags.partition_mib_max, "a partition is split to stay below this");
  add("--rebuild-after-seconds", flags.rebuild_after_seconds,
      "the replicas of a node that is silent for this long are rebuilt on others");
  add("--move-mib-per-second", flags.move_mib_per_second,
      "that the planner lets a node send or receive, on average");
  add("--settle-seconds", flags.settle_seconds,
      "without writes before a merge, and without moves before a replica may move back");
}

Result<partition::Options> partition_options(const PartitionFlags& flags) {
  partition::Options options = flags.options;
  const auto policy = placement::parse_policy(flags.policy);
  if (!policy) return Error{Errc::kInvalid, "--policy: " + policy.error().detail};
  options.policy = *policy;
  if (const Status valid = check_first_partitions(options); !valid) return valid.error();
  if (flags.admin_token_file) {
    const auto token = read_token(*flags.admin_token_file);
    if (!token) return token.error();
    options.token = *token;
  }
  const auto zone = parse_zone(options.zone);
  if (!zone) return zone.error();
  options.zone = *zone;
  options.planner = {.partition_bytes_max = flags.partition_mib_max << 20,
                     .move_bytes_per_second = flags.move_mib_per_second << 20,
                     .rebuild_after = seconds(flags.rebuild_after_seconds),
                     .settle_time = seconds(flags.settle_seconds)};
  options.data_rate.burst = options.data_rate.per_second;
  options.patience =
      partition::patience_for(milliseconds(flags.replica.election_timeout_ms), options.patience);
  const storage::EngineOptions engine{
      .open_tables_max = descriptors_for_tables(
          flags.replica.clients_max.value_or(default_clients_max(flags.replica.memory_mib_max)))};
  options.make_store = [engine](World& world) {
    return state_store::make_engine_store(world, engine);
  };
  if (flags.state_store == "memory") options.make_store = state_store::make_memory_store;
  if (flags.cache_mib == 0) return options;
  options.make_store = [durable = options.make_store, bytes = flags.cache_mib << 20,
                        engine](World& world) {
    return state_store::make_cached_store(world, durable(world), bytes, engine);
  };
  return options;
}

}  // namespace

void add_flags(CLI::App& command, PartitionFlags& flags) {
  flags.replica.listen = "127.0.0.1:6011";
  add_flags_of_kind(command, flags.replica, kPartitionKind.name);
  const auto add = [&](const char* name, auto& value, const char* help) {
    return adder(command)(name, value, help)->capture_default_str();
  };
  partition::Options& options = flags.options;
  add_host_flag(command, options.origins);
  add_restore_flag(command, flags.restore);
  add("--listen-control", flags.listen_control, "host:port where this node listens for operators");
  add_file_flag(command, "--admin-token-file", flags.admin_token_file,
                "has the secret for changes of partitions and members, the same for all nodes");
  command
      .add_option(
          "--split-at", options.split_at,
          "for a new store: first key of another partition; repeat it in the order of the keys")
      ->allow_extra_args(false);
  command
      .add_option(
          "--stage", options.stages,
          "for a new store: a stage of its partitions, such as binlog; repeat it in their order")
      ->allow_extra_args(false);
  add("--policy", flags.policy, "for a new store: raft, two-phase, disk or memory");
  add("--replicas", options.replicas, "of each partition whose nodes are not named")
      ->check(CLI::Range(1, placement::kReplicasMax));
  add_planner_flags(command, flags);
  command.add_flag("--gateway", options.gateway,
                   "forward requests for keys that another node serves");
  add("--state-store", flags.state_store, "where the keys are; a data directory keeps its kind")
      ->check(CLI::IsMember({"rocksdb", "memory"}));
  add("--cache-mib", flags.cache_mib,
      "size of a write-through cache in DATA/store/cache, for a faster disk; 0: none")
      ->check(CLI::Range(0, kPartitionFlagMax));
  add("--entry-mib-max", flags.entry_mib_max, "log entries of all partitions in memory")
      ->check(CLI::Range(4, kPartitionFlagMax));
  add("--queue-max", options.queue_max, "open requests of one partition")
      ->check(CLI::Range(2, kPartitionFlagMax));
  add("--data-rate", options.data_rate.per_second, "calls a second of the data service")
      ->check(CLI::Range(1, kPartitionFlagMax));
  add("--control-rate", options.control_rate.per_second, "calls a second of the control service")
      ->check(CLI::Range(1, kPartitionFlagMax));
}

Result<ReplicaSettings> understand(const PartitionFlags& flags) {
  const auto options = partition_options(flags);
  if (!options) return options.error();
  const auto control =
      parse_listen("--listen-control", flags.listen_control, flags.replica.may_be_public());
  if (!control) return control.error();
  Result<ReplicaSettings> settings = understand(flags.replica);
  if (!settings) return settings;
  settings->options.other_client_addresses.push_back(*control);
  settings->options.entry_bytes_max = flags.entry_mib_max << 20;
  settings->partition = *options;
  settings->partition.free_bytes = [data = settings->data] { return real::free_bytes_of(data); };
  return with_backup_for_one(std::move(settings), flags.restore);
}

}  // namespace plumbline::process
