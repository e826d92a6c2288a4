#include "scenarios/stores/raft/allowances.h"

#include <algorithm>
#include <iterator>

namespace plumbline::scenarios {
namespace {

std::vector<Allowance> allowed_in_all() {
  return {
      {.name = "a client has changed the members or the leader",
       .causes = {"change-members", "transfer-leadership", "MemberAdd", "MemberRemove",
                  "MemberPromote", "MoveLeader"}},
      {.name = "a change or a backup needs a further node, which has a fault",
       .forms = {"change-members", "transfer-leadership", "MemberAdd", "MemberRemove",
                 "MemberPromote", "MoveLeader", "mkv.ControlPlane/", "/backup"},
       .needs_fault = true},
      // Such a segment holds two or three records, and takes four syncs.
      {.name = "a burst of writes waits for tiny segments on a slow disk",
       .forms = {"command"},
       .answers = {"in time"},
       .applies =
           [](const Scenario& drawn) {
             return drawn.cluster.segment_kib.low < 12 && drawn.disk.sync_us.high > 5'000;
           }},
      {.name = "a request waits for a small budget of memory",
       .answers = {"in time", "time limit", "is incomplete", "fill the memory"},
       .applies =
           [](const Scenario& drawn) {
             return drawn.cluster.memory_kib.low != 0 && drawn.cluster.memory_kib.low < 16'384;
           }},
  };
}

std::vector<Allowance> allowed_in_mvcc() {
  return {
      {.name = "a client waits for a lock or an election",
       .forms = {"Lock/Lock", "/lock/lock", "Campaign", "/campaign", "/observe"},
       .answers = {"in time", "time limit"}},
      {.name = "a put of another protocol is recorded without its answer",
       .forms = {"kv"},
       .answers = {"outcome unknown"},
       .applies =
           [](const Scenario& drawn) {
             return std::ranges::count(drawn.workloads, "alarms", &WorkloadSpec::kind) != 0;
           }},
      {.name = "a request waits for the slow slices of a large command",
       .answers = {"timed out", "time limit"},
       .applies = [](const Scenario& drawn) { return drawn.option("slices") >= 10; }},
  };
}

}  // namespace

std::vector<Allowance> allowances_of(const std::string& store) {
  std::vector<Allowance> all;
  if (store == "mvcc") all = allowed_in_mvcc();
  if (store == "partition")
    all = {{.name = "a client has changed the partitions",
            .answers = {"in time", "time limit", "does not answer", "no majority", "given up"},
            .causes = {"AddPartition", "RmPart", "/Split", "/Merge", "/Move", "/Drain", "/Promote",
                       "/Reset"}},
           {.name = "a new partition first merges the groups of removed ones",
            .forms = {"AddPartition"},
            .answers = {"has begun and goes on"},
            .causes = {"RmPart"}}};
  // Rights are checked for each page, and the status has left with the first.
  if (store == "controller")
    all = {{.name = "a token changes while a long list is sent",
            .forms = {"GET /v1/kv", "GET /v1/stats"},
            .answers = {"is incomplete"},
            .causes = {"PUT /v1/tokens", "DELETE /v1/tokens"}}};
  std::ranges::move(allowed_in_all(), std::back_inserter(all));
  for (Allowance& one : all) one.only_outages = true;
  return all;
}

}  // namespace plumbline::scenarios
