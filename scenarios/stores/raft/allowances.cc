#include "scenarios/stores/raft/allowances.h"

#include <algorithm>
#include <iterator>

namespace plumbline::scenarios {
namespace {

auto with_option(const char* name, std::int64_t least = 1) {
  return [=](const Scenario& drawn) { return drawn.option(name) >= least; };
}

auto with_workload(const char* kind) {
  return [=](const Scenario& drawn) {
    return std::ranges::count(drawn.workloads, kind, &WorkloadSpec::kind) != 0;
  };
}

bool has_more_clients_than_requests(const Scenario& drawn) {
  std::int64_t clients = 0;
  for (const WorkloadSpec& workload : drawn.workloads) clients += workload.clients.low;
  return clients > std::int64_t{1} << drawn.option("requests_log2");
}

std::vector<Allowance> allowed_in_all() {
  return {
      {.name = "a client has changed the members or the leader",
       .causes = {"change-members", "transfer-leadership", "MemberAdd", "MemberRemove",
                  "MemberPromote", "MoveLeader"}},
      {.name = "a change or a backup needs a further node, which has a fault",
       .forms = {"change-members", "transfer-leadership", "MemberAdd", "MemberRemove",
                 "MemberPromote", "MoveLeader", "mkv.ControlPlane/", "/backup"},
       .needs_fault = true},
      {.name = "a small disk or log is full",
       .answers = {"NO_SPACE", "507 ", "database space exceeded", "disk is full"},
       .applies =
           [](const Scenario& drawn) {
             return drawn.disk.capacity_kib.low != 0 || drawn.cluster.log_segments_max.low != 0;
           }},
      // Such a segment holds two or three records, and takes four syncs.
      {.name = "a burst of writes waits for tiny segments on a slow disk",
       .forms = {"command"},
       .answers = {"in time"},
       .applies =
           [](const Scenario& drawn) {
             return drawn.cluster.segment_kib.low < 12 && drawn.disk.sync_us.high > 5'000;
           }},
      {.name = "a small limit on open proposals is reached",
       .answers = {"OVERLOADED", "too many requests"},
       .applies =
           [](const Scenario& drawn) {
             return drawn.cluster.open_proposals_max != ClusterSpec().open_proposals_max ||
                    drawn.cluster.uncommitted_bytes != ClusterSpec().uncommitted_bytes;
           }},
      {.name = "a small limit on connections is reached",
       .answers = {"connections, which is its limit"},
       .applies = [](const Scenario& drawn) { return drawn.cluster.clients_max.low != 0; }},
      {.name = "a small limit on open calls is reached",
       .answers = {"open calls of"},
       .applies = [](const Scenario& drawn) { return drawn.cluster.calls_max.low != 0; }},
      {.name = "a request waits for a small budget of memory",
       .answers = {"in time", "time limit", "is incomplete"},
       .applies =
           [](const Scenario& drawn) {
             return drawn.cluster.memory_kib.low != 0 && drawn.cluster.memory_kib.low < 16'384;
           }},
  };
}

std::vector<Allowance> allowed_in_mvcc() {
  const std::vector<std::string> of_alarms{"database space exceeded", "corrupt cluster",
                                           "alarm activated", R"("health":"false")"};
  return {
      // etcd gives these the code UNKNOWN. The referee judges each.
      {.name = "the model of locks and elections refuses",
       .forms = {"Lock/", "/lock/", "Election/", "/election/"},
       .answers = {"election: no", "session is expired", "lease not found", "must be provided",
                   "permission denied", "user name is empty", "invalid auth token",
                   "revision of auth store is old"}},
      {.name = "the model of locks and elections refuses",
       .forms = {"/election/observe"},
       .answers = {"500 "}},
      {.name = "a client waits for a lock or an election",
       .forms = {"Lock/Lock", "/lock/lock", "Campaign", "/campaign", "/observe"},
       .answers = {"in time", "time limit"}},
      {.name = "a client raises alarms or fills the quota",
       .answers = of_alarms,
       .applies = with_workload("alarms")},
      {.name = "a put of another protocol is recorded without its answer",
       .forms = {"kv"},
       .answers = {"outcome unknown"},
       .applies = with_workload("alarms")},
      {.name = "the state of a member was forged",
       .answers = {"corrupt cluster"},
       .applies = with_option("forgery")},
      {.name = "a response exceeds a small limit",
       .answers = {"response is too large"},
       .applies = with_option("limits", 2)},
      {.name = "a client sends an invalid request",
       .answers = {"no message of its method"},
       .applies = with_workload("limits")},
      {.name = "a request waits for the slow slices of a large command",
       .answers = {"timed out", "time limit"},
       .applies = with_option("slices", 10)},
  };
}

std::vector<Allowance> allowed_in_partitions() {
  return {
      {.name = "a client has changed the partitions",
       .answers = {"another change is in progress", "in time", "time limit"},
       .causes = {"AddPartition", "RmPart", "/Split", "/Merge", "/Move", "/Drain", "/Promote",
                  "/Reset"}},
      {.name = "a new partition first merges the groups of removed ones",
       .forms = {"AddPartition"},
       .answers = {"has begun and goes on"},
       .causes = {"RmPart"}},
      {.name = "a client has removed the last partition",
       .answers = {"the store has no partitions"},
       .causes = {"RmPart"}},
      {.name = "a change waits until its lost partition is reset",
       .answers = {"another change is in progress"},
       .applies = with_option("resets")},
      {.name = "entries exceed a small limit of memory",
       .answers = {"wait for the log"},
       .applies = [](const Scenario& drawn) { return drawn.option("entry_bits") < 20; }},
      {.name = "clients exceed a rate", .answers = {"calls a second"}},
      {.name = "clients fill a short queue",
       .answers = {"open requests"},
       .applies = [](const Scenario& drawn) { return drawn.option("queue") < 1'000; }},
  };
}

}  // namespace

std::vector<Allowance> allowances_of(const std::string& store) {
  std::vector<Allowance> all;
  if (store == "mvcc") all = allowed_in_mvcc();
  if (store == "partition") all = allowed_in_partitions();
  // Rights are checked for each page, and the status has left with the first.
  if (store == "controller")
    all = {{.name = "a token changes while a long list is sent",
            .forms = {"GET /v1/kv", "GET /v1/stats"},
            .answers = {"is incomplete"},
            .causes = {"PUT /v1/tokens", "DELETE /v1/tokens"}}};
  if (store == "ring")
    all = {{.name = "a client sends a request in a cycle",
            .answers = {"508 "},
            .applies = with_workload("routes")},
           {.name = "clients exceed a small limit on open requests",
            .answers = {"too many open requests"},
            .applies = has_more_clients_than_requests}};
  std::ranges::move(allowed_in_all(), std::back_inserter(all));
  return all;
}

}  // namespace plumbline::scenarios
