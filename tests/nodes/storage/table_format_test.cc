#include "nodes/base/little_endian.h"
#include "nodes/storage/states.h"
#include "tests/nodes/storage/workload.h"

namespace plumbline::storage {
namespace {

TEST(TableFormat, IsOneThatEachSupportedRocksDbReads) {
  OneEngine one;
  Bytes table;
  EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
    const auto engine = Engine::open(yield, world, "kv", kSmall);
    if (!expect_ok(engine)) return;
    expect_ok(workload::commit(**engine, 1));
    expect_ok((*engine)->flush(yield));
    const std::string folder = "kv/" + world.disk.list(yield, "kv")->front();
    const auto names = world.disk.list(yield, folder);
    const std::string prefix = folder + "/";
    for (const std::string& name : *names) {
      if (name.ends_with(".sst")) table = *read_file(world.disk, prefix + name);
    }
  }));
  // The footer: kind of checksum (1 byte), two positions (40), format (4), magic number (8).
  ASSERT_GT(table.size(), 53U);
  EXPECT_EQ(table[table.size() - 53], 4);  // XXH3
  EXPECT_EQ(number_at<std::uint32_t>(table, table.size() - 12), 5U);
}

}  // namespace
}  // namespace plumbline::storage
