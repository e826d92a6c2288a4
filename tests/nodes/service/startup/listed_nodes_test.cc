#include "nodes/service/directory/listed_nodes.h"

#include <gtest/gtest.h>

#include "nodes/service/startup/origin_keeper.h"

namespace plumbline::directory {
namespace {

TEST(ListedNodes, ListOfOneDoesNotWait) {
  EXPECT_FALSE(find_awaited(list_nodes({"proxy:1"}, {"a:1"}), 1, {"a:1"}));
}

TEST(ListedNodes, HalfOfTheListIsNoMajority) {
  const ListedNodes four = list_nodes({"a:1", "b:1", "c:1", "d:1"}, {"a:1"});
  EXPECT_EQ(find_awaited(four, 2, {"a:1", "c:1"}),
            "waits until 3 of its 4 listed nodes have joined (missing: b:1, d:1)");
  EXPECT_TRUE(find_awaited(four, 3, {"a:1", "c:1", "unlisted:1"}));
  EXPECT_FALSE(find_awaited(four, 3, {"a:1", "c:1", "d:1"}));
}

TEST(ListedNodes, ListWithOtherNamesDoesNotWaitForEver) {
  const ListedNodes proxies = list_nodes({"p:1", "p:2", "p:3"}, {"a:1"});
  EXPECT_TRUE(find_awaited(proxies, 1, {"a:1"}));
  EXPECT_FALSE(find_awaited(proxies, 2, {"a:1", "b:1"}));
  const ListedNodes mixed = list_nodes({"a:1", "p:2", "p:3"}, {"a:1"});
  EXPECT_FALSE(find_awaited(mixed, 3, {"a:1", "b:1", "c:1"}));
}

TEST(ListedNodes, MemberThatStillWaitsStopsNoOther) {
  wire::Origin serves;
  serves.set_cause(wire::Origin::BY_COMMAND);
  wire::Origin waits = serves;
  waits.set_listed(3);
  EXPECT_EQ(startup::join_origins(serves, waits).listed(), 0U);
  EXPECT_EQ(startup::join_origins(waits, serves).listed(), 0U);
  EXPECT_EQ(startup::join_origins({}, waits).listed(), 3U);
}

}  // namespace
}  // namespace plumbline::directory
