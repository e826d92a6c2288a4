// What other clients get while a large command is applied.
#include <gtest/gtest.h>

#include <string>

#include "network/etcd/messages.pb.h"
#include "nodes/etcd/auth/account_requests.h"
#include "tests/nodes/etcd/http_fixture.h"

namespace plumbline::etcd {
namespace {

// The keys are valid Base64. The parameter is whether the records are on the disk.
class LargeDelete : public test::HttpFixture, public ::testing::WithParamInterface<bool> {
 protected:
  LargeDelete()
      : HttpFixture({.engine = GetParam() ? std::optional(storage::EngineOptions()) : std::nullopt,
                     .slicing = {32, milliseconds(500), 2 << 10}}) {
    for (int i = 100; i < 200; ++i) post("kv/put", R"({"key":"b)" + std::to_string(i) + "\"}");
    deleted_ = begin(leader_, v3("kv/deleterange", R"({"key":"bAAA","range_end":"cAAA"})"));
    pass(milliseconds(600));
  }
  std::string count(const std::string& option) {
    const std::string range = R"({"key":"bAAA","range_end":"cAAA","count_only":true,)";
    return wait_for(begin(follower_, v3("kv/range", range + option + "}")));
  }
  // As if it had been admitted just before the delete began.
  void commit(const Request& request) {
    cluster_.replica(leader_)
        .group(GroupId(1))
        ->propose(Blob(encode(request)), [](const replica::Reply&) {});
    pass(milliseconds(300));
  }

  Text deleted_;
};

TEST_P(LargeDelete, DelaysOnlyReadsThatCouldSeeIt) {
  const std::string before = R"(200 {"header":{"revision":"101"},"count":"100"})";
  EXPECT_EQ(count(R"("serializable":true)"), before);
  EXPECT_EQ(count(R"("revision":101)"), before);
  EXPECT_EQ(*deleted_, "");
  EXPECT_EQ(count(R"("revision":102)"), R"(200 {"header":{"revision":"102"}})");
  EXPECT_EQ(wait_for(deleted_), R"(200 {"header":{"revision":"102"},"deleted":"100"})");
}

TEST_P(LargeDelete, LetsNoReadPassTheCompactionOfItsRevision) {
  etcdserverpb::CompactionRequest compaction;
  compaction.set_revision(51);
  commit({Method::kCompact, compaction.SerializeAsString()});
  EXPECT_EQ(count(R"("revision":51)"), R"(200 {"header":{"revision":"101"},"count":"50"})");
  EXPECT_NE(count(R"("revision":50)").find("has been compacted"), std::string::npos);
}

TEST_P(LargeDelete, LetsNoReadPassAChangeOfTheAccounts) {
  commit({Method::kAccounts, account_request(AccountMethod::kDisable, "")});
  EXPECT_EQ(count(R"("revision":51)"), R"(200 {"header":{"revision":"102"},"count":"50"})");
}

INSTANTIATE_TEST_SUITE_P(OnDisk, LargeDelete, ::testing::Bool());

}  // namespace
}  // namespace plumbline::etcd
