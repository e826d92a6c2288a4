// Groups split, move, end, sleep and wake under random faults. Afterwards each must find a leader
// and fall asleep without any request. PLUMBLINE_CASES=10 runs more seeds.
#include <gtest/gtest.h>

#include <set>

#include "nodes/base/hash.h"
#include "nodes/raft/membership.h"
#include "tests/checker/support/cases.h"
#include "tests/nodes/replica/hosted/stores.h"

namespace plumbline::replica::test {
namespace {

class FaultyRun {
 public:
  explicit FaultyRun(std::uint64_t seed) : seed_(seed), stores_(draw_settings()) {}

  void run() {
    for (int step = 0; step < 100; ++step) {
      if (below(4) == 0) {
        cause_fault();
      } else {
        make_request();
      }
      pass(below(8) == 0 ? 300'000 : 8'000);
    }
    // A planned crash may still strike.
    bool settled = false;
    for (int round = 0; round < 60 && !settled; ++round) {
      heal();
      pass(200'000);
      settled = stores_.settle(milliseconds(200));
    }
    EXPECT_TRUE(settled) << stores_.describe();
  }

 private:
  std::uint64_t below(std::uint64_t bound) { return combine(seed_, ++draws_) % bound; }
  NodeId any_node() { return stores_.nodes[below(stores_.nodes.size())]; }

  Stores::Settings draw_settings() {
    Stores::Settings settings{.options = {.seed = seed_}};
    if (below(2) == 0) {
      settings.options.network = {.tail_ppm = 10'000,
                                  .tail_max = milliseconds(400),
                                  .loss_ppm = 10'000,
                                  .duplicate_ppm = 10'000};
    }
    settings.tune = [this](ReplicaOptions& options) {
      options.snapshot_log_entries = 1 + below(20);
      options.raft.trailing_entries = below(3);
      options.raft.lease_reads = seed_ % 3 == 0;
      options.snapshot_send.chunk_bytes = 10;
      options.snapshot_send.give_up = seconds(1);
      options.appliers = 1 + below(2);
      options.log.segment_bytes = 16 << 10;
      if (below(3) == 0) options.entry_bytes_max = 1000;
    };
    return settings;
  }

  void make_request() {
    const GroupId id = stores_.groups[below(stores_.groups.size())];
    const NodeId node = any_node();
    const std::uint64_t what = below(100);
    if (what < 45) return stores_.write(id);
    if (what < 60) return stores_.read(node, id);
    if (what < 90) return stores_.move(id, node, any_node(), ReplicaId(++last_number_));
    if (what < 93) {
      return stores_.on(node, id,
                        [](Group& group) { group.transfer_leadership({}, [](const Reply&) {}); });
    }
    if (what < 99 || stores_.groups.size() == 1)
      return stores_.write(id, Store::split(GroupId(++last_number_)));
    removed_.insert(id);
    std::erase(stores_.groups, id);
  }

  void cause_fault() {
    sim::Simulation& simulation = stores_.simulation;
    const NodeId node = any_node();
    const NodeId other(node.value % 4 + 1);
    switch (below(12)) {
      case 0: return simulation.power_loss(node);
      case 1: simulation.kill(node); return simulation.start(node);
      case 2:
      case 3: return simulation.crash_in_disk_call(node, sim::CrashKind::kPower, below(30));
      case 4: return stores_.cut(node, other);
      case 5: return simulation.set_link(other, node, {.clogged = true});
      case 6: return simulation.pause(node);
      case 7:
        // Once, and not where the only member of the fixed group is.
        if (node == NodeId(1) || !simulation.damages().empty()) return;
        simulation.rot(node, Key("test.rot").with(draws_), {.prefix = "log/0"});
        return;
      default: return heal();
    }
  }

  void heal() {
    for (const NodeId node : stores_.nodes) {
      stores_.simulation.start(node);
      stores_.simulation.resume(node);
      for (const NodeId other : stores_.nodes) {
        if (other < node) stores_.cut(node, other, /*blocked=*/false);
      }
    }
  }

  // Then does the work of a registry: finds new groups, and ends replicas that were removed.
  void pass(std::uint64_t microseconds_max) {
    stores_.simulation.run_for(microseconds(static_cast<std::int64_t>(below(microseconds_max))));
    std::set<GroupId> known(stores_.groups.begin(), stores_.groups.end());
    for (const NodeId node : stores_.nodes) {
      if (stores_.store(node) == nullptr) continue;
      for (const GroupId id : stores_.store(node)->hosted()->running()) {
        if (!removed_.contains(id)) known.insert(id);
        const ReplicaId self = stores_.member(node, id)->options().self;
        if (!removed_.contains(id) && !was_removed(id, self)) continue;
        stores_.on(node, [id, self](Store& store) { store.hosted()->end(id, self); });
      }
    }
    stores_.groups.assign(known.begin(), known.end());
  }

  bool was_removed(GroupId id, ReplicaId replica) const {
    const Group* const leader = stores_.member(stores_.leader(id), id);
    if (leader == nullptr) return false;
    const raft::Configuration members =
        leader->core()->meta_at(leader->core()->commit()).configuration;
    return replica < members.next_id && !raft::is_member(members, replica);
  }

  std::uint64_t seed_;
  std::uint64_t draws_ = 0;
  std::uint32_t last_number_ = 10;  // of a group or a replica
  std::set<GroupId> removed_;
  Stores stores_;
};

TEST(HostedGroups, SettleAfterRandomFaults) {
  const std::uint64_t usual = checker::kFewCases ? 10 : 60;
  const std::uint64_t seeds = checker::scaled(usual);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    FaultyRun(seed).run();
  }
}

}  // namespace
}  // namespace plumbline::replica::test
