#include "scenarios/stores/raft/allowances.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <utility>

#include "scenarios/run/check_options.h"
#include "scenarios/spec/timeouts.h"
#include "scenarios/stores/raft/reasons.h"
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

bool has_small_disks(const Scenario& drawn) { return drawn.disk.capacity_kib.low != 0; }

bool has_values_of(const Scenario& drawn, std::int64_t bytes) {
  return std::ranges::any_of(drawn.workloads,
                             [=](const WorkloadSpec& one) { return one.value_bytes.low >= bytes; });
}

// docs/operating/limits.md: a message may have 2 MiB, and a write of the MVCC store 1.5 MiB. Only
// the first refusal names a size.
bool exceeds_documented_size(const Refused& refused) {
  const std::string before = "a message of ";
  if (const std::size_t at = refused.request.detail.find(before); at != std::string::npos)
    return std::stoull(refused.request.detail.substr(at + before.size())) > 2 << 20;
  return has_any_of(refused.request.form, {"KV/Txn", "/kv/txn"}) ||
         has_values_of(refused.cluster.scenario(), 1400 << 10);
}

bool follows_full_disk(const Refused& refused) {
  sim::Request lately = refused.request;
  lately.began = lately.began - settling_time(refused.cluster.scenario());
  return Refused{lately, refused.cluster, refused.check, refused.history}.had(kIsFull);
}

// A command that spills to the disk takes some twenty syncs. This gives each write twice that, one
// after the other. After a fault, a member may have to apply all earlier ones.
bool waits_for_spills(const Refused& refused) {
  const Scenario& drawn = refused.cluster.scenario();
  const Duration spill = microseconds(40 * drawn.disk.sync_us.high + drawn.network.latency_us.high +
                                      drawn.cluster.apply_pause_us.low);
  const TrueTime ended = refused.request.ended;
  TrueTime busy_until;
  for (const FaultPeriod& period : refused.cluster.fault_periods()) {
    if (period.started <= ended) busy_until = std::max(busy_until, std::min(period.ended, ended));
  }
  for (const sim::Request& one : refused.cluster.simulation().ledger().requests()) {
    if (one.began < ended && !has_any_of(one.form, {"KV/Range", "/kv/range", "Watch", "/watch"}))
      busy_until = std::max(busy_until, one.began) + spill;
  }
  return ended < busy_until + milliseconds(100);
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
      at_limit("disk space", {why::kBacklog}, has_small_disks),
      {.name = "a full leader hands over",  // "no leader" must still have been true
       .applies = has_small_disks,
       .reasons = {why::kUnknownOutcome, why::kNoLeader},
       .covers = follows_full_disk},
      {.name = "several long values exceed the limit of a message",
       .applies = [](const Scenario& drawn) { return has_values_of(drawn, 256 << 10); },
       .reasons = {why::kLargeMessage},
       .covers = exceeds_documented_size},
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
      // Beside 10 KiB of header, such a segment holds two or three records. It takes four syncs.
      {.name = "a burst of writes waits for tiny segments on a slow disk",
       .forms = {"command"},
       .applies =
           [](const Scenario& drawn) {
             const std::int64_t room = (drawn.cluster.segment_kib.low - 10) << 10;
             return (room < 2 << 10 || has_values_of(drawn, room)) &&
                    drawn.disk.sync_us.high > 5'000;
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
      {.name = "a request waits for large commands, which the scenario makes slow",
       .applies = [](const Scenario& drawn) { return drawn.option("slices") >= 10; },
       .reasons = {why::kLate}},
      {.name = "a request waits for earlier commands, which the scenario lets spill to the disk",
       .applies = [](const Scenario& drawn) { return has_size(drawn, "large_commit_bytes"); },
       .reasons = {why::kLate},
       .covers = waits_for_spills},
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
    all = {at_limit("open requests", {why::kQueueFull}, has_below("requests_log2", 12)),
           {.name = "a backup takes two round trips for each key, because pages hold only one",
            .forms = {"GET /v1/backup"},
            .applies = has_below("page_bytes", 64),
            .reasons = {why::kLate}},
           {.name = "a write is offered again, because the queue of a disk holds only a few",
            .forms = {"POST /kv", "DELETE /kv"},
            .applies =
                [](const Scenario& drawn) {
                  return has_values_of(drawn, (1 << drawn.option("waiting_bytes_log2")) / 4);
                },
            .reasons = {why::kLate}}};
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
