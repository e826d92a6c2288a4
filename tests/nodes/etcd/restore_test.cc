// Snapshots of a simulated store, and the stores that start from them.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "nodes/etcd/maintenance/backup.h"
#include "nodes/etcd/snapshot/bolt_format.h"
#include "nodes/replica/first_log.h"
#include "tests/nodes/etcd/maintained_store.h"
#include "tests/nodes/etcd/sealed.h"

namespace plumbline::etcd {
namespace {

using http2::GrpcCode;

// The backup that release 0.2.0 would send.
Bytes image_of(MaintainedStore& store) {
  Bytes image;
  store.cluster.replica(store.server).group(GroupId(1))->renew_snapshot();
  store.cluster.simulation.run_for(seconds(1));
  store.cluster.simulation.kill(store.server);
  store.prepare = [&](World& world, const replica::ReplicaOptions&) {
    Yield& yield = Yield::never();
    const auto engine =
        storage::Engine::open(yield, world, Node::kDirectory, {.group_of = mvcc::group_in});
    const auto files = (*engine)->checkpoint(yield);
    while (image.size() < (*files)->bytes()) image += *(*files)->read(yield, image.size(), 4096);
  };
  store.cluster.simulation.start(store.server);
  store.cluster.simulation.run_for(milliseconds(1));
  store.prepare = {};
  return test::sealed(image);
}

// The first revision of a store from this file, with a clock that is ahead by `offset`.
std::int64_t revision_after_restore(const Bytes& file, Duration offset,
                                    std::optional<std::uint64_t> bump = {}) {
  MaintainedStore store({}, {}, 1);
  sim::Simulation& simulation = store.cluster.simulation;
  simulation.kill(store.server);
  simulation.wipe_disk(store.server);
  simulation.step_wall_clock(store.server, offset);
  store.prepare = [&](World& world, const replica::ReplicaOptions& replica) {
    const Options options{.maintenance = {.bump_revision = bump}};
    EXPECT_TRUE(restore_store(world, replica, options, *machine::copied(file)).ok());
  };
  simulation.start(store.server);
  store.cluster.elect();
  return store.ask<pb::RangeResponse>("KV/Range", every_key()).header().revision();
}

TEST(Restore, BeginsAtThePresentTimeUnlessToldOtherwise) {
  constexpr Duration kYear = seconds(86'400) * 365;
  MaintainedStore former({}, {}, 1);
  former.fill(4, 10);
  const Bytes file = former.save();
  EXPECT_EQ(revision_after_restore(file, seconds(10)) - revision_after_restore(file, {}),
            2'000'000);
  EXPECT_GT(revision_after_restore(file, Duration() - kYear * 50), 10'000'000'000);
  EXPECT_LT(revision_after_restore(file, kYear * 14), 100'000'000'000'000) << "for Lua, in 2038";
  EXPECT_EQ(revision_after_restore(file, {}, 0), 5);
  EXPECT_EQ(revision_after_restore(file, {}, 1000), 1005);
}

TEST(Restore, StartsThreeMembersAtOneLaterRevision) {
  MaintainedStore former;
  former.fill(20, 3000);
  ASSERT_TRUE(former.grant(7).ok() && former.put("leased", "v", 7).ok());
  former.change_alarm(pb::AlarmRequest::ACTIVATE, {pb::NOSPACE, 1});
  const auto saved = former.ask<pb::RangeResponse>("KV/Range", every_key());
  const Bytes file = former.save();
  for (const NodeId node : former.cluster.followers()) former.cluster.simulation.kill(node);
  EXPECT_EQ(former.call("Maintenance/Snapshot", pb::SnapshotRequest()).status.code,
            GrpcCode::kFailedPrecondition)
      << "the others may have acknowledged later writes";
  EXPECT_EQ(file, test::sealed(file.substr(0, file.size() - 32)));

  MaintainedStore store({.compares_at_start = true}, [&](World& world, const auto& options) {
    const Result<Revision> restored = restore_store(world, options, {}, *machine::copied(file));
    EXPECT_EQ(mvcc::number_of(*restored), saved.header().revision());
    EXPECT_FALSE(restore_store(world, options, {}, *machine::copied(file))) << "it has a store";
  });
  store.prepare = {};
  const Revision first = store.machine(store.server).revision();
  EXPECT_GT(first, Revision(1'000'000'000));
  pb::RangeRequest past = every_key();
  past.set_revision(saved.header().revision());
  EXPECT_EQ(store.call("KV/Range", past).status.code, GrpcCode::kOutOfRange);
  store.ask<pb::DefragmentResponse>("Maintenance/Defragment", pb::DefragmentRequest());
  for (const NodeId node : store.cluster.nodes) store.cluster.simulation.power_loss(node);
  store.cluster.elect();
  std::set<std::uint64_t> cluster_ids{saved.header().cluster_id()};
  for (const NodeId node : store.cluster.nodes) {
    store.server = node;
    auto found = store.ask<pb::RangeResponse>("KV/Range", every_key());
    EXPECT_EQ(found.header().revision(), mvcc::number_of(first));
    cluster_ids.insert(found.header().cluster_id());
    *found.mutable_header() = saved.header();
    EXPECT_EQ(found.SerializeAsString(), saved.SerializeAsString());
  }
  EXPECT_EQ(cluster_ids.size(), 2U) << "that of the former cluster, and a new one";
  store.cluster.simulation.run_for(seconds(5));
  EXPECT_TRUE(store.alarms().empty());
  EXPECT_TRUE(store.put("leased", "again", 7).ok());
}

// A change within `checked_bytes` must also be found under a new hash.
void expect_only_unchanged_is_restored(const Bytes& file,
                                       std::pair<std::size_t, std::size_t> checked_bytes) {
  const auto check = [&](World& world, const replica::ReplicaOptions& options) {
    const auto is_refused = [&](const Bytes& changed) {
      const auto restored = restore_store(world, options, {}, *machine::copied(changed));
      return !restored && restored.error().code == Errc::kInvalid &&
             replica::check_has_no_log(world.disk);
    };
    for (std::size_t at = 0; at < file.size(); ++at) {
      Bytes changed = file;
      changed[at] = static_cast<char>(changed[at] ^ 1);
      EXPECT_TRUE(is_refused(changed) && is_refused(file.substr(0, at))) << at;
      if (at < checked_bytes.first || at > checked_bytes.second || at % 20 != 0) continue;
      EXPECT_TRUE(is_refused(test::sealed(changed.substr(0, file.size() - 32)))) << at;
    }
    EXPECT_TRUE(restore_store(world, options, {}, *machine::copied(file)).ok());
  };
  MaintainedStore store({}, check, 1);
  EXPECT_EQ(store.machine(store.server).members().find(ReplicaId(2)), nullptr);
  EXPECT_EQ(store.machine(store.server).keys(), 1U);
}

TEST(Restore, RefusesAFileWithAnyOneByteChanged) {
  MaintainedStore former;
  former.fill(1, 10);
  expect_only_unchanged_is_restored(former.save(),
                                    {sizeof(bolt::PageHeader), bolt::kNoteOffset - 1});
  expect_only_unchanged_is_restored(image_of(former), {0, 300});
}

}  // namespace
}  // namespace plumbline::etcd
