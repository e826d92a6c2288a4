#include "scenarios/stores/raft/duties.h"

#include <algorithm>
#include <string>
#include <utility>

#include "nodes/replica/replica.h"
#include "scenarios/stores/raft/file_owners.h"
#include "sim/disk/disk_state.h"

namespace plumbline::scenarios {
namespace {

Finding find_due_snapshot(SimCluster& /*cluster*/, NodeId /*node*/, replica::Group& group) {
  const std::uint64_t most = group.options().snapshot_log_entries;
  const LogIndex last = group.core()->snapshot().index;
  if (most == 0 || group.applied() < last.plus(most)) return {};
  return "has applied " + std::to_string(group.applied().value - last.value) +
         " entries since its last snapshot";
}

// The entries since the snapshot before stay until the next one, if the node has crashed before it
// could cut its log.
Finding find_long_log(SimCluster& cluster, NodeId node, replica::Group& group) {
  const raft::Raft& core = *group.core();
  const replica::ReplicaOptions& options = group.options();
  const std::uint64_t kept = core.snapshot().index.value - core.base().index.value;
  // A snapshot waits for the end of a batch.
  const std::uint64_t interval =
      options.snapshot_log_entries + cluster.scenario().cluster.apply_batch.low;
  const bool has_restarted = cluster.simulation().incarnation(node).value > 1;
  const std::uint64_t trailing = options.raft.trailing_entries + options.raft.catch_up_entries;
  if (kept <= trailing + (has_restarted ? interval : 0)) return {};
  return "keeps " + std::to_string(kept) + " entries that its snapshot covers";
}

Finding find_waiters(SimCluster& /*cluster*/, NodeId /*node*/, replica::Group& group) {
  const std::size_t open = group.requests().waiting_commands() + group.requests().waiting_reads();
  return open == 0 ? Finding() : "has " + std::to_string(open) + " open commands and reads";
}

// Only for states in memory is the size known here. Files may also hold what has been deleted.
std::optional<std::uint64_t> bytes_of_states(const replica::Replica& member) {
  if (member.hosted() != nullptr) return {};
  std::uint64_t bytes = 0;
  for (const auto& [id, group] : member.fixed_groups()) {
    if (group->state().durable()) return {};
    bytes += group->snapshot_bytes();
  }
  return bytes;
}

Finding find_refused_writes(SimCluster& cluster, NodeId node, replica::Group& group) {
  if (!group.disk_is_full()) return {};
  if (cluster.scenario().disk.capacity_kib.low == 0) return "takes its disk for full";
  const auto bytes =
      bytes_of_states(dynamic_cast<const replica::Replica&>(*cluster.simulation().node(node)));
  return bytes ? find_unfreed_space(cluster, node, *bytes) : Finding();
}

// A writable node has the reserve that it counts on, and a leader withholds no room.
Finding find_wrong_account(SimCluster& cluster, NodeId node, replica::Group& group) {
  if (const std::uint64_t charged = group.requests().charged_bytes())
    return "withholds " + std::to_string(charged) + " bytes of disk space for commands";
  const auto& names = cluster.simulation().disk(node).names();
  const auto reserve = names.find("log/reserve");
  const std::uint64_t bytes = reserve == names.end() ? 0 : reserve->second.file->reserved();
  const std::uint64_t due = std::max(group.space().mark(), group.space().held());
  if (group.disk_is_full() || bytes >= due) return {};
  return "lacks " + std::to_string(due - bytes) + " bytes of the reserve that it counts on";
}

// The testbed waits for these records before a mistake. So a store must not withhold them.
Finding find_unrecorded_start(SimCluster& cluster, NodeId /*node*/, replica::Group& group) {
  const raft::Configuration& members = group.core()->configuration();
  if (group.options().group != GroupId(1) || members.voters.size() < 2 ||
      std::ranges::any_of(cluster.scenario().faults, &Fault::stays))
    return {};
  // The protocol is raised only when all members have shown that they know it.
  for (const raft::Seat& one : members.seats) {
    if (std::ranges::count(cluster.nodes(), one.node) == 0 || !cluster.is_up(one.node)) return {};
  }
  if (group.protocol() < replica::kLatestProtocol) return "uses an earlier protocol";
  if (group.disk_is_full()) return {};  // find_refused_writes() judges that
  const auto seat = std::ranges::find(members.seats, group.options().self, &raft::Seat::id);
  // A node without a seat has been removed.
  return seat == members.seats.end() || seat->start ? Finding() : "has no recorded start";
}

}  // namespace

Duty::Find in_each_group(Finding (*find)(SimCluster&, NodeId, replica::Group&)) {
  return [find](SimCluster& cluster, NodeId node) -> Finding {
    const auto* const member = dynamic_cast<replica::Replica*>(cluster.simulation().node(node));
    if (member == nullptr) return {};
    for (const auto& [id, group] : member->fixed_groups()) {
      if (group->core() == nullptr) continue;
      if (Finding found = find(cluster, node, *group)) return found;
    }
    return {};
  };
}

// A node needs its data, an older version of it and a reserve of that size. Of segments, it needs
// two in the log, two in the reserve and a spare one.
Finding find_unfreed_space(SimCluster& cluster, NodeId node, std::uint64_t data_bytes) {
  constexpr std::uint64_t kSmallFilesBytes = 32 << 10;
  const Scenario& drawn = cluster.scenario();
  std::uint64_t needed =
      3 * data_bytes + 5 * (drawn.cluster.segment_kib.low << 10) + kSmallFilesBytes;
  // Only an operator removes other files, such as exports and the copies of a damaged log.
  for (const auto& [path, name] : cluster.simulation().disk(node).names()) {
    const bool is_own =
        path.starts_with("log/") || path.starts_with("state/") || path.starts_with("snapshots");
    if (!is_own && !name.is_directory()) needed += name.file->reserved();
  }
  if (std::cmp_greater(needed, drawn.disk.capacity_kib.low << 10)) return {};
  return "stays full, although it needs at most " + std::to_string(needed >> 10) + " of its " +
         std::to_string(drawn.disk.capacity_kib.low) + " KiB";
}

std::vector<Duty> replica_duties() {
  return {
      {"a snapshot follows snapshot_entries", in_each_group(find_due_snapshot)},
      {"a snapshot shortens the log to trailing_entries", in_each_group(find_long_log)},
      {"each request ends", in_each_group(find_waiters)},
      {"writes pause while the disk is full", in_each_group(find_refused_writes)},
      {"the accounts of disk space match the disk", in_each_group(find_wrong_account)},
      {"the group records the starts of its members", in_each_group(find_unrecorded_start)},
      {"each file has an owner", find_unowned_file},
  };
}

}  // namespace plumbline::scenarios
