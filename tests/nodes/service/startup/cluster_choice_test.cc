#include "nodes/service/startup/cluster_choice.h"

#include <gtest/gtest.h>

#include "nodes/base/advice.h"

namespace plumbline::startup {
namespace {

Contact leading(std::uint64_t cluster, bool has_seat) {
  return {.address = "a:1",
          .answers = true,
          .cluster = cluster,
          .has_leader = true,
          .has_seat = has_seat};
}

TEST(ClusterChoice, OfTwoClustersOnlyASeatWithALeaderOrTheIdentityDecides) {
  EXPECT_EQ(*choose_cluster({leading(7, false), leading(8, true)}, 0, true), 8U);
  EXPECT_EQ(*choose_cluster({leading(7, false), leading(8, true)}, 7, true), 7U);
  EXPECT_FALSE(choose_cluster({leading(7, true), leading(8, true)}, 0, true));
  EXPECT_FALSE(choose_cluster({leading(8, true)}, 7, true));
  Contact left_over = leading(8, true);
  left_over.has_leader = false;
  const auto chosen = choose_cluster({leading(7, false), left_over}, 0, false);
  ASSERT_FALSE(chosen);
  EXPECT_EQ(chosen.error().advice, AdviceAction::kExpectCluster);
}

TEST(ClusterChoice, SilentAddressIsADoubtUnlessTheClusterKnowsIt) {
  std::vector contacts{leading(7, false), Contact{"b:1"}};
  EXPECT_FALSE(choose_cluster(contacts, 0, /*is_cautious=*/true));
  EXPECT_EQ(*choose_cluster(contacts, 0, /*is_cautious=*/false), 7U);
  contacts[0].knows = {"b:1"};
  EXPECT_EQ(*choose_cluster(contacts, 0, /*is_cautious=*/true), 7U);
  EXPECT_EQ(*choose_cluster({Contact{"b:1"}}, 7, /*is_cautious=*/true), 0U);
}

TEST(ClusterChoice, SilentAddressIsNoDoubtIfTheClusterHasMostContacts) {
  const Contact member = leading(7, false);
  EXPECT_EQ(*choose_cluster({member, member, member, Contact{"b:1"}}, 0, /*is_cautious=*/true), 7U);
  EXPECT_FALSE(choose_cluster({member, member, Contact{"b:1"}, Contact{"c:1"}}, 0,
                              /*is_cautious=*/true));
}

TEST(ClusterChoice, ClusterMustKnowMostContacts) {
  const Contact empty{.address = "b:1", .answers = true};
  EXPECT_FALSE(choose_cluster({leading(7, false), empty}, 0, /*is_cautious=*/true));
  EXPECT_TRUE(
      choose_cluster({leading(7, false), leading(7, false), empty}, 0, /*is_cautious=*/true));
}

TEST(ClusterChoice, ClusterGrowsToNodesThatAllWaitForIt) {
  Contact first = leading(7, false);
  first.members = 1;
  const Contact waiting{.address = "b:1", .answers = true, .knows = {"a:1"}, .is_waiting = true};
  EXPECT_TRUE(choose_cluster({first, waiting}, 0, /*is_cautious=*/true));
  EXPECT_FALSE(choose_cluster({first, waiting, Contact{"c:1"}}, 0, /*is_cautious=*/true));
  Contact for_another = waiting;
  for_another.knows = {"c:1"};
  EXPECT_FALSE(choose_cluster({first, for_another}, 0, /*is_cautious=*/true));
  first.members = 3;
  EXPECT_FALSE(choose_cluster({first, waiting}, 0, /*is_cautious=*/true));
}

}  // namespace
}  // namespace plumbline::startup
