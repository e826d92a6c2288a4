#include "scenarios/stores/etcd/mvcc_system.h"

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "nodes/etcd/node.h"
#include "scenarios/stores/etcd/clients/status_observer.h"
#include "scenarios/stores/etcd/compared_cluster.h"
#include "scenarios/stores/etcd/duties.h"
#include "scenarios/stores/etcd/reasons.h"
#include "scenarios/stores/etcd/restorable.h"
#include "scenarios/stores/etcd/settings.h"
#include "scenarios/stores/etcd/workloads/backup_workload.h"
#include "scenarios/stores/etcd/workloads/members_workload.h"
#include "scenarios/stores/etcd/workloads/snapshots_workload.h"
#include "scenarios/stores/etcd/workloads/workloads.h"
#include "scenarios/stores/raft/monitor_workload.h"
#include "scenarios/stores/raft/operator_workload.h"
#include "scenarios/stores/raft/replica_system.h"
#include "scenarios/stores/raft/sizes.h"

namespace plumbline::scenarios {
namespace {

std::unique_ptr<replica::Replica> make_mvcc_member(const Scenario& scenario, World& world,
                                                   replica::ReplicaOptions replica) {
  return std::make_unique<etcd::Node>(world, std::move(replica),
                                      simulated_mvcc_options(scenario, world));
}

std::vector<Workload> mvcc_workloads() {
  return {
      {"mvcc",
       "puts, deletes, ranges, pages and transactions over several keys, at present and past "
       "revisions, and compactions",
       make_mvcc_client},
      {"auth", "users whose permissions are revoked while they read, write and watch",
       make_auth_client},
      {"watch",
       "each client watches many ranges on one stream, reads slowly and changes servers, while all "
       "write",
       make_watch_client},
      {"lease", "keys that are attached to leases, which clients keep alive, revoke and forget",
       make_lease_client},
      {"keep-alive", "200 leases on one stream, of which none may expire", make_keep_alive_client},
      {"lock", "locks whose fencing tokens protect resources from holders that stall",
       make_lock_client},
      {"believed-lock",
       "the same, judged as if no two clients could believe that they hold a lock, which fails",
       make_believed_lock_client},
      {"unauthorised",
       "calls each method without a user, as a deleted user, and with the client id of another",
       make_unauthorised_etcd_client},
      {"large", "fills a range, and empties it by one delete, revocation or expiry",
       make_large_client},
      {"past", "reads earlier revisions, which must not wait for large commands", make_past_client},
      {"holder", "renews a short lease, which must not expire", make_holder_client},
      {"requests", "requests and watches whose fields are all drawn; old pages and old revisions",
       make_requests_client},
      {"protocols", "changes and reads keys by dkv.v0 and by the protocol of the map",
       make_protocols_client},
      {"limits", "invalid requests, and requests at the limits of transactions and watchers",
       make_limits_client},
      {"maintenance", "compares status, metrics and hashes; defragments, and moves the leader",
       make_maintenance_client},
      {"alarms", "raises alarms, tries what they forbid, frees space, and clears them",
       make_alarms_client},
      snapshots_workload(),
      etcd_backup_workload(),
      monitor_workload(),
      operator_workload(),
      members_workload(),
  };
}

}  // namespace

System mvcc_system() {
  System mvcc = replica_system("mvcc", {}, {"--store", "mvcc"});
  mvcc.description = "the store for etcd's clients, with transactions, watches and leases";
  mvcc.speaks_etcd = true;
  mvcc.reasons = mvcc_reasons();
  mvcc.repeats_choices = true;
  mvcc.duties = mvcc_duties();
  mvcc.restorable = restorable_mvcc();
  mvcc.keep_contract = [keep = mvcc.keep_contract](Scenario& drawn) {
    keep(drawn);
    // A member without an engine has no backups, and one with a forged state has wrong ones.
    drawn.restore = drawn.restore && drawn.option("engine") != 0 && drawn.option("forgery") == 0;
  };
  mvcc.make_cluster = [](const System& self, const Scenario& scenario, sim::Options options) {
    return std::make_unique<WithBackups<ComparedCluster, check_etcd_backups>>(
        self, scenario, std::move(options), std::bind_front(make_mvcc_member, std::cref(scenario)));
  };
  if (mvcc.program) mvcc.program->make_observer = make_status_observer;
  mvcc.workloads = mvcc_workloads();
  mvcc.options = {
      {.name = "engine",
       .description =
           "in the simulator, 1: records are in the storage engine, as in plumbd; 0: in memory",
       .value = 0},
      {.name = "slices",
       .description = "in the simulator, unless 0: commands of some dozen keys are large, and each "
                      "of their slices takes this many milliseconds",
       .value = 0,
       .allowed = {0, 1000}},
      {.name = "retries",
       .description = "1: clients repeat writes whose outcome is unknown, with an id and a "
                      "sequence number. etcd does not have these",
       .value = 0},
      {.name = "progress",
       .description = "1: clients ask how far their watches are; 2: they also ask after each new "
                      "watch, and wait for the answer. etcd before 3.4.25 reports too much",
       .value = 1,
       .allowed = {0, 2}},
      {.name = "maintenance",
       .description = "1: clients defragment, and simulated members compare their states after "
                      "each start; 2: also every two seconds",
       .value = 0,
       .allowed = {0, 2}},
      {.name = "forgery",
       .description = "in the simulator, 1: the records in the storage engine of node 1 are "
                      "changed before its first start in the second half of the run",
       .value = 0},
      {.name = "past_writes",
       .description = "1: transactions that write may also read an old revision. If that is "
                      "compacted, etcd's members no longer agree (etcd issue 18667)",
       .value = 1},
      {.name = "strict",
       .description = "with the workload members, 1: changes that endanger the quorum are refused",
       .value = 1},
  };
  for (Option& option : protocol_and_limit_options()) mvcc.options.push_back(std::move(option));
  mvcc.options.push_back(upgrade_option());
  add_engine_sizes(mvcc.options);
  add_refereed_workloads(mvcc);
  return mvcc;
}

}  // namespace plumbline::scenarios
