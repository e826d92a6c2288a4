#include "scenarios/stores/map/map_system.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/map/node.h"
#include "nodes/service/raft_front/origin_policy.h"
#include "scenarios/stores/map/backup_workload.h"
#include "scenarios/stores/map/salvage_trial.h"
#include "scenarios/stores/map/workloads.h"
#include "scenarios/stores/raft/monitor_workload.h"
#include "scenarios/stores/raft/operator_workload.h"
#include "scenarios/stores/raft/reasons.h"
#include "scenarios/stores/raft/replica_system.h"
#include "scenarios/stores/raft/session_memory.h"

namespace plumbline::scenarios {
namespace {

const trace::Probe kSalvaged{"run.disk_salvaged", trace::Probe::Need::kOptional};

constexpr const char* kSalvageOption = "salvage";
constexpr const char* kGroupsOption = "groups";

// Programs may run a scenario that Systems::complete() has not given its defaults.
std::int64_t option_or(const Scenario& scenario, const char* name, std::int64_t otherwise) {
  return scenario.options.contains(name) ? scenario.option(name) : otherwise;
}

std::uint32_t count_map_groups(const Scenario& scenario) {
  return static_cast<std::uint32_t>(option_or(scenario, kGroupsOption, 1));
}

std::unique_ptr<replica::Replica> make_map_member(const Scenario& scenario, World& world,
                                                  const replica::ReplicaOptions& options) {
  std::vector groups(count_map_groups(scenario), options);
  for (std::uint32_t i = 1; i < groups.size(); ++i) groups[i].group = GroupId(i + 1);
  std::optional<service::FrontOptions> front;
  for (const WorkloadSpec& workload : scenario.workloads) {
    const bool speaks_http = workload.kind == kMonitorWorkload ||
                             workload.kind == kBackupWorkload || workload.kind == "visitor";
    if (!scenario.restore && !speaks_http) continue;
    front = {.origins = service::policy_without_pages(options, {})};
  }
  return std::make_unique<map::Node>(world, groups, std::move(front));
}

std::vector<MemoryPart> memory_of_map(const Node& node) {
  const replica::StateMachine& map = replica::replica_in(&node)->machine();
  std::string values;
  for (const auto& [key, value] : map.values()) {
    values += key + " with the hash " + hex16(hash_bytes(value)) + "\n";
  }
  std::vector<MemoryPart> parts = {{"values", values},
                                   memory_of_sessions(map.sessions()),
                                   {"size in bytes", std::to_string(map.encoded_bytes())}};
  const raft::Raft& core = *replica::replica_in(&node)->core();
  const raft::Durability& writes = core.volatile_state().durability;
  if (writes.synced() == writes.issued()) {
    parts.push_back({"log", "after entry " + std::to_string(core.base().index.value),
                     core.snapshot().index.next().value});
  }
  return parts;
}

// Salvages copies of its disks at drawn times.
class MapCluster : public RaftCluster {
 public:
  MapCluster(const System& system, const Scenario& scenario, sim::Options options)
      : RaftCluster(system, scenario, std::move(options),
                    std::bind_front(make_map_member, std::cref(scenario)),
                    count_map_groups(scenario)) {
    const auto copies = static_cast<std::uint64_t>(option_or(scenario, kSalvageOption, 0));
    const Duration span =
        milliseconds(std::max<std::int64_t>(1, scenario.duration_ms - scenario.quiet_ms));
    for (std::uint64_t n = 0; n < copies && count_map_groups(scenario) == 1; ++n) {
      const Duration after = random().between(Key("salvage.at").with(n), Duration(), span);
      at(TrueTime{} + after, [this, n] { salvage_copy(n); });
    }
  }

 private:
  void salvage_copy(std::uint64_t n) {
    const NodeId node = nodes()[random().below(Key("salvage.node").with(n), nodes().size())];
    std::optional<SalvageSample> sample = take_salvage_sample(*this, node);
    if (!sample) return;
    simulation().trace().reached(kSalvaged);
    const auto problem =
        try_salvage(std::move(*sample), random().bits(Key("salvage.seed").with(n)));
    if (!problem) return;
    recorder().object("salvage", "on a copy of the disk of " + name_of(node) + ", " + *problem);
  }
};

}  // namespace

System map_system() {
  System map = replica_system("map", {});
  map.make_cluster = [](const System& self, const Scenario& scenario, sim::Options options) {
    return std::make_unique<WithBackups<MapCluster, check_map_backups>>(self, scenario,
                                                                        std::move(options));
  };
  map.description = "a map in memory, replicated by Raft";
  map.reasons = with_shared_reasons({.has_model = judged_by_models({"own-keys"})});
  map.repeats_choices = true;
  map.served_by_any_node = {"register", "append-session"};
  map.memory = memory_of_map;
  map.restorable = restorable_map();
  map.workloads = {
      {"register", "reads, writes and compare-and-swaps of unique values on a few keys",
       make_register_client},
      {"append-session",
       "appends of unique tokens; clients retry them in a session, and keep it when they restart",
       make_append_session_client},
      {"own-keys",
       "each kind of request, valid or not, many at once, repeated, and in dead sessions; a client "
       "has its own keys, and judges each reply",
       make_own_keys_client},
      operator_workload(),
      map_backup_workload(),
      monitor_workload(),
  };
  map.options = {
      upgrade_option(),
      {.name = kSalvageOption,
       .description = "in the simulator, with one group: how often a copy of a member's disk is "
                      "recovered as a store of one node",
       .allowed = {0, 100}},
      {.name = kGroupsOption,
       .description = "in the simulator: the Raft groups that share each node's log. Only the "
                      "first has clients, and can change or rebuild its members",
       .value = 1,
       .allowed = {1, 3}},
  };
  return map;
}

}  // namespace plumbline::scenarios
