#include "scenarios/stores/raft/allowances.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "scenarios/run/check_options.h"
#include "scenarios/stores/raft/sizes.h"

namespace plumbline::scenarios {
namespace {

// A store may refuse at a limit that its scenario has lowered. When exactly is its own decision.
Allowance at_limit(const std::string& limit, std::vector<Why> reasons,
                   std::function<bool(const Scenario&)> is_lowered) {
  return {.name = "the scenario has a low limit on " + limit,
          .applies = std::move(is_lowered),
          .reasons = std::move(reasons)};
}

auto sets(auto... limits) {
  return [=](const Scenario& drawn) {
    return ((drawn.cluster.*limits != ClusterSpec().*limits) || ...);
  };
}

auto has_below(const char* option, std::int64_t usual) {
  return [=](const Scenario& drawn) { return drawn.option(option) < usual; };
}

std::vector<Allowance> allowed_in_all() {
  return {
      // A request may cross the closing of an idle connection.
      at_limit("connections", {why::kConnectionLimit, why::kDisconnected},
               sets(&ClusterSpec::clients_max)),
      at_limit("calls", {why::kCallLimit}, sets(&ClusterSpec::calls_max)),
      at_limit("waiting commands", {why::kBacklog},
               sets(&ClusterSpec::open_proposals_max, &ClusterSpec::uncommitted_bytes,
                    &ClusterSpec::log_segments_max)),
      // A full leader hands over. "No leader" must still have been true.
      at_limit("disk space", {why::kBacklog, why::kUnknownOutcome, why::kNoLeader},
               [](const Scenario& drawn) { return drawn.disk.capacity_kib.low != 0; }),
      {.name = "several long values exceed the limit of a message",
       .applies =
           [](const Scenario& drawn) {
             return std::ranges::any_of(drawn.workloads, [](const WorkloadSpec& one) {
               return one.value_bytes.low >= 256 << 10;
             });
           },
       .reasons = {why::kLargeMessage}},
      {.name = "a member takes one change at a time",
       .forms = {"Cluster/Member", "/cluster/member/"},
       .reasons = {why::kBacklog}},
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
       .applies = has_little_memory,
       .reasons = {why::kLate, why::kCutOff, why::kMemoryFull}},
  };
}

std::vector<Allowance> allowed_in_mvcc() {
  return {
      {.name = "the scenario has a low limit on the values that a write keeps",
       .forms = {"KV/Put", "KV/Txn", "/kv/put", "/kv/txn"},
       .applies = [](const Scenario& drawn) { return drawn.option("limits") >= 2; },
       .reasons = {why::kLargeResponse}},
      {.name = "a defragmentation takes longer than a request",
       .forms = {"efragment"},
       .reasons = {why::kLate}},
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
      // A command that spills to the disk takes some twenty syncs.
      {.name = "a request waits for large commands, which the scenario makes slow or frequent",
       .applies =
           [](const Scenario& drawn) {
             return drawn.option("slices") >= 10 || has_size(drawn, "large_commit_bytes");
           },
       .reasons = {why::kLate}},
  };
}

}  // namespace

std::vector<Allowance> allowances_of(const std::string& store) {
  std::vector<Allowance> all;
  if (store == "mvcc") all = allowed_in_mvcc();
  if (store == "partition")
    all = {at_limit("the rate of calls", {why::kRate}, has_below("data_rate", 200'000)),
           at_limit("queues", {why::kQueueFull, why::kBacklog}, has_below("queue", 1'000)),
           at_limit("entries in memory", {why::kBacklog}, has_below("entry_bits", 20)),
           {.name = "a node writes only a few snapshots at a time",
            .forms = {"ControlPlane/Snapshot"},
            .causes = {"ControlPlane/Snapshot"},
            .reasons = {why::kHindered}},
           {.name = "control calls have a low rate",
            .forms = {"ControlPlane"},
            .reasons = {why::kRate}},
           {.name = "a client has changed the partitions",
            .causes = {"AddPartition", "RmPart", "/Split", "/Merge", "/Move", "/Drain", "/Promote",
                       "/Reset"},
            .reasons = {why::kLate, why::kNoMajority}},
           {.name = "a new partition first merges the groups of removed ones",
            .forms = {"AddPartition"},
            .causes = {"RmPart"},
            .reasons = {why::kStillRunning}}};
  if (store == "ring")
    all = {at_limit("open requests", {why::kQueueFull}, has_below("requests_log2", 12))};
  // Rights are checked for each page, and the status has left with the first.
  if (store == "controller")
    all = {at_limit("streams", {why::kCallLimit},
                    [](const Scenario& drawn) { return drawn.option("streams_max") != 0; }),
           {.name = "a token changes while a long list is sent",
            .forms = {"GET /v1/kv", "GET /v1/stats"},
            .causes = {"PUT /v1/tokens", "DELETE /v1/tokens"},
            .reasons = {why::kCutOff}}};
  std::ranges::move(allowed_in_all(), std::back_inserter(all));
  for (Allowance& one : all) one.only_outages = true;
  return all;
}

}  // namespace plumbline::scenarios
