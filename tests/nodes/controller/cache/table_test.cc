#include "nodes/controller/cache/table.h"

#include <gtest/gtest.h>

#include <map>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/controller/cache/backlog.h"

namespace plumbline::cache {
namespace {

TEST(Table, CopiesKeepTheirContent) {
  std::vector<std::pair<Table, std::map<std::string, Change>>> copies(1);
  for (std::uint64_t step = 1; step <= 6'000; ++step) {
    if (step % 500 == 0) copies.push_back(copies.back());
    auto& [table, expected] = copies.back();
    const std::string key = std::to_string(mix(step) % 2'000);
    if (step % 3 == 0) {
      table.erase(key);
      expected.erase(key);
      ASSERT_EQ(table.find(key), nullptr);
    } else {
      table.put(expected[key] = {key, std::nullopt, Revision(step)});
    }
  }
  for (const auto& [table, expected] : copies) {
    const std::vector<const Change*> all = table.all();
    ASSERT_EQ(all.size(), expected.size());
    auto next = all.begin();
    for (const auto& [key, change] : expected) {
      ASSERT_EQ(table.find(key), *next);
      ASSERT_EQ(**next++, change);
    }
  }
}

// R-plum-40
TEST(Backlog, IgnoresTheSameValueOfTheSameType) {
  Backlog backlog(1'000);
  backlog.add({{"k", Value{"1", "int"}, Revision(2)}, Value{"1", "int"}});
  EXPECT_TRUE(backlog.empty());
  backlog.add({{"k", Value{"1", "string"}, Revision(3)}, Value{"1", "int"}});
  EXPECT_FALSE(backlog.empty());
}

// R-plum-56
TEST(Backlog, ASlowSubscriberGetsAnUnbrokenChainToTheLastValues) {
  Backlog backlog(2'000);
  std::map<std::string, std::optional<Value>> stored;
  for (std::uint64_t revision = 1; revision <= 1'000; ++revision) {
    const std::string key = std::to_string(mix(revision) % 3);
    const Value value{std::to_string(revision), "int"};
    backlog.add({{key, value, Revision(revision)}, std::exchange(stored[key], value)});
  }
  const std::vector<Update> updates = backlog.take();
  EXPECT_LE(updates.size(), 10u);
  std::map<std::string, std::optional<Value>> announced;
  Revision last;
  for (const Update& update : updates) {
    EXPECT_LT(std::exchange(last, update.revision), update.revision);
    EXPECT_EQ(std::exchange(announced[update.key], update.value), update.previous);
  }
  EXPECT_EQ(announced, stored);
}

}  // namespace
}  // namespace plumbline::cache
