#include "tests/bench/load.h"

#include <gtest/gtest.h>

#include <vector>

namespace plumbline::bench {
namespace {

TEST(Load, ClientsShareTheOperationsAndRetryOrSkipAFailure) {
  for (const bool retries : {true, false}) {
    StoreClients clients;
    std::vector<int> attempts(4);
    const auto make = [&](std::size_t) {
      return [&](Yield&, std::uint64_t i) { return ++attempts.at(i) > 1 || i != 2; };
    };
    Load load(clients, 3, 4, make, retries ? Load::OnFailure::kRetry : Load::OnFailure::kSkip);
    load.finish();
    EXPECT_EQ(attempts, (std::vector{1, 1, retries ? 2 : 1, 1}));
    EXPECT_EQ(load.failures(), 1U);
    EXPECT_EQ(load.take().size(), retries ? 4U : 3U);
    EXPECT_TRUE(load.take().empty());
  }
}

TEST(Load, ValuesDifferAndRepeatTheirFirstHalf) {
  for (const std::size_t size : {0, 1, 7, 256}) EXPECT_EQ(make_value(size).size(), size);
  const Bytes value = make_value(256);
  EXPECT_EQ(value.substr(0, 128), value.substr(128));
  EXPECT_NE(value.substr(0, 64), value.substr(64, 64));
  EXPECT_NE(value, make_value(256));
}

}  // namespace
}  // namespace plumbline::bench
