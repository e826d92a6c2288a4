// The services Lock and Election on three simulated nodes. "bA==" is the name l; "bC8x" is l/1.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "nodes/base/base64.h"
#include "tests/nodes/etcd/http_fixture.h"

namespace plumbline::etcd {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class Locks : public test::HttpFixture {
 protected:
  Locks() {
    for (const char* const lease : {"1", "2", "3"}) {
      post("lease/grant", std::string(R"({"TTL":100,"ID":)") + lease + "}");
    }
  }

  // Returns when the key is in the queue.
  Text lock(NodeId node, int lease, Duration patience = seconds(50)) {
    const Text answer =
        begin(node, v3("lock/lock", R"({"name":"bA==","lease":)" + std::to_string(lease) + "}"),
              patience);
    pass(milliseconds(200));
    return answer;
  }
  void unlock(int lease) {
    post("lock/unlock", R"({"key":")" + encode_base64("l/" + std::to_string(lease)) + "\"}");
    pass(milliseconds(200));
  }
  std::string queue() { return post("kv/range", R"({"key":"bC8=","range_end":"bDA="})"); }
};

// R-etcd-22
TEST_F(Locks, WaitersGetTheLockInTurnWithRisingTokens) {
  EXPECT_EQ(*lock(leader_, 3),
            R"(200 {"header":{"revision":"2"},"key":"bC8z","fencing_token":"2"})");
  const Text second = lock(follower_, 2);
  const Text third = lock(leader_, 1);
  EXPECT_THAT(*lock(follower_, 3), HasSubstr(R"("fencing_token":"2")")) << "the holder asks again";
  EXPECT_EQ(*second + *third, "");
  unlock(3);
  EXPECT_EQ(*second, R"(200 {"header":{"revision":"5"},"key":"bC8y","fencing_token":"3"})");
  EXPECT_EQ(*third, "");
  post("lease/revoke", R"({"ID":2})");
  EXPECT_THAT(wait_for(third), HasSubstr(R"("fencing_token":"4")"));
  EXPECT_EQ(metric(leader_, "etcd_debugging_mvcc_watch_stream_total"), "0");
}

// R-etcd-22
TEST_F(Locks, AWaiterWhoseLeaseEndsGetsAnErrorAndLetsNobodyPass) {
  post("lease/grant", R"({"TTL":2,"ID":4})");
  lock(leader_, 1);
  const Text expiring = lock(follower_, 4);
  const Text last = lock(follower_, 2);
  EXPECT_THAT(wait_for(expiring), HasSubstr("mutex: session is expired"));
  EXPECT_THAT(*lock(leader_, 4), HasSubstr("requested lease not found"));
  EXPECT_EQ(*last, "");
  unlock(1);
  EXPECT_THAT(*last, HasSubstr("fencing_token"));
}

TEST_F(Locks, AWaiterThatLeavesRemovesItsKey) {
  lock(leader_, 1);
  lock(follower_, 2, seconds(1));
  EXPECT_THAT(queue(), HasSubstr("bC8y"));
  pass(seconds(2));
  EXPECT_THAT(queue(), Not(HasSubstr("bC8y")));
  EXPECT_EQ(metric(follower_, "etcd_debugging_mvcc_watch_stream_total"), "0");
}

TEST_F(Locks, ARepeatedCallSurvivesTheEndOfTheFirstOne) {
  lock(leader_, 1);
  lock(follower_, 2, seconds(1));
  const Text repeated = lock(leader_, 2);
  pass(seconds(2));
  unlock(1);
  EXPECT_THAT(*repeated, HasSubstr("fencing_token"));
}

TEST_F(Locks, AMemberThatWasCutOffDoesNotRemoveTheKeyOfAHolder) {
  lock(leader_, 1);
  const Text first = lock(follower_, 2);
  cluster_.isolate(follower_);
  EXPECT_THAT(wait_for(first), HasSubstr("no leader"));
  unlock(1);
  EXPECT_THAT(*lock(leader_, 2), HasSubstr(R"("fencing_token":"3")"));
  cluster_.isolate(follower_, false);
  pass(seconds(10));
  EXPECT_THAT(queue(), HasSubstr("bC8y"));
}

TEST_F(Locks, AWaiterOutlastsAChangeOfLeader) {
  lock(leader_, 1);
  const Text waiter = lock(follower_, 2);
  cluster_.isolate(leader_);
  pass(seconds(2));
  leader_ = follower_;
  unlock(1);
  EXPECT_THAT(wait_for(waiter), HasSubstr(R"("fencing_token":"3")"));
}

// R-etcd-22
TEST_F(Locks, ObserversSeeEachLeaderAndEachOfItsValues) {
  const Text seen = listen(follower_, v3("election/observe", R"({"name":"bA=="})"));
  pass(milliseconds(200));
  EXPECT_EQ(post("election/campaign", R"({"name":"bA==","lease":1,"value":"AAAA"})"),
            R"(200 {"header":{"revision":"2"},)"
            R"("leader":{"name":"bA==","key":"bC8x","rev":"2","lease":"1"}})");
  const Text next =
      begin(follower_, v3("election/campaign", R"({"name":"bA==","lease":2,"value":"CCCC"})"));
  const std::string first = R"({"leader":{"key":"bC8x","rev":2},"value":"BBBB"})";
  pass(milliseconds(200));
  post("election/proclaim", first);
  EXPECT_THAT(post("election/leader", R"({"name":"bA=="})"), HasSubstr(R"("BBBB","lease":"1")"));
  EXPECT_EQ(*next, "");
  post("election/resign", first);
  EXPECT_THAT(wait_for(next), HasSubstr(R"("rev":"3")"));
  EXPECT_THAT(post("election/proclaim", first), HasSubstr("election: not leader"));
  std::string values;
  for (std::size_t at = 0; (at = seen->find("\"value\":", at + 1)) != seen->npos;) {
    values += seen->substr(at + 9, 4);
  }
  EXPECT_EQ(values, "AAAABBBBCCCC");
}

}  // namespace
}  // namespace plumbline::etcd
