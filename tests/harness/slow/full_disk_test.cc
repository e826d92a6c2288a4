// Nodes whose disks are full, on file systems of their own. Mounts need rights, and are seen by the
// test alone.

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "nodes/client/admin.h"
#include "nodes/client/kv_client.h"
#include "tests/harness/slow/support.h"

namespace plumbline::harness {
namespace {

const NodeId kNode(1);

class FullDiskTest : public ClusterTest {
 protected:
  ~FullDiskTest() override {
    cluster_.reset();
    if (mounted_) ::umount2(disk().c_str(), MNT_DETACH);
  }

  std::string disk() const { return directory_.path() + "/cluster/n1"; }

  // Gives the first node a disk of this size. False where the test may not mount or lacks mkfs.
  // REQUIRES: the cluster is open, and no node has started.
  bool mount(const std::string& type, const std::string& mib) {
    std::filesystem::create_directories(disk());
    const bool own = ::unshare(CLONE_NEWNS) == 0 &&
                     ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0;
    const std::string image = directory_.path() + "/image";
    const std::string make = "PATH=$PATH:/usr/sbin:/sbin; truncate -s " + mib + "M " + image +
                             " && mkfs." + type + " -q " + image + " && mount -o loop " + image +
                             " " + disk();
    const std::string small = "mount -t tmpfs -o size=" + mib + "m none " + disk();
    const std::string output = directory_.path() + "/mount";
    if (!own) return false;
    auto child = ChildProcess::start({"/bin/sh", {"-c", type == "tmpfs" ? small : make}, output});
    const ProcessEnd end = (*child)->wait();
    mounted_ = !end.by_signal && end.code == 0;
    return mounted_;
  }

  // Leaves no space outside of what the node has.
  void fill() {
    const std::string bytes(1 << 20, 'x');
    const int file =
        ::open((disk() + "/filler").c_str(), O_CREAT | O_WRONLY | O_APPEND | O_CLOEXEC, 0600);
    ASSERT_GE(file, 0);
    for (std::size_t piece = bytes.size(); piece >= 512;) {
      if (::write(file, bytes.data(), piece) < 0) piece /= 2;
    }
    ::close(file);
  }

  bool has_said(const std::string& what) {
    std::ifstream file(cluster_->process(kNode).log());
    const std::string text{std::istreambuf_iterator<char>(file), {}};
    return text.find(what) != std::string::npos;
  }
  bool says(const std::string& what) {
    return loop_.run_until([&] { return has_said(what); }, real::kPatience);
  }

  // What each of `calls` writes came to, in its turn.
  std::vector<client::Outcome> put(int calls, Duration limit) {
    std::vector<client::Outcome> outcomes;
    const auto writer = client(next_client_++, [&](World& world, Yield& yield) {
      client::KvClient store(world, with_session(cluster_->servers()));
      for (int i = 0; i < calls; ++i) {
        outcomes.push_back(store.put(yield, "key" + std::to_string(i), Bytes(100'000, 'v'),
                                     world.clock.now() + limit));
      }
    });
    EXPECT_TRUE(all_done(real::kPatience));
    return outcomes;
  }
  bool reads_key() {
    bool read = false;
    const auto reader = client(next_client_++, [&](World& world, Yield& yield) {
      client::KvClient store(world, {.servers = cluster_->servers()});
      const auto got = store.get(yield, "key0", world.clock.now() + real::kPatience);
      read = got.fate == client::Fate::kOk && got.value == Bytes(100'000, 'v');
    });
    return all_done(real::kPatience) && read;
  }

 private:
  bool mounted_ = false;
  std::uint32_t next_client_ = 900;
};

class FullImage : public FullDiskTest, public ::testing::WithParamInterface<const char*> {};

INSTANTIATE_TEST_SUITE_P(FileSystems, FullImage, ::testing::Values("ext4", "btrfs"),
                         [](const auto& info) { return std::string(info.param); });

TEST_P(FullImage, ServesReadsAndTakesWritesAgainWhenThereIsSpace) {
  scenarios::Scenario one = three_nodes();
  one.cluster.nodes = 1;
  open(one);
  if (!mount(GetParam(), "128")) GTEST_SKIP() << "mounting an image of " << GetParam() << " failed";
  start_nodes();
  ASSERT_EQ(put(3, real::kPatience).back().fate, client::Fate::kOk);
  for (int i = 0; i < 100 && !has_said("refuses writes: its disk is full"); ++i) {
    fill();
    put(10, milliseconds(200));
  }
  EXPECT_TRUE(has_said("refuses writes: its disk is full"));
  EXPECT_TRUE(reads_key());
  cluster_->terminate(kNode);
  ASSERT_TRUE(
      loop_.run_until([&] { return cluster_->process(kNode).has_ended(); }, real::kPatience));
  cluster_->start(kNode);
  EXPECT_TRUE(reads_key()) << "also after a restart";
  std::filesystem::remove(disk() + "/filler");
  EXPECT_EQ(put(1, real::kPatience).back().fate, client::Fate::kOk);
  EXPECT_TRUE(says("accepts writes again: its disk has space"));
  const auto death = cluster_->unexpected_death();
  EXPECT_FALSE(death) << death->sentence;
}

// A full disk of the leader is no reason to refuse writes for long.
TEST_F(FullDiskTest, AFullLeaderHandsOver) {
  open(three_nodes());
  if (!mount("tmpfs", "12")) GTEST_SKIP() << "mounting a small disk failed";
  start_nodes();
  // Any node may win the first election.
  const auto mover = client(899, [&](World& world, Yield& yield) {
    client::Admin admin(world, {.servers = cluster_->servers()});
    while (cluster_->leader() != kNode) {
      admin.transfer_leadership(yield, ReplicaId(kNode.value), world.clock.now() + seconds(1));
    }
  });
  ASSERT_TRUE(all_done(real::kPatience));
  fill();
  EXPECT_EQ(put(300, real::kPatience).back().fate, client::Fate::kOk);
  EXPECT_TRUE(says("refuses writes: its disk is full"));
  EXPECT_NE(cluster_->leader(), kNode);
}

}  // namespace
}  // namespace plumbline::harness
