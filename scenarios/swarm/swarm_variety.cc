#include "scenarios/swarm/swarm_variety.h"

#include <algorithm>
#include <bit>
#include <string>

#include "scenarios/spec/fault_kinds.h"

namespace plumbline::scenarios {
namespace {

using Wait = std::int64_t (*)(const Scenario&);
std::int64_t latency_us(const Scenario& drawn) { return drawn.network.latency_us.high; }
std::int64_t apply_pause_us(const Scenario& drawn) { return drawn.cluster.apply_pause_us.high; }

// A step that waits longer than this must do more, or the clients ask for more than a correct store
// can do.
constexpr std::int64_t kShortWaitUs = 5'000;

struct RaftSize {
  const char* name;
  Range ClusterSpec::* member;
  Range varied;            // from the least that the flag of plumbd allows, if there is one
  Wait wait_us = nullptr;  // between two steps of this size
};

constexpr RaftSize kRaftSizes[] = {
    // The header and the claims of a segment take 10 KiB, whatever size is asked for.
    {"segment_kib", &ClusterSpec::segment_kib, {12, 32}},
    {"entries_per_append_max", &ClusterSpec::entries_per_append_max, {1, 8}, latency_us},
    {"inflight_appends_max", &ClusterSpec::inflight_appends_max, {1, 4}, latency_us},
    {"append_bytes", &ClusterSpec::append_bytes, {1'024, 4'096}, latency_us},
    {"inflight_bytes", &ClusterSpec::inflight_bytes, {1'024, 16'384}, latency_us},
    {"apply_batch", &ClusterSpec::apply_batch, {1, 4}, apply_pause_us},
    {"snapshot_entries", &ClusterSpec::snapshot_entries, {1, 64}},
    {"trailing_entries", &ClusterSpec::trailing_entries, {0, 8}},
    {"trailing_kib", &ClusterSpec::trailing_kib, {0, 4}},
};

// A replica compares its free space with its reserve whenever a segment begins.
constexpr Range kSegmentKibOnFullDisk = {12, 24};
constexpr Range kStallPpmOfQuitters = {5'000, 40'000};
constexpr std::int64_t kUnevenFactor = 5;
constexpr std::int64_t kUnevenBytesMax = 8'192;

bool may_end_a_node(const Fault& fault) {
  return fault.stays || may_cost_the_node(fault.kind) ||
         family_of(fault.kind) == FaultFamily::kMembership ||
         family_of(fault.kind) == FaultFamily::kOperator;
}

class Variety {
 public:
  Variety(std::int64_t ppm, KeyedRandom& random) : ppm_(ppm), random_(random) {}

  void vary_options(Scenario& drawn, const System& system) {
    for (const Option& option : system.options) {
      if (option.varied && is_on(option.name))
        drawn.options[option.name] = draw_size(option.name, *option.varied);
    }
  }

  void vary_raft(Scenario& drawn) {
    for (const RaftSize& size : kRaftSizes) {
      if (!is_on(size.name)) continue;
      const std::int64_t scale = 1 + (size.wait_us ? size.wait_us(drawn) / kShortWaitUs : 0);
      lower(drawn.cluster.*size.member, size.name,
            {size.varied.low * scale, size.varied.high * scale});
    }
    if (std::ranges::count(drawn.faults, FaultKind::kDiskFull, &Fault::kind) != 0)
      lower(drawn.cluster.segment_kib, "segment_on_full_disk", kSegmentKibOnFullDisk);
  }

  // The few servers of a client must be there at the end.
  void vary_servers(Scenario& drawn, const System& system) {
    const std::int64_t nodes = drawn.cluster.nodes.low;
    if (nodes < 2 || std::ranges::any_of(drawn.faults, may_end_a_node)) return;
    for (std::size_t i = 0; i < drawn.workloads.size(); ++i) {
      WorkloadSpec& workload = drawn.workloads[i];
      if (std::ranges::count(system.served_by_any_node, workload.kind) == 0) continue;
      const auto limit = [&](const std::string& name, std::optional<Range>& servers) {
        if (is_on(name)) servers = draw_size(name, {1, nodes - 1});
      };
      limit("known" + std::to_string(i), workload.servers_known);
      limit("reached" + std::to_string(i), workload.servers_reached);
    }
  }

  void vary_patience(Scenario& drawn) {
    if (drawn.workloads.empty() || !is_on("gives_up")) return;
    WorkloadSpec& workload =
        drawn.workloads[random_.below(Key("swarm.quitters"), drawn.workloads.size())];
    workload.gives_up = true;
    // A stall is a fault, so a seed without faults gets none.
    if (!drawn.faults.empty() && workload.stall_ppm.low == 0)
      workload.stall_ppm = draw_size("stall_ppm", kStallPpmOfQuitters);
  }

  // The mean size of a value stays about the same.
  void vary_sizes(Scenario& drawn) {
    if (!is_on("uneven_sizes")) return;
    for (WorkloadSpec& workload : drawn.workloads) {
      workload.uneven_sizes = true;
      const std::int64_t most = workload.value_bytes.low;
      workload.value_bytes = std::max(most, std::min(kUnevenFactor * most, kUnevenBytesMax));
    }
  }

  void vary_threads(Scenario& drawn) {
    const std::string name = "connection_threads";
    if (!drawn.network.connection_threads && is_on(name))
      drawn.network.connection_threads = draw_size(name, {1, 4});
  }

 private:
  bool is_on(const std::string& name) { return random_.chance(Key("swarm.varies", name), ppm_); }

  // Each magnitude is as likely as the next, and so is the least value.
  std::int64_t draw_size(const std::string& name, Range range) {
    const auto low = static_cast<std::uint64_t>(range.low);
    const auto high = static_cast<std::uint64_t>(range.high);
    const std::uint64_t top = high >> random_.between(Key("swarm.halvings", name), 0,
                                                      std::bit_width(high) - std::bit_width(low));
    const std::uint64_t size = random_.between(Key("swarm.size", name), top / 2, top);
    return static_cast<std::int64_t>(std::max(low, size));
  }

  void lower(Range& size, const std::string& name, Range range) {
    size = std::min(size.low, draw_size(name, range));
  }

  std::uint64_t ppm_;
  KeyedRandom& random_;
};

}  // namespace

void add_variety(Scenario& drawn, const System& system, std::int64_t ppm, KeyedRandom& random) {
  if (ppm == 0) return;
  Variety variety(ppm, random);
  variety.vary_options(drawn, system);
  if (system.has_raft_settings) variety.vary_raft(drawn);
  variety.vary_servers(drawn, system);
  variety.vary_patience(drawn);
  variety.vary_sizes(drawn);
  variety.vary_threads(drawn);
}

}  // namespace plumbline::scenarios
