#include "real/console/recent_past.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace plumbline::console {
namespace {

wire::News news_of(std::uint64_t life, std::uint64_t fast, std::uint64_t slow) {
  wire::News news;
  news.set_life(life);
  news.add_buckets(fast);
  news.add_buckets(slow);
  news.set_errors(slow);
  news.add_events()->set_number(1);
  return news;
}

Instant at(std::int64_t second) { return Instant() + seconds(second); }

TEST(RecentPast, RequestsOfAllNodesAddUp) {
  RecentPast past;
  for (const NodeId node : {NodeId(1), NodeId(2)}) {
    past.take(node, news_of(1, 500, 0), at(1));
    past.take(node, news_of(1, 540, 10), at(2));
  }
  EXPECT_EQ(past.describe_traffic(at(9)), "[]");
  EXPECT_EQ(past.describe_traffic(at(11)),
            R"([{"ageMs":1000,"requests":100,"errors":20,"p50Us":78,"p99Us":243}])");
}

TEST(RecentPast, RestartAndLongSilenceMakeNoPeak) {
  RecentPast past;
  past.take(NodeId(1), news_of(1, 0, 0), at(1));
  past.take(NodeId(1), news_of(1, 9000, 0), at(60));
  past.take(NodeId(1), news_of(2, 9999, 0), at(61));
  EXPECT_EQ(past.describe_traffic(at(99)), "[]");
  EXPECT_EQ(std::ranges::count(past.describe_events(at(99)), '{'), 2);
}

TEST(RecentPast, OnlyTheLastHourStays) {
  RecentPast past;
  for (std::uint32_t second = 0; second < 7200; ++second)
    past.take(NodeId(1), news_of(1 + second / 20, second, 0), at(second));
  EXPECT_EQ(std::ranges::count(past.describe_traffic(at(7200)), '{'), 360);
  EXPECT_EQ(std::ranges::count(past.describe_events(at(7200)), '{'), 100);
}

}  // namespace
}  // namespace plumbline::console
