// GET /v1/stream, and gRPC.
#include <algorithm>

#include "network/controller/kv.pb.h"
#include "network/http2/client.h"
#include "tests/nodes/controller/served_store.h"

namespace plumbline::controller::test {
namespace {

class ControllerStreams : public ServedStore {
 protected:
  // The events of a reader that takes nothing during 41 revisions, and for `pause` after them.
  Lines read_slowly(Duration pause) {
    start({.history_age = seconds(20), .shared_event_bytes = 100'000});
    const auto stream = open("/v1/stream?namespace=a&state=1", {}, /*is_paused=*/true);
    put("a/gone", "");
    for (int i = 0; i < 38; ++i) put("a/k", Bytes(30'000, 'v'));
    put("a/k", "last");
    EXPECT_EQ(status("DELETE /v1/kv/a/gone"), 204);
    pass(pause);
    stream->is_paused = false;
    pass(seconds(2));
    put("a/k", "live");
    pass(seconds(1));
    return stream->events();
  }
};

// R-plum-21, R-plum-22, R-plum-23, R-plum-24, R-plum-25
TEST_F(ControllerStreams, ResumeOnEachMemberWithTheSameEvents) {
  start({.page_bytes = 1});
  const auto live = open("/v1/stream?namespace=a");
  put("a/k", "");
  put("ab/k", "other");
  put_many("a", 3, {{"value", "v"}});
  put("a/k", "2");
  EXPECT_EQ(status("DELETE /v1/kv/a/k"), 204);
  pass(seconds(1));
  const Lines all = {"synced #0", "k= #1",  "1000=v",      "1001=v",
                     "1002=v #3", "k=2 #4", "k deleted #5"};
  EXPECT_EQ(live->events(), all);
  restart_all();
  for (const NodeId node : cluster_->nodes) {
    server_ = node;
    const auto resumed = open("/v1/stream?namespace=a&state=1", {{"Last-Event-ID", "1"}});
    EXPECT_EQ(resumed->events(), Lines(all.begin() + 2, all.end()));
  }
  EXPECT_EQ(open("/v1/stream?since=1")->events().at(0), "k=other #2");
}

// R-plum-23
TEST_F(ControllerStreams, BeginAgainIfTheirIdIsForgottenOrForeign) {
  start({.history_age = seconds(1), .page_bytes = 1});
  for (const char* const path : {"a/x", "a/y", "b/z"}) put(path, "1");
  pass(seconds(2));
  const Lines state = {"reset", "x=1", "y=1", "z=1", "synced #3"};
  EXPECT_EQ(open("/v1/stream?state=1")->events(), state);
  for (const char* const id : {"2", "4", "text"}) {
    EXPECT_EQ(open("/v1/stream?state=1", {{"Last-Event-ID", id}})->events(), state);
  }
  EXPECT_EQ(open("/v1/stream?since=2")->events(), (Lines{"reset", "synced #3"}));
  EXPECT_EQ(open("/v1/stream?since=3")->events(), Lines{"synced #3"});
}

// R-plum-26
TEST_F(ControllerStreams, GiveASlowReaderTheLatestValues) {
  const Lines events = read_slowly(seconds(1));
  ASSERT_GT(events.size(), 4U);
  EXPECT_LT(events.size(), 35U);
  EXPECT_EQ(Lines(events.end() - 4, events.end()),
            (Lines{"k=last", "gone deleted", "synced #41", "k=live #42"}));
}

// R-plum-27
TEST_F(ControllerStreams, ResetAReaderThatIsSlowerThanTheHistory) {
  const Lines events = read_slowly(seconds(25));
  ASSERT_GT(events.size(), 4U);
  EXPECT_EQ(Lines(events.end() - 4, events.end()),
            (Lines{"reset", "k=last", "synced #41", "k=live #42"}));
}

// R-plum-25
TEST_F(ControllerStreams, OfAnIsolatedLeaderEndWithoutItsUncommittedWrite) {
  start();
  server_ = leader();
  const auto stream = open("/v1/stream");
  cluster_->isolate(server_);
  EXPECT_EQ(status("PUT /v1/kv/a/k", R"({"value":"1"})"), 504);
  pass(seconds(5));
  EXPECT_TRUE(stream->has_ended);
  EXPECT_EQ(stream->events(), Lines{"synced #0"});
}

TEST_F(ControllerStreams, ContinueThroughASnapshot) {
  start({}, [](replica::ReplicaOptions& options) {
    options.snapshot_log_entries = 4;
    options.raft.trailing_entries = 1;
  });
  const auto stream = open("/v1/stream");
  const NodeId lagging = std::exchange(server_, leader());
  cluster_->isolate(lagging);
  pass(seconds(1));
  for (int i = 1; i <= 20; ++i) put("a/k", std::to_string(i));
  cluster_->isolate(lagging, false);
  pass(seconds(3));
  put("a/k", "21");
  pass(seconds(1));
  EXPECT_LT(stream->events().size(), 15U);
  EXPECT_EQ(stream->events().back(), "k=21 #21");
}

TEST_F(ControllerStreams, BeyondTheLimitAreRefusedUntilOneEnds) {
  start({.streams_max = 1});
  EXPECT_EQ(open("/v1/stream")->status, 200);
  EXPECT_EQ(open("/v1/stream")->status, 503);
  EXPECT_EQ(value("a/k?since=0"), "503");
  simulation().reset_connections(server_);
  pass(seconds(2));
  EXPECT_EQ(open("/v1/stream")->status, 200);
}

TEST_F(ControllerStreams, ALongPollGivesUpItsPlaceWhenItsClientLeaves) {
  start({.streams_max = 1});
  EXPECT_EQ(open("/v1/kv/a/k?since=0&waitMs=30000")->status, 0);
  EXPECT_EQ(open("/v1/stream")->status, 503);
  simulation().reset_connections(server_);
  pass(seconds(2));
  EXPECT_EQ(open("/v1/stream")->status, 200);
}

// R-plum-61
TEST_F(ControllerStreams, GrpcSharesPortKeysAndTokens) {
  start({.admin_token = "0123456789abcdef"});
  cluster_->run_client([&](Yield& yield, World& world) {
    http2::Client client(world, cluster_->server(server_).address);
    const http2::CallOptions admin{.metadata = {{"authorization", "bearer " + token_}}};
    http2::ClientCall watch = client.begin(yield, "/KVService/Watch", admin);
    watch.write(yield, "");
    KVEvent event;
    ASSERT_TRUE(event.ParseFromString(watch.read(yield).value()));
    EXPECT_EQ(event.event(), "synced");
    KVPutRequest request;
    request.set_namespace_("a");
    request.set_key("k");
    const auto call = [&](const std::string& method, const http2::CallOptions& options) {
      return client.call(yield, "/KVService/" + method, request.SerializeAsString(), options);
    };
    for (const char* const method : {"Put", "Get", "Watch"}) {
      EXPECT_EQ(call(method, {}).status.code, http2::GrpcCode::kUnauthenticated);
    }
    EXPECT_EQ(call("Get", admin).status.code, http2::GrpcCode::kNotFound);
    request.set_value(Bytes("\0\xff", 2));
    EXPECT_EQ(call("Put", admin).status.code, http2::GrpcCode::kInvalidArgument) << "no string";
    request.set_type("bytes");
    ASSERT_TRUE(call("Put", admin).status.ok());
    KVGetResponse found;
    ASSERT_TRUE(found.ParseFromString(call("Get", admin).message));
    EXPECT_EQ(found.value(), request.value());
    while (event.event() != "kv") ASSERT_TRUE(event.ParseFromString(watch.read(yield).value()));
    EXPECT_EQ(event.value(), request.value());
    EXPECT_EQ(event.id(), 1U);
  });
  EXPECT_EQ(value("a/k"), "AP8=");
}

}  // namespace
}  // namespace plumbline::controller::test
