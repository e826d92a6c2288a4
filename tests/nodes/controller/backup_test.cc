#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/controller/restore.h"
#include "sim/disk/disk_state.h"
#include "tests/nodes/controller/served_store.h"
#include "tests/nodes/storage/crashes.h"
#include "tests/nodes/storage/one_engine.h"

namespace plumbline::controller::test {
namespace {

class ControllerBackup : public ServedStore {
 protected:
  // Continues with a new store of one member, which restores the backup unless its disk has a
  // store. The member dies once, in disk call `call`. False: the restore has fewer calls.
  bool restore(const Bytes& backup, const storage::Crash& crash, std::uint64_t call) {
    server_ = NodeId(1);
    replica::ReplicaOptions own;
    const auto make = [&](World& world, std::vector<replica::ReplicaOptions> groups) {
      own = groups.front();
      own.empty_disk_is_new = true;
      return std::make_unique<Node>(world, own, options_);
    };
    cluster_.emplace(replica::test::Cluster::Settings{.nodes = 1, .make = make});
    cluster_->elect();
    storage::OneEngine process(call, crash.options(server_));
    const auto run = [&](Yield&, World& world) {
      const auto done = restore_store(world, own, *machine::copied(backup));
      static_cast<void>(done);  // the store shows it
    };
    process.crash_in_call(call, crash.kind);
    const bool died = !process.run(run);
    if (died) process.run(run);
    process.simulation.kill(server_);
    simulation().kill(server_);
    sim::DiskState disk;
    process.simulation.swap_disk(server_, disk);
    simulation().swap_disk(server_, disk);
    simulation().start(server_);
    cluster_->elect();
    return died;
  }
};

// R-plum-54
TEST_F(ControllerBackup, HasTokensAndExpiry) {
  token_ = "the-secret-of-the-administrator";
  start({.admin_token = token_});
  const std::string reader = "the-secret-of-a-reader";
  const json rights = json::parse(R"([{"prefix": "", "read": true}])");
  ASSERT_EQ(status("PUT /v1/tokens/r", json{{"secret", reader}, {"rights", rights}}.dump()), 204);
  put("a/lock", "held", {{"ttl", 20}});
  restore(ask("GET /v1/backup").body, storage::kNothingSurvives, 1'000'000);
  token_ = reader;
  EXPECT_EQ(status("GET /v1/backup"), 403);
  pass(seconds(15));
  EXPECT_EQ(value("a/lock"), "held");
  pass(seconds(15));
  EXPECT_EQ(value("a/lock"), "404");
}

// R-plum-54
TEST_F(ControllerBackup, ARestoreCanBeRepeatedAfterALossOfPowerInAnyDiskCall) {
  start();
  put("a/color", "blue");
  const Bytes backup = ask("GET /v1/backup").body;
  const storage::Crash parts{"", sim::CrashKind::kPower, 2};
  std::uint64_t call = 0;
  for (; restore(backup, call % 2 == 0 ? parts : storage::kNothingSurvives, call);
       call += storage::kStride) {
    ASSERT_EQ(value("a/color"), "blue") << call;
  }
  EXPECT_GT(call, 50U);
}

TEST_F(ControllerBackup, OnlyFourRunAtATime) {
  start();
  std::string text;
  while (text.size() < 1'000) text += hex16(mix(text.size()));
  put_many("a", 2'000, {{"value", text}});
  std::vector<std::shared_ptr<Reader>> slow;
  while (slow.size() < 4) slow.push_back(open("/v1/backup", {}, /*is_paused=*/true));
  EXPECT_EQ(slow.back()->status, 200);
  EXPECT_EQ(status("GET /v1/backup"), 503);
  slow.back()->is_paused = false;
  pass(seconds(5));
  EXPECT_EQ(open("/v1/backup")->status, 200);
}

}  // namespace
}  // namespace plumbline::controller::test
