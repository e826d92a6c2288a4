#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <fstream>

#include "nodes/base/crc32c.h"
#include "real/asio/data_directory.h"
#include "real/asio/file_system.h"
#include "real/asio/posix_file.h"
#include "real/asio/sync_place.h"
#include "tests/real/support.h"

namespace plumbline::real {
namespace {

class RealDisk : public RealTest {
 protected:
  void put(std::string_view path, BytesView bytes) {
    auto file = disk_.open(now_, path, OpenMode::kCreate);
    ASSERT_TRUE(file.ok()) << file.error().message();
    ASSERT_TRUE((*file)->write(now_, 0, bytes).ok());
  }
  std::string get(std::string_view path) {
    auto file = disk_.open(now_, path, OpenMode::kRead);
    if (!file) return "(" + file.error().message() + ")";
    std::string bytes((*file)->size(now_).value(), '\0');
    bytes.resize((*file)->read(now_, 0, bytes).value());
    return bytes;
  }

  std::unique_ptr<AsioWorld> world_ = node_with_disk();
  Disk& disk_ = world_->world().disk;
  Yield& now_ = Yield::never();
};

TEST_F(RealDisk, ZerosAheadOfALogChangeNeitherItsBytesNorItsSize) {
  Bytes expected(700'001, '\0');
  in_fiber(*world_, [&](Yield& yield) {
    const auto log = std::move(*disk_.open(yield, "log", OpenMode::kCreate));
    const auto other = std::move(*disk_.open(yield, "log", OpenMode::kWrite));
    const auto write = [&](File& file, std::size_t at, const Bytes& bytes) {
      EXPECT_TRUE(file.write(yield, at, bytes).ok());
      expected.replace(at, bytes.size(), bytes);
    };
    EXPECT_TRUE(log->allocate(yield, expected.size()).ok());
    write(*other, 70'500, "through another descriptor");
    for (std::size_t at = 0; at < expected.size(); at += 5'000) {
      write(*log, at, Bytes(at == 300'000 ? 200'000 : 1, 'x'));
      EXPECT_TRUE(log->sync(yield).ok());
    }
  });
  EXPECT_TRUE(get("log") == expected);
}

TEST(SyncPlace, IsTheLoopOnlyForOneClientOnAFastDevice) {
  SyncPlace place;
  const auto syncs_until_on_loop = [&] {
    int syncs = 0;
    for (; !place.is_on_loop(512, 0); ++syncs) place.note_sync(microseconds(200));
    return syncs;
  };
  EXPECT_EQ(syncs_until_on_loop(), 64);
  place.note_sync(milliseconds(100));
  place.note_sync(milliseconds(2));
  EXPECT_EQ(syncs_until_on_loop(), 799);
  EXPECT_FALSE(place.is_on_loop(1 << 20, 1));
  EXPECT_FALSE(place.is_on_loop(512, 17));
  EXPECT_TRUE(place.is_on_loop(512, 18));
}

void round_trip(Disk& disk, Yield& yield, std::string_view path) {
  auto file = disk.open(yield, path, OpenMode::kCreate);
  ASSERT_TRUE(file.ok()) << file.error().message();
  ASSERT_TRUE((*file)->allocate(yield, 4096).ok());
  ASSERT_TRUE((*file)->write(yield, 10, "plumb").ok());
  ASSERT_TRUE((*file)->sync(yield).ok());
  ASSERT_TRUE(disk.sync_directory(yield, "").ok());
  EXPECT_EQ((*file)->size(yield).value(), 4096u);
  char bytes[6] = {};
  EXPECT_EQ((*file)->read(yield, 9, bytes).value(), 6u);
  EXPECT_EQ(std::string_view(bytes, 6), std::string_view("\0plumb", 6));
  EXPECT_EQ((*file)->read(yield, 4094, bytes).value(), 2u) << "fewer bytes at the end of the file";
  ASSERT_TRUE((*file)->truncate(yield, 12).ok());
  EXPECT_EQ((*file)->size(yield).value(), 12u);
}

TEST_F(RealDisk, RoundTripWithoutSuspending) { round_trip(disk_, now_, "a"); }

TEST_F(RealDisk, RoundTripInAFiber) {
  in_fiber(*world_, [&](Yield& yield) { round_trip(disk_, yield, "b"); });
}

TEST_F(RealDisk, OthersRunDuringASync) {
  put("log", "x");
  std::vector<std::string> order;
  world_->world().tasks.spawn("syncs", [&](Yield& yield) {
    auto file = disk_.open(yield, "log", OpenMode::kWrite);
    world_->world().tasks.spawn("other", [&](Yield&) { order.push_back("other"); });
    order.push_back("sync begins");
    EXPECT_TRUE((*file)->sync(yield).ok());
    order.push_back("sync ends");
  });
  ASSERT_TRUE(eventually([&] { return order.size() == 3; }));
  EXPECT_EQ(order, (std::vector<std::string>{"sync begins", "other", "sync ends"}));
}

TEST_F(RealDisk, RenameReplacesAndListIsSorted) {
  ASSERT_TRUE(disk_.make_directory(now_, "d").ok());
  for (const char* name : {"d/b", "d/a10", "d/a9", "d/B"}) put(name, name);
  EXPECT_EQ(disk_.list(now_, "d").value(), (std::vector<std::string>{"B", "a10", "a9", "b"}));
  ASSERT_TRUE(disk_.rename(now_, "d/b", "d/B").ok());
  EXPECT_EQ(get("d/B"), "d/b");
  ASSERT_TRUE(disk_.remove(now_, "d/a9").ok());
  EXPECT_EQ(disk_.list(now_, "d").value(), (std::vector<std::string>{"B", "a10"}));
  EXPECT_EQ(disk_.list(now_, "").value(), (std::vector<std::string>{"d"}));
}

TEST_F(RealDisk, ErrorsNameTheFile) {
  const auto missing = disk_.open(now_, "gone", OpenMode::kRead);
  EXPECT_EQ(error_of(missing), Errc::kNotFound);
  EXPECT_NE(missing.error().detail.find("gone"), std::string::npos);
  EXPECT_EQ(error_of(disk_.open(now_, "gone", OpenMode::kWrite)), Errc::kNotFound);
  EXPECT_EQ(error_of(disk_.list(now_, "gone")), Errc::kNotFound);
  EXPECT_EQ(error_of(disk_.remove(now_, "gone")), Errc::kNotFound);
  EXPECT_EQ(error_of(disk_.rename(now_, "gone", "x")), Errc::kNotFound);
  EXPECT_EQ(error_of(disk_.sync_directory(now_, "gone")), Errc::kNotFound);
  put("here", "");
  EXPECT_EQ(error_of(disk_.open(now_, "here", OpenMode::kCreate)), Errc::kExists);
  ASSERT_TRUE(disk_.make_directory(now_, "d").ok());
  EXPECT_EQ(error_of(disk_.make_directory(now_, "d")), Errc::kExists);
  EXPECT_EQ(error_of(disk_.open(now_, "d", OpenMode::kRead)), Errc::kInvalid);
}

TEST_F(RealDisk, PathsCannotLeaveTheDirectory) {
  for (const char* path : {"..", "../x", "a/../../x", "/etc/passwd", "a//b", "./a", "a/", "a/."}) {
    EXPECT_EQ(error_of(disk_.open(now_, path, OpenMode::kCreate)), Errc::kInvalid) << path;
    EXPECT_EQ(error_of(disk_.make_directory(now_, path)), Errc::kInvalid) << path;
    EXPECT_EQ(error_of(disk_.remove(now_, path)), Errc::kInvalid) << path;
    EXPECT_EQ(error_of(disk_.rename(now_, "a", path)), Errc::kInvalid) << path;
  }
  std::filesystem::create_symlink("/etc/passwd", directory_.path() + "/store/link");
  EXPECT_FALSE(disk_.open(now_, "link", OpenMode::kRead).ok());
}

TEST_F(RealDisk, FullDeviceIsNoSpace) {
  // /dev/full answers every write with ENOSPC; a file system of a fixed size would need root.
  const Descriptor full(::open("/dev/full", O_WRONLY | O_CLOEXEC), "full");
  ASSERT_GE(full.number(), 0);
  const Status written = write_at(full, 0, "x");
  EXPECT_EQ(error_of(written), Errc::kNoSpace);
  EXPECT_NE(written.error().detail.find("full"), std::string::npos);
}

// A fiber that is ended in the middle of a sync leaves the worker a descriptor and no stack to
// write to.
TEST_F(RealDisk, KillDuringASync) {
  bool syncing = false;
  world_->world().tasks.spawn("syncs", [&](Yield& yield) {
    auto file = disk_.open(yield, "log", OpenMode::kCreate);
    ASSERT_TRUE((*file)->write(yield, 0, std::string(1 << 20, 'x')).ok());
    syncing = true;
    (void)(*file)->sync(yield);
    ADD_FAILURE() << "ran on after the end of its node";
  });
  ASSERT_TRUE(eventually([&] { return syncing; }));
  world_->stop();
  world_.reset();
  const auto restarted = node_with_disk();
  EXPECT_EQ(restarted->world().disk.open(now_, "log", OpenMode::kRead).value()->size(now_).value(),
            1u << 20);
}

TEST_F(RealDisk, CancelDuringASyncLeavesTheNodeWorking) {
  bool syncing = false;
  const TaskId task = world_->world().tasks.spawn("syncs", [&](Yield& yield) {
    auto file = disk_.open(yield, "log", OpenMode::kCreate);
    syncing = true;
    (void)(*file)->sync(yield);
    ADD_FAILURE() << "ran on after it was cancelled";
  });
  ASSERT_TRUE(eventually([&] { return syncing; }));
  world_->world().tasks.cancel(task);
  in_fiber(*world_, [&](Yield& yield) { round_trip(disk_, yield, "after"); });
}

TEST_F(RealTest, WorldWithoutDirectoryHasNoDisk) {
  const auto world = node(1);
  EXPECT_EQ(error_of(world->world().disk.list(Yield::never(), "")), Errc::kUnsupported);
}

TEST(RealDataDirectory, SecondLockNamesTheOwner) {
  const TempDirectory directory;
  auto first = DirectoryLock::acquire(directory.path());
  ASSERT_TRUE(first.ok());
  const auto second = DirectoryLock::acquire(directory.path());
  ASSERT_FALSE(second.ok());
  EXPECT_EQ(error_of(second), Errc::kExists);
  EXPECT_EQ(second.error().detail, "data directory " + directory.path() + " is in use by process " +
                                       std::to_string(::getpid()));
  first->reset();
  EXPECT_TRUE(DirectoryLock::acquire(directory.path()).ok());
}

// The kernel lets go of a lock however its process ends.
TEST(RealDataDirectory, KilledOwnerLeavesNoLock) {
  const TempDirectory directory;
  int ready[2];
  ASSERT_EQ(::pipe(ready), 0);
  const pid_t child = ::fork();
  if (child == 0) {
    const auto lock = DirectoryLock::acquire(directory.path());
    const char held = lock.ok() ? 'y' : 'n';
    if (::write(ready[1], &held, 1) == 1) ::pause();
    ::_exit(0);
  }
  char held = 0;
  ASSERT_EQ(::read(ready[0], &held, 1), 1);
  ASSERT_EQ(held, 'y');
  const auto refused = DirectoryLock::acquire(directory.path());
  ASSERT_FALSE(refused.ok());
  EXPECT_NE(refused.error().detail.find("process " + std::to_string(child)), std::string::npos);
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
  EXPECT_TRUE(DirectoryLock::acquire(directory.path()).ok());
  ::close(ready[0]);
  ::close(ready[1]);
}

const DataDirectory::Owner kOwner{NodeId(4), ReplicaId(6), 9};

TEST(RealDataDirectory, EachOpeningIsALaterIncarnation) {
  const TempDirectory directory;
  for (std::uint32_t start = 1; start <= 11; ++start) {
    const auto data = DataDirectory::open(directory.path(), kOwner);
    ASSERT_TRUE(data.ok()) << data.error().message();
    EXPECT_EQ((*data)->incarnation(), Incarnation(start));
    EXPECT_TRUE(std::filesystem::is_directory((*data)->store()));
  }
}

TEST(RealDataDirectory, NeedsCareOnSomeFileSystems) {
  using Kind = Care::Kind;
  const std::string kernel = "6.1.0-13-amd64";
  const struct {
    Mount mount;
    std::string kernel;
    Kind kind;
  } cases[] = {
      {{"ext4", "rw,errors=remount-ro"}, kernel, Kind::kNone},
      {{"xfs", "rw,noquota"}, kernel, Kind::kNone},
      {{"", ""}, kernel, Kind::kNone},
      {{"btrfs", "rw,space_cache=v2,subvolid=5"}, kernel, Kind::kNoCopy},
      {{"tmpfs", "rw,size=64k"}, kernel, Kind::kVolatile},
      {{"overlay", "rw,lowerdir=/l,upperdir=/u"}, kernel, Kind::kVolatile},
      {{"nfs", "rw,vers=3,hard,local_lock=none,addr=10.0.0.1"}, kernel, Kind::kNone},
      {{"nfs", "rw,vers=3,hard,nolock,local_lock=all"}, kernel, Kind::kLocalLocks},
      {{"nfs4", "rw,vers=4.2,local_lock=none"}, kernel, Kind::kNone},
      {{"nfs4", "rw,vers=4.0,local_lock=flock"}, kernel, Kind::kLocalLocks},
      {{"cifs", "rw,vers=3.1.1,nobrl"}, kernel, Kind::kLocalLocks},
      {{"cifs", "rw,vers=3.1.1"}, kernel, Kind::kNone},
      {{"cifs", "rw,vers=3.1.1"}, "5.4.0-150-generic", Kind::kLocalLocks},
      {{"cifs", "rw,vers=3.1.1"}, "4.19.0", Kind::kLocalLocks},
      {{"cifs", "rw,vers=3.1.1"}, "5.5.0", Kind::kNone},
      {{"vboxsf", "rw"}, kernel, Kind::kLocalLocks},
  };
  for (const auto& [mount, release, kind] : cases) {
    EXPECT_EQ(care_for(mount, release).kind, kind) << mount.type << " " << mount.options;
  }
}

TEST(RealDataDirectory, MakesAllDirectoriesAboveIt) {
  const TempDirectory directory;
  for (const char* path : {"/a/b/c", "/d/e/", "/a/b/f/../g"}) {
    const auto data = DataDirectory::open(directory.path() + path, kOwner);
    ASSERT_TRUE(data.ok()) << data.error().message();
    EXPECT_TRUE(std::filesystem::is_directory(directory.path() + path));
  }
}

constexpr int kNobodyMayMount = 77;

// What becomes of it, as an exit code. The mount is seen by this process alone, and ends with it.
int start_again_on_a_full_disk(const std::string& path) {
  const bool mounted = ::unshare(CLONE_NEWNS) == 0 &&
                       ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
                       ::mount("none", path.c_str(), "tmpfs", 0, "size=64k") == 0;
  if (!mounted) return kNobodyMayMount;
  {
    const auto data = DataDirectory::open(path, kOwner);
    if (!data.ok() || (*data)->warning().find("when the machine restarts") == std::string::npos) {
      return 1;
    }
  }
  std::ofstream(path + "/filler") << std::string(1 << 20, 'x');
  for (std::uint32_t start = 2; start <= 11; ++start) {
    const auto data = DataDirectory::open(path, kOwner);
    if (!data.ok() || (*data)->incarnation() != Incarnation(start)) return 2;
  }
  return 0;
}

TEST(RealDataDirectory, IsOpenedAgainWhileItsDiskIsFull) {
  const TempDirectory directory;
  const pid_t child = ::fork();
  if (child == 0) ::_exit(start_again_on_a_full_disk(directory.path()));
  int status = 0;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  ASSERT_TRUE(WIFEXITED(status));
  if (WEXITSTATUS(status) == kNobodyMayMount) GTEST_SKIP() << "a small disk needs rights to mount";
  EXPECT_EQ(WEXITSTATUS(status), 0);
}

TEST(RealDataDirectory, RefusesAnotherNodesAndADamagedOne) {
  const TempDirectory directory;
  ASSERT_TRUE(DataDirectory::open(directory.path(), kOwner).ok());
  const auto other_node = DataDirectory::open(directory.path(), {NodeId(5), ReplicaId(6), 9});
  EXPECT_EQ(error_of(other_node), Errc::kInvalid);
  EXPECT_NE(other_node.error().detail.find("belongs to node 4, not to node 5"), std::string::npos);
  const auto other_replica = DataDirectory::open(directory.path(), {NodeId(4), ReplicaId(4), 9});
  EXPECT_EQ(error_of(other_replica), Errc::kInvalid);
  EXPECT_NE(other_replica.error().detail.find("belongs to replica 6, not to replica 4"),
            std::string::npos);
  const auto other_cluster = DataDirectory::open(directory.path(), {NodeId(4), ReplicaId(6), 8});
  EXPECT_EQ(error_of(other_cluster), Errc::kInvalid);
  EXPECT_EQ((*DataDirectory::open(directory.path(), kOwner))->incarnation(), Incarnation(2))
      << "a refusal changes nothing";
  std::ofstream(directory.path() + "/IDENTITY")
      << "plumbline 2 node 4 cluster 9 replica 6 incarnation 2 crc 00000000\n";
  EXPECT_EQ(error_of(DataDirectory::open(directory.path(), kOwner)), Errc::kCorrupt);
}

// The first version did not tell the replica.
TEST(RealDataDirectory, TakesOverAnOldOneAndNamesItsReplica) {
  const TempDirectory directory;
  const std::string line = "plumbline 1 node 4 cluster 9 incarnation 2 crc ";
  char sum[16];
  std::snprintf(sum, sizeof sum, "%08x\n", crc32c(line));
  std::ofstream(directory.path() + "/IDENTITY") << line << sum;
  const auto other_node = DataDirectory::open(directory.path(), {NodeId(5), ReplicaId(6), 9});
  EXPECT_EQ(error_of(other_node), Errc::kInvalid);
  {
    const auto taken = DataDirectory::open(directory.path(), kOwner);
    ASSERT_TRUE(taken.ok()) << taken.error().message();
    EXPECT_EQ((*taken)->incarnation(), Incarnation(3));
  }
  const auto other_replica = DataDirectory::open(directory.path(), {NodeId(4), ReplicaId(4), 9});
  EXPECT_EQ(error_of(other_replica), Errc::kInvalid);
}

TEST(RealDataDirectory, MayBeReachedByALink) {
  const TempDirectory directory;
  const std::string link = directory.path() + "/link";
  std::filesystem::create_directory_symlink(directory.path() + "/target", link);
  const auto nowhere = DataDirectory::open(link, kOwner);
  ASSERT_FALSE(nowhere.ok());
  EXPECT_EQ(nowhere.error().detail, link + " is a link to a missing file");
  std::filesystem::create_directory(directory.path() + "/target");
  for (std::uint32_t start = 1; start <= 2; ++start) {
    const auto data = DataDirectory::open(link, kOwner);
    ASSERT_TRUE(data.ok()) << data.error().message();
    EXPECT_EQ((*data)->incarnation(), Incarnation(start));
  }
  EXPECT_TRUE(std::filesystem::exists(directory.path() + "/target/IDENTITY"));
}

}  // namespace
}  // namespace plumbline::real
