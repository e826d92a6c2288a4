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
       .applies =
           [](const Scenario& drawn) {
             return drawn.cluster.segment_kib.low < 12 && drawn.disk.sync_us.high > 5'000;
           },
       .reasons = {why::kLate}},
      {.name = "a request waits for a small budget of memory",
       .applies =
           [](const Scenario& drawn) {
             return drawn.cluster.memory_kib.low != 0 && drawn.cluster.memory_kib.low < 16'384;
           },
       .reasons = {why::kLate, why::kCutOff, why::kMemoryFull}},
  };
}

std::vector<Allowance> allowed_in_mvcc() {
  return {
      {.name = "a client waits for a lock or an election",
       .forms = {"Lock/Lock", "/lock/lock", "Campaign", "/campaign", "/observe"},
       .reasons = {why::kLate}},
      {.name = "a put of another protocol is recorded without its answer",
       .forms = {"kv"},
       .applies =
           [](const Scenario& drawn) {
             return std::ranges::count(drawn.workloads, "alarms", &WorkloadSpec::kind) != 0;
           },
       .reasons = {why::kUnknownOutcome}},
      {.name = "a request waits for the slow slices of a large command",
       .applies = [](const Scenario& drawn) { return drawn.option("slices") >= 10; },
       .reasons = {why::kLate}},
  };
}

}  // namespace

std::vector<Allowance> allowances_of(const std::string& store) {
  std::vector<Allowance> all;
  if (store == "mvcc") all = allowed_in_mvcc();
  if (store == "partition")
    all = {{.name = "a client has changed the partitions",
            .causes = {"AddPartition", "RmPart", "/Split", "/Merge", "/Move", "/Drain", "/Promote",
                       "/Reset"},
            .reasons = {why::kLate, why::kNoMajority}},
           {.name = "a new partition first merges the groups of removed ones",
            .forms = {"AddPartition"},
            .causes = {"RmPart"},
            .reasons = {why::kStillRunning}}};
  // Rights are checked for each page, and the status has left with the first.
  if (store == "controller")
    all = {{.name = "a token changes while a long list is sent",
            .forms = {"GET /v1/kv", "GET /v1/stats"},
            .causes = {"PUT /v1/tokens", "DELETE /v1/tokens"},
            .reasons = {why::kCutOff}}};
  std::ranges::move(allowed_in_all(), std::back_inserter(all));
  for (Allowance& one : all) one.only_outages = true;
  return all;
}

}  // namespace plumbline::scenarios
