#include <sys/wait.h>

#include <array>
#include <cstdio>
#include <filesystem>
#include <set>

#include "tests/nodes/storage/workload.h"

namespace plumbline::storage {
namespace {

constexpr const char* kPrefix = "disk traffic: ";

// Opens, writes, flushes, compacts, reads, makes checkpoints, closes and opens again. Returns a
// hash of all disk calls with their bytes.
std::uint64_t disk_traffic(std::uint64_t seed) {
  OneEngine one(seed);
  std::uint64_t number = 0;
  for (int start = 0; start < 3; ++start) {
    const bool ended = one.run([&](Yield& yield, World& world) {
      auto engine = Engine::open(yield, world, "kv", kSmall);
      if (!expect_ok(engine)) return;
      number = workload::number_of(workload::read_all(**engine));
      for (int i = 0; i < 300; ++i) {
        expect_ok(workload::commit(**engine, ++number));
        if (i % 100 == 70) expect_ok((*engine)->flush(yield));
        if (i % 100 == 90) expect_ok((*engine)->checkpoint(yield));
        if (i % 10 == 0) world.tasks.sleep_until(yield, world.clock.now() + milliseconds(1));
      }
    });
    EXPECT_TRUE(ended);
  }
  return one.simulation.trace().hash();
}

// Started by the test below in processes of their own.
TEST(StorageTraffic, DISABLED_Print) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    std::printf("%s%llu %016llx\n", kPrefix, static_cast<unsigned long long>(seed),
                static_cast<unsigned long long>(disk_traffic(seed)));
  }
}

#ifndef PLUMBLINE_SANITIZED  // whose allocator knows none of these variables
std::string traffic_of_process(const std::string& environment, const std::string& folder) {
  const std::string program = std::filesystem::read_symlink("/proc/self/exe");
  const std::string command =
      "cd " + folder + " && env " + environment + " " + program +
      " --gtest_also_run_disabled_tests --gtest_filter=StorageTraffic.DISABLED_Print";
  std::FILE* const output = ::popen(command.c_str(), "r");
  if (output == nullptr) return "popen failed";
  std::string lines;
  std::array<char, 256> line{};
  while (std::fgets(line.data(), line.size(), output) != nullptr) {
    if (std::string_view(line.data()).starts_with(kPrefix)) lines += line.data();
  }
  EXPECT_EQ(::pclose(output), 0) << command;
  return lines;
}

// Other addresses, another environment, other contents of fresh memory.
TEST(StorageTraffic, IsTheSameInEachProcess) {
  const std::string first = traffic_of_process("-i", "/");
  EXPECT_EQ(std::count(first.begin(), first.end(), '\n'), 20) << first;
  EXPECT_EQ(traffic_of_process("MALLOC_PERTURB_=85 FILL=" + std::string(5'000, 'x'), "/tmp"),
            first);
  EXPECT_EQ(traffic_of_process("MALLOC_PERTURB_=7 MALLOC_ARENA_MAX=1 MALLOC_TOP_PAD_=123456 "
                               "MALLOC_MMAP_THRESHOLD_=20000",
                               "/usr"),
            first);
}
#endif

TEST(StorageTraffic, DiffersBetweenSeeds) {
  std::set<std::uint64_t> hashes;
  for (std::uint64_t seed = 1; seed <= 5; ++seed) hashes.insert(disk_traffic(seed));
  EXPECT_EQ(hashes.size(), 5U);
}

}  // namespace
}  // namespace plumbline::storage
