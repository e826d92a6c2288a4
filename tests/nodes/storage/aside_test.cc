#include "nodes/world/aside.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/nodes/storage/crashes.h"
#include "tests/nodes/storage/one_engine.h"

namespace plumbline::storage {
namespace {

using NamesInFolder = std::vector<std::string>;

// The folder "a" with "b/file", and with a folder that was removed without a sync.
void make_tree(Yield& yield, World& world) {
  Disk& disk = world.disk;
  for (const char* path : {"a", "a/b", "a/gone"}) expect_ok(disk.make_directory(yield, path));
  for (const char* path : {"a/b/file", "a/gone/file"}) {
    expect_ok(disk.open(yield, path, OpenMode::kCreate));
  }
  for (const char* path : {"", "a", "a/b"}) expect_ok(disk.sync_directory(yield, path));
  for (const char* path : {"a/gone/file", "a/gone"}) expect_ok(disk.remove(yield, path));
}

TEST(Aside, FilesAndFoldersGetFreshNamesAndAreRemovedTogether) {
  EXPECT_TRUE(OneEngine().run([](Yield& yield, World& world) {
    Disk& disk = world.disk;
    expect_ok(remove_set_aside(yield, disk));
    for (const char* path : {"a", "a/b"}) expect_ok(set_aside(yield, disk, path));
    expect_eq(*disk.list(yield, ""), NamesInFolder{});
    make_tree(yield, world);
    expect_ok(set_aside(yield, disk, "a"));
    make_tree(yield, world);
    for (const char* path : {"a/b/file", "a"}) expect_ok(set_aside(yield, disk, path));
    expect_eq(*disk.list(yield, kAsideDirectory), NamesInFolder{"1-a", "2-a-b-file", "3-a"});
    expect_ok(remove_set_aside(yield, disk));
    expect_eq(*disk.list(yield, ""), NamesInFolder{});
  }));
}

class AsideCrash : public ::testing::TestWithParam<Crash> {};
INSTANTIATE_TEST_SUITE_P(All, AsideCrash, kCrashes, name_of_crash);

TEST_P(AsideCrash, ACrashInAnyCallLosesNothing) {
  bool ended = false;
  for (std::uint64_t call = 0; !ended; ++call) {
    OneEngine node(call + 1, GetParam().options(kNode));
    ASSERT_TRUE(node.run(make_tree));
    node.crash_in_call(call, GetParam().kind);
    ended = node.run(
        [](Yield& yield, World& world) { static_cast<void>(set_aside(yield, world.disk, "a")); });
    ASSERT_TRUE(node.run([](Yield& yield, World& world) {
      expect_ok(set_aside(yield, world.disk, "a"));
      expect_eq(*world.disk.list(yield, ""), NamesInFolder{kAsideDirectory});
      expect_ok(world.disk.open(yield, "aside/1-a/b/file", OpenMode::kRead));
    }));
  }
}

}  // namespace
}  // namespace plumbline::storage
