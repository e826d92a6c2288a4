#include "sim/disk/shared_map.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/disk/crash_cases.h"
#include "sim/disk/disk_state.h"

namespace plumbline::sim {
namespace {

RC_GTEST_PROP(SharedMap, EachCopyBehavesLikeAMapOfItsOwn, ()) {
  using Model = std::map<std::uint64_t, int>;
  std::vector<SharedMap<int, 4>> maps(3);
  std::vector<Model> models(3);
  for (int step = 0; step < 100; ++step) {
    const auto one = *rc::gen::inRange<std::size_t>(0, 3);
    const auto other = (one + 1) % 3;
    const auto key = *rc::gen::resize(100, rc::gen::inRange<std::uint64_t>(0, 20));
    const int action = *rc::gen::resize(100, rc::gen::inRange(0, 8));
    if (action == 0) {
      maps[one] = maps[other];
      models[one] = models[other];
    } else if (action == 1) {
      maps[one].erase(key);
      models[one].erase(key);
    } else if (action == 2) {
      maps[one].replace_from(key, maps[other].replace_from(key, {}));
      const auto is_replaced = [&](const auto& entry) { return entry.first >= key; };
      std::erase_if(models[one], is_replaced);
      models[one].insert(models[other].lower_bound(key), models[other].end());
      std::erase_if(models[other], is_replaced);
    } else {
      maps[one].edit(key).first = models[one][key] = step;
    }
    for (std::size_t i = 0; i < maps.size(); ++i) {
      RC_ASSERT(std::ranges::equal(maps[i], models[i]));
      RC_ASSERT(maps[i].contains(key) == models[i].contains(key));
      RC_ASSERT(maps[i].empty() == models[i].empty());
    }
  }
}

TEST(SharedPages, ALossOfPowerInACopyTouchesOnlyTheChunkThatHasChanged) {
  DiskState disk;
  Inode& file = **disk.create("file");
  file.write(0, std::string(1'000 * kPageBytes - 1, 'a'));
  file.finish_sync(file.begin_sync());
  disk.sync_all_names();
  const std::uint64_t synced = hash_files(disk);
  file.write(500 * kPageBytes, "b");
  EXPECT_NE(hash_files(disk), synced);
  EXPECT_EQ(file.unsettled_pages(), std::vector<std::uint64_t>{500});

  DiskState crashed = disk.copy();
  lose_unsynced(crashed, {.files = {{file.id()}}});
  EXPECT_EQ(hash_files(crashed), synced);
  EXPECT_TRUE(file.is_dirty());
  const auto& chunks = (*crashed.find("file"))->pages().chunks();
  const auto is_own = [](const auto& chunk) { return chunk.second.use_count() == 1; };
  EXPECT_EQ(std::ranges::count_if(chunks, is_own), 1);
}

}  // namespace
}  // namespace plumbline::sim
