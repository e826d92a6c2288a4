#include "nodes/partition/monitoring.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "nodes/base/why.h"
#include "nodes/replica/hosted_groups.h"

namespace plumbline::partition {
namespace {

// Partitions that are available together: they have the same members and policy, and this node
// knows the same leader for them, or none.
using Kin = std::tuple<std::vector<std::uint32_t>, int, NodeId>;

struct Sampled {
  mkv::Shape first;
  std::size_t count = 0;
};

// A probe must not wake thousands of sleeping groups, so one partition stands for its kin.
std::map<Kin, Sampled> sample_partitions(const Context& context, const Directory& directory) {
  std::map<Kin, Sampled> samples;
  for (const auto& [start, one] : context.registry().placements()) {
    const mkv::Shape& shape = one.shape();
    if (shape.id() == 0 || shape.frozen_for() != 0) continue;
    std::vector<std::uint32_t> members;
    for (const mkv::Replica& replica : one.replicas()) members.push_back(replica.member());
    Sampled& sample =
        samples[{members, shape.policy(), directory.leader_of(GroupId(shape.group()))}];
    if (sample.count++ == 0) sample.first = shape;
  }
  return samples;
}

service::Problem check_partitions(Yield& yield, const Context& context, const Directory& directory,
                                  Router& router) {
  const mkv::RegistryState& state = context.registry().state();
  if (state.endings().empty() && !state.jobs().empty())
    return because(why::kPartitionsChanging, "the store is being created");
  const std::map<Kin, Sampled> samples = sample_partitions(context, directory);
  if (samples.empty()) return because(why::kNoPartition, "the store has no partitions");
  std::vector<mkv::Call> pings;
  for (const auto& [kin, sample] : samples) pings.push_back(ping_of(GroupId(sample.first.group())));
  const std::vector<mkv::Reply> replies = router.send_all(yield, pings);
  std::string names;
  auto reply = replies.begin();
  for (const auto& [kin, sample] : samples) {
    const bool has_ended = context.registry().find(GroupId(sample.first.group())) == nullptr;
    if ((reply++)->fate() == mkv::Reply::DONE || has_ended) continue;
    names += (names.empty() ? "" : ", ") + placement::name_of(sample.first);
    if (sample.count > 1)
      names += " and " + std::to_string(sample.count - 1) + " more on its nodes";
  }
  return names.empty() ? service::Problem()
                       : because(why::kHindered, "no leader with a quorum answers for ") + names;
}

// After a start, each replica must have caught up once. Later lags show in `plumbctl status`.
service::Problem check_own_replicas(Yield& yield, Context& context) {
  if (!context.behind) {
    const std::vector<GroupId> all = context.node.hosted()->running();
    context.behind.emplace(all.begin(), all.end());
  }
  std::set<GroupId>& behind = *context.behind;
  const Instant end = context.after(context.options.patience);
  while (!behind.empty()) {
    const GroupId group = *behind.begin();
    if (context.parts->has_group(group) && !context.catch_up(yield, group, end))
      return because(why::kHindered, "its replicas have not caught up; ") +
             std::to_string(behind.size()) + " are left";
    behind.erase(group);
  }
  const placement::Members members = context.committed_members();
  for (const auto& [start, one] : context.registry().placements()) {
    for (const mkv::Replica& replica : one.replicas()) {
      if (replica.node() == context.world.self.value && members.is_missing(replica))
        return "its replica of " + placement::name_of(one.shape()) +
               because(why::kHindered, " is not rebuilt yet");
    }
  }
  return std::nullopt;
}

void report_partitions(const Context& context, const Directory& directory,
                       service::MetricsText& text) {
  std::uint64_t partitions = 0;
  for (const auto& [start, one] : context.registry().placements())
    partitions += one.shape().id() != 0;
  const std::vector<GroupId> groups = context.node.hosted()->running();
  std::map<NodeId, std::uint64_t> led_by;
  for (const GroupId group : groups) ++led_by[directory.leader_of(group)];
  text.gauge("plumbline_partitions", "Partitions of the store.").add(partitions);
  text.gauge("plumbline_partition_replicas", "Replicas on this node.").add(groups.size());
  text.gauge("plumbline_partition_replicas_leading", "Replicas on this node that lead.")
      .add(led_by[context.world.self]);
  text.gauge("plumbline_partition_replicas_leaderless", "Replicas on this node without a leader.")
      .add(led_by[NodeId()]);
  text.gauge("plumbline_partitions_lacking_copies",
             "Partitions with fewer copies than the members could hold.")
      .add(context.lacking_copies().size());
  std::uint64_t lag = 0;
  for (const auto& [node, entries] : context.node.hosted_lags()) lag = std::max(lag, entries);
  text.gauge("plumbline_partition_lag_entries",
             "Entries that the slowest node lacks, in all partitions that this node leads.")
      .add(lag);
}

}  // namespace

void add_monitoring(service::Front& front, Context& context, Directory& directory, Router& router) {
  front.probes().add({"partitions", [&context, &directory, &router](Yield& yield) {
                        return check_partitions(yield, context, directory, router);
                      }});
  front.probes().add(
      {.name = "own_replicas",
       .run = [&context](Yield& yield) { return check_own_replicas(yield, context); },
       .is_quiet = true});
  front.add_metrics([&context, &directory](service::MetricsText& text) {
    report_partitions(context, directory, text);
  });
}

}  // namespace plumbline::partition
