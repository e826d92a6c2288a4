#include "scenarios/stores/raft/replica_system.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "nodes/base/host.h"
#include "nodes/world/address.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/timeouts.h"
#include "scenarios/stores/raft/allowances.h"
#include "scenarios/stores/raft/duties.h"
#include "scenarios/stores/raft/operator_workload.h"
#include "scenarios/stores/raft/raft_cluster.h"
#include "scenarios/stores/raft/reasons.h"
#include "scenarios/stores/raft/replica_observer.h"

namespace plumbline::scenarios {
namespace {

constexpr std::int64_t kWindowKibMax = 8 * 1024;  // that plumbd takes

// In bytes a second: one window for each round trip, unless the limit is lower.
std::int64_t snapshot_rate_of(const Scenario& drawn) {
  const Range& latency_us = drawn.network.latency_us;
  const std::int64_t window = drawn.cluster.window_chunks.low * drawn.cluster.chunk_bytes.low;
  const std::int64_t rate = 1 + window * 1'000'000 / (1 + latency_us.low + latency_us.high);
  const std::int64_t limit = drawn.cluster.snapshot_kib_per_second.low * 1024;
  return limit == 0 ? rate : std::min(rate, limit);
}

// A leader that keeps no entries for a lagging follower sends one snapshot after the other. After
// the last write, it finishes its present snapshot, writes the last one, and sends that, each at
// the drawn rate. The run gets the time that it lacks for those three, at most its quiet time
// again.
void leave_time_for_snapshots(Scenario& drawn) {
  if (drawn.mode != Mode::kLiveness || drawn.cluster.catch_up_entries.low != 0) return;
  std::int64_t bytes = 0;
  for (const auto& one : drawn.workloads) {
    const std::int64_t writes = one.clients.low * one.operations.low / 2;
    bytes += (one.kind == "append-session" ? writes : one.keys.low) * one.value_bytes.low;
  }
  const std::int64_t sending_ms =
      3 * std::min(bytes, std::int64_t{1} << 40) * 1'000 / snapshot_rate_of(drawn);
  if (sending_ms < 1'000) return;  // only slow transfers get more time
  const std::int64_t needed_ms = settling_time(drawn).ns / 1'000'000 + sending_ms;
  const std::int64_t lacking_ms =
      std::clamp<std::int64_t>(needed_ms - drawn.quiet_ms, 0, drawn.quiet_ms);
  drawn.quiet_ms += lacking_ms;
  drawn.duration_ms += lacking_ms;
}

std::int64_t kib(std::int64_t bytes) { return std::max<std::int64_t>(1, bytes / 1024); }

// The settings of the scenario, as flags of plumbd.
std::vector<std::string> plumbd_arguments(const ProcessContext& process) {
  std::vector<std::string> arguments = {"replica"};
  const auto add = [&](const char* name, const std::string& value) {
    arguments.insert(arguments.end(), {name, value});
  };
  const auto number = [&](const char* name, std::int64_t value) {
    add(name, std::to_string(value));
  };
  add("--node", std::to_string(process.node.value));
  add("--data", process.data);
  add("--listen-peers", text_of(process.peers));
  add("--listen", text_of(address_of(process.node, process.servers)));
  add("--peer", std::to_string(process.node.value) + "=" + text_of(process.peers));
  for (const auto& [peer, address] : process.book) {
    add("--peer", std::to_string(peer.value) + "=" + text_of(address));
  }
  const ClusterSpec& spec = process.scenario.cluster;
  number("--cluster-id", static_cast<std::int64_t>(process.cluster));
  number("--election-timeout-ms", spec.election_timeout_ms.low);
  if (grace_ms(spec) > 0) number("--silence-timeout-ms", spec.silence_timeout_ms.low);
  number("--heartbeat-ms", spec.heartbeat_ms.low);
  number("--segment-kib", spec.segment_kib.low);
  number("--entries-per-append", spec.entries_per_append_max.low);
  number("--inflight-appends", spec.inflight_appends_max.low);
  number("--inflight-kib", std::min(kWindowKibMax, kib(spec.inflight_bytes.low)));
  number("--append-kib", std::min(kWindowKibMax, kib(spec.append_bytes.low)));
  number("--uncommitted-kib", kib(spec.uncommitted_bytes.low));
  number("--apply-batch", spec.apply_batch.low);
  number("--apply-pause-us", spec.apply_pause_us.low);
  number("--snapshot-log-entries", spec.snapshot_entries.low);
  number("--snapshot-log-kib", spec.snapshot_kib.low);
  number("--trailing-entries", spec.trailing_entries.low);
  // Bounded by what the scenario says, like the logs in the simulator.
  number("--log-mib-max", 0);
  number("--catch-up-mib", 0);
  if (!is_loopback_host(process.peers.host)) arguments.emplace_back("--insecure");
  if (process.trace) arguments.push_back("--trace");
  if (!process.plant.empty()) add("--plant", process.plant);
  return arguments;
}

// A mistake of an operator waits until all other members are sound, which takes a calm time.
void leave_time_for_mistakes(Scenario& drawn) {
  constexpr std::int64_t kFaultsLastMsMin = 19'000;
  const auto is_mistake = [](const Fault& fault) {
    return family_of(fault.kind) == FaultFamily::kOperator;
  };
  if (std::ranges::none_of(drawn.faults, is_mistake)) return;
  drawn.duration_ms = std::max(drawn.duration_ms, drawn.quiet_ms + kFaultsLastMsMin);
}

// A fault that stays uses up the group's redundancy. After a removal or a lost disk, the other
// members might be no majority. A mistake waits until all other members are sound, so it would
// never strike beside a fault that may take one. An upgrade can count as such a mistake.
void keep_majority(Scenario& drawn) {
  const auto may_take_member = [](const Fault& fault) {
    return fault.stays || may_cost_the_node(fault.kind) || fault.kind == FaultKind::kRemoveMember;
  };
  if (std::ranges::none_of(drawn.faults, may_take_member)) return leave_time_for_mistakes(drawn);
  if (drawn.options.contains(kUpgrade)) drawn.options[kUpgrade] = 0;
  const bool one_stays = std::ranges::any_of(drawn.faults, &Fault::stays);
  const bool keeps_changes = !one_stays || give_up_progress(drawn);
  std::erase_if(drawn.faults, [&](const Fault& fault) {
    const FaultFamily family = family_of(fault.kind);
    return (!keeps_changes && family == FaultFamily::kMembership) ||
           family == FaultFamily::kOperator;
  });
}

// Moves one fault of each kind that `waits` before all faults that could keep it waiting for ever.
void let_go_first(Scenario& drawn, bool (*waits)(FaultKind), bool (*hinders)(FaultKind)) {
  std::optional<Duration> hindered;
  for (const Fault& fault : drawn.faults) {
    if (hinders(fault.kind)) hindered = std::min(fault.at, hindered.value_or(fault.at));
  }
  std::set<FaultKind> moved;
  for (Fault& fault : drawn.faults) {
    if (hindered && waits(fault.kind) && moved.insert(fault.kind).second)
      fault.at = std::min(fault.at, microseconds(hindered->ns / microseconds(2).ns));
  }
}

// A node that has left the group makes no disk calls, and no operator errs with it. Members change
// only while the group can spare one.
void order_waiting_faults(Scenario& drawn) {
  constexpr auto kChangesMembers = [](FaultKind kind) {
    return family_of(kind) == FaultFamily::kMembership;
  };
  constexpr auto kNeedsMember = [](FaultKind kind) {
    return family_of(kind) == FaultFamily::kOperator ||
           (damages(kind) && kind != FaultKind::kBitRot);
  };
  let_go_first(drawn, kChangesMembers, [](FaultKind kind) { return kind == FaultKind::kWipe; });
  let_go_first(drawn, kNeedsMember, kChangesMembers);
}

}  // namespace

bool give_up_progress(Scenario& drawn) {
  constexpr std::int64_t kLastReadsMs = 3'000;
  const auto change = std::ranges::find(drawn.faults, FaultFamily::kMembership,
                                        [](const Fault& fault) { return family_of(fault.kind); });
  if (!drawn.strict || change == drawn.faults.end() || change->id % 2 == 0) return false;
  drawn.mode = Mode::kSafety;
  drawn.duration_ms += kLastReadsMs - drawn.quiet_ms;
  drawn.quiet_ms = drawn.recovery_timeouts = drawn.steady_timeouts = 0;
  for (Fault& fault : drawn.faults) {
    if (std::exchange(fault.stays, false))
      fault.duration = milliseconds(drawn.duration_ms) - fault.at;
  }
  return true;
}

Option upgrade_option() {
  return {.name = kUpgrade,
          .description =
              "in the simulator, 1: nodes begin with the first protocol, and are "
              "upgraded one at a time while faults strike",
          .value = 0};
}

System replica_system(std::string name, MakeReplicaOf make_replica,
                      std::vector<std::string> store_flags, std::uint32_t groups) {
  System system{.name = std::move(name)};
  system.program = {.name = "plumbd",
                    .arguments =
                        [flags = std::move(store_flags)](const ProcessContext& process) {
                          std::vector<std::string> arguments = plumbd_arguments(process);
                          arguments.insert(arguments.end(), flags.begin(), flags.end());
                          return arguments;
                        },
                    .make_observer =
                        [groups](World& world, const std::vector<Server>& servers) {
                          return std::make_unique<ReplicaObserver>(world, servers, groups);
                        }};
  system.make_cluster = [groups, make = std::move(make_replica)](
                            const System& self, const Scenario& scenario, sim::Options options) {
    return std::make_unique<RaftCluster>(
        self, scenario, std::move(options),
        [&make, &scenario](World& world, replica::ReplicaOptions own) {
          return make(scenario, world, std::move(own));
        },
        groups);
  };
  system.has_raft_settings = true;
  system.has_identity = true;
  system.allowances = allowances_of(system.name);
  system.reasons = with_shared_reasons();
  system.duties = replica_duties();
  system.keep_contract = [](Scenario& drawn) {
    // An operator may remove the only server of a client.
    for (WorkloadSpec& one : drawn.workloads) {
      if (count_operators(drawn) > 0) one.servers_known = one.servers_reached = std::nullopt;
    }
    keep_majority(drawn);
    order_waiting_faults(drawn);
    leave_time_for_snapshots(drawn);
  };
  system.labels = {{"pre-vote", "term {a}, last entry {b}"},
                   {"pre-vote-reply", "term {a}"},
                   {"vote", "term {a}, last entry {b}"},
                   {"vote-reply", "term {a}"},
                   {"append", "term {a}, prev {b}"},
                   {"append-reply", "term {a}, entry {b}"},
                   {"snapshot", "term {a}, up to entry {b}"},
                   {"snapshot-chunk", "up to entry {a}, offset {b}"},
                   {"snapshot-ack", "transfer {a}, {b} bytes"},
                   {"timeout-now", "term {a}"},
                   {"read", "term {a}"},
                   {"read-reply", "term {a}, read index {b}"},
                   {"stamp", "number {a}"},
                   {"node-heartbeat", "tick {a}"}};
  return system;
}

}  // namespace plumbline::scenarios
