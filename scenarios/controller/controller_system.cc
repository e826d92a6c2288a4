#include "scenarios/controller/controller_system.h"

#include <functional>
#include <memory>
#include <utility>

#include "nodes/controller/node.h"
#include "scenarios/controller/backup_workload.h"
#include "scenarios/controller/workloads.h"
#include "scenarios/raft/raft_cluster.h"
#include "scenarios/raft/replica_system.h"

namespace plumbline::scenarios {
namespace {

std::unique_ptr<replica::Replica> make_member(const Scenario& scenario, World& world,
                                              replica::ReplicaOptions replica) {
  controller::Options options;
  if (scenario.option("tokens") != 0) options.admin_token = kAdminToken;
  if (scenario.option("short_history") != 0) options.history_bytes = 2 << 10;
  if (scenario.option("small_buffers") != 0) {
    options.shared_event_bytes = 512;
    options.page_bytes = 256;
  }
  return std::make_unique<controller::Node>(world, std::move(replica), std::move(options));
}

}  // namespace

System controller_system() {
  System controller = replica_system("controller", {}, {"--store", "controller"});
  controller.make_cluster = [](const System& self, const Scenario& scenario, sim::Options options) {
    return std::make_unique<WithBackups<RaftCluster, check_controller_backups>>(
        self, scenario, std::move(options), std::bind_front(make_member, std::cref(scenario)));
  };
  controller.workloads = {
      {"value", "reads, writes and deletes of single keys with all types and awkward names",
       make_value_client},
      {"versions", "writes and restores of old versions, which long polls follow",
       make_versions_client},
      {"batch", "writes of several keys at once, while lists and caches show all keys",
       make_batch_client},
      {"cache", "clients read their copies of one namespace and get callbacks, while all write",
       make_cache_client},
      {"hand-over", "one client writes a result and then a flag; others read the flag first",
       make_hand_over_client},
      {"crash", "each client saves its progress, and reads it after a restart", make_crash_client},
      {"ttl", "keys expire while clients write them again, with and without a TTL",
       make_ttl_client},
      {"counter", "one counter, raised by increment and by compare-and-swap",
       make_increment_client},
      {"get-put-counter", "a counter by a read and a write, which loses updates",
       make_get_put_counter_client},
      {"lock", "a lock with a TTL, whose fencing token protects a resource",
       make_fenced_lock_client},
      {"exists-put-lock", "a lock by a read and a write, which two clients can hold",
       make_exists_put_lock_client},
      {"rights", "tokens are used in other namespaces and after their revocation",
       make_rights_client},
      {"unauthorised",
       "makes each request without a token, with a revoked one, and in the session of another",
       make_unauthorised_http_client},
      controller_backup_workload(),
  };
  controller.options = {
      {.name = "tokens", .description = "in the simulator, 1: each request needs a token"},
      {.name = "short_history",
       .description = "in the simulator, 1: the history has 2 KiB, so streams are often reset"},
      {.name = "small_buffers",
       .description = "in the simulator, 1: streams soon skip values, and lists have many pages"},
  };
  controller.options.push_back(upgrade_option());
  return controller;
}

}  // namespace plumbline::scenarios
