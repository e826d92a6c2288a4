// What a client is answered that exceeds a limit, and that other calls go on.

#include <gtest/gtest.h>

#include "tests/network/http2/pair.h"
#include "tests/network/http2/raw_client.h"

namespace plumbline::http2::test {
namespace {

// The last status that a client would read. Responses without messages have it in their headers,
// whose encoding nghttp2 chooses, so a session reads them.
GrpcStatus answer_to(const Metadata& headers, const Limits& limits = {}) {
  Pair pair(limits);
  pair.client.session.begin(pair.now, kPut, "n1", headers, Instant::never());
  pair.run();
  return pair.client.last(Kind::kOver).status;
}

TEST(Limits, AClientWaitsWithTheCallsThatTheServerDoesNotPermitYet) {
  Pair pair({.calls = 2});
  pair.run();
  for (int i = 0; i < 3; ++i) pair.ask(kPut, "request");
  EXPECT_EQ(pair.server.all(Kind::kBegun).size(), 2U);
  pair.server.session.finish(1, {});
  pair.run();
  EXPECT_EQ(pair.server.all(Kind::kBegun).size(), 3U);
}

TEST(Limits, TooManyCallsEndTheConnection) {
  RawClient client({.calls = 2});
  client.begin(1);
  client.begin(3);
  client.begin(5);
  ASSERT_NE(client.last(Type::kReset, 5), nullptr) << "the client may not know the limit yet";
  EXPECT_EQ(client.last(Type::kReset, 5)->number(), kRefusedStream);
  client.acknowledge_settings();
  client.begin(7);
  ASSERT_NE(client.last(Type::kGoAway), nullptr);
  EXPECT_EQ(client.last(Type::kGoAway)->number(4), kProtocolError);
  EXPECT_TRUE(client.server.over());
  EXPECT_EQ(client.events.size(), 2U);
}

TEST(Limits, TooLongHeadersAreRefused) {
  const GrpcStatus status = answer_to({{"token", Bytes(20'000, 'x')}});
  EXPECT_EQ(status.code, GrpcCode::kResourceExhausted);
  EXPECT_NE(status.message.find("the limit is 16384"), std::string::npos) << status.message;
}

TEST(Limits, EndlessHeadersEndTheConnection) {
  for (const std::size_t size : {0U, 10'000U}) {
    RawClient client;
    client.begin(1, request_headers("/Method"), 0);
    const Bytes more = size == 0 ? "" : header_block({{"a", Bytes(size, 'x')}});
    for (int i = 0; i < 1'010 && !client.server.over(); ++i) {
      client.send({.type = Type::kContinuation, .call = 1, .payload = more});
    }
    EXPECT_TRUE(client.server.over());
    EXPECT_TRUE(client.events.empty());
  }
}

TEST(Limits, ATooLongMessageIsRefusedBeforeItHasArrived) {
  RawClient client({.message_bytes = 1'000});
  client.begin(1);
  client.send({.type = Type::kData, .call = 1, .payload = message_prefix(1'000)});
  EXPECT_EQ(client.events.size(), 1U);
  client.begin(3);
  client.send({.type = Type::kData, .call = 3, .payload = message_prefix(1'001)});
  ASSERT_EQ(client.events.size(), 3U);
  EXPECT_EQ(client.events.back().call, 3);
  EXPECT_EQ(client.events.back().status.code, GrpcCode::kResourceExhausted);
  ASSERT_NE(client.last(Type::kHeaders, 3), nullptr) << "the client gets a status";
  client.send({.type = Type::kData, .call = 1, .payload = Bytes(1'000, 'x')});
  EXPECT_EQ(client.events.back().message.size(), 1'000U) << "the other call goes on";
}

TEST(Limits, LateDataOfRefusedCallsNeverEndsTheConnection) {
  RawClient client({.message_bytes = 1'000});
  for (CallId call = 1; call < 2 * 600; call += 2) {
    client.begin(call);
    client.send({.type = Type::kData, .call = call, .payload = message_prefix(2'000)});
    ASSERT_NE(client.last(Type::kHeaders, call), nullptr) << call;
    for (int i = 0; i < 3; ++i) client.send({.type = Type::kData, .call = call, .payload = "late"});
    client.advance(seconds(1));
  }
  EXPECT_EQ(client.last(Type::kGoAway), nullptr);
}

TEST(Limits, AShortAnswerDoesNotWaitForTheLongOneOfAnEarlierCall) {
  Pair pair;
  const CallId earlier = pair.ask("/Long", "");
  const CallId later = pair.ask("/Short", "");
  pair.server.session.send(earlier, Bytes(60'000, 'x'));
  pair.server.session.send(later, "short");
  pair.run();
  ASSERT_EQ(pair.client.all(Kind::kMessage).size(), 2U);
  EXPECT_EQ(pair.client.last(Kind::kMessage).call, earlier);
}

TEST(Limits, AnUnreadMessageHoldsUpItsOwnCallOnly) {
  Pair pair;
  const CallId slow = pair.client.session.begin(pair.now, "/Slow", "n1", {}, Instant::never());
  for (int i = 0; i < 100; ++i) pair.client.session.send(slow, Bytes(10'000, 'x'));
  pair.run(false);
  EXPECT_LE(pair.server.all(Kind::kMessage).size(), 6U) << "64 KiB";
  EXPECT_TRUE(pair.client.session.is_full(slow));
  pair.ask(kPut, Bytes(1'000'000, 'x'));
  EXPECT_EQ(pair.server.last(Kind::kMessage).message.size(), 1'000'000U);
  for (std::size_t taken = 0; taken < pair.server.all(Kind::kMessage).size(); ++taken) {
    const Event event = pair.server.all(Kind::kMessage)[taken];
    if (event.call == slow) pair.server.session.taken(slow, event.message.size());
    pair.run(false);
  }
  EXPECT_EQ(pair.server.all(Kind::kMessage).size(), 101U) << "nothing is lost";
  EXPECT_FALSE(pair.client.session.is_full(slow));
  EXPECT_EQ(pair.client.last(Kind::kWritable).call, slow);
}

TEST(Limits, LongMessagesArriveInTurnsWhenTheyWouldNeedTooMuchMemory) {
  Pair pair({.long_message_bytes = 2'500'000});
  pair.run();
  for (int i = 0; i < 5; ++i) {
    const CallId call = pair.client.session.begin(pair.now, kPut, "n1", {}, Instant::never());
    pair.client.session.send(call, Bytes(1'000'000, 'x'));
  }
  pair.run(false);
  EXPECT_EQ(pair.server.all(Kind::kMessage).size(), 2U);
  EXPECT_LE(pair.client.session.unread(), 3 * 1'000'000U);
  EXPECT_GE(pair.client.session.unread(), 3 * 900'000U);
  pair.server.session.taken(1, 1'000'000);
  pair.run(false);
  EXPECT_EQ(pair.server.all(Kind::kMessage).size(), 3U);
  pair.client.session.abort(3, {GrpcCode::kCancelled, ""});
  pair.run();
  EXPECT_EQ(pair.server.all(Kind::kMessage).size(), 5U);
}

TEST(Limits, TooManyResetsLetTheClientFinishAndReconnect) {
  RawClient client({.resets = {.burst = 10, .per_second = 1}});
  client.begin(1);
  CallId call = 3;
  const auto reset_one = [&] {
    client.begin(call);
    client.send({.type = Type::kReset, .call = call, .payload = encode(kCancel)});
    call += 2;
  };
  for (int i = 0; i < 10; ++i) reset_one();
  client.advance(seconds(2));
  for (int i = 0; i < 2; ++i) reset_one();
  EXPECT_EQ(client.last(Type::kGoAway), nullptr);
  reset_one();
  ASSERT_NE(client.last(Type::kGoAway), nullptr);
  EXPECT_EQ(client.last(Type::kGoAway)->number(4), kEnhanceYourCalm);
  const std::size_t events = client.events.size();
  for (int i = 0; i < 5; ++i) reset_one();
  EXPECT_EQ(client.events.size(), events) << "no further calls";
  EXPECT_FALSE(client.server.over()) << "the first call goes on";
  client.server.finish(1, {});
  client.advance({});
  EXPECT_NE(client.last(Type::kHeaders, 1), nullptr);
  EXPECT_TRUE(client.server.over());
}

TEST(Limits, ResetsWithoutEndEndTheConnection) {
  RawClient client({.resets = {.burst = 10, .per_second = 1}});
  client.begin(1);
  for (CallId call = 3; call < 3 + 2 * 22; call += 2) {
    client.begin(call);
    client.send({.type = Type::kReset, .call = call, .payload = encode(kCancel)});
  }
  EXPECT_TRUE(client.server.over());
}

TEST(Limits, AClientThatNeverReadsMayNotMakeTheServerWrite) {
  RawClient client({.calls = 1'000});
  Bytes requests;
  CallId call = 1;
  for (; call < 2 * 10'000; call += 2) {
    requests += encode({.type = Type::kHeaders,
                        .flags = kEndHeaders,
                        .call = call,
                        .payload = header_block(request_headers("/Method"))});
  }
  client.server.receive(client.now, requests);
  EXPECT_TRUE(client.server.over());
}

TEST(Limits, FloodsOfFramesWithoutUseEndTheConnection) {
  const std::vector<Frame> useless = {
      {.type = Type::kPing, .payload = Bytes(8, 'x')},
      {.type = Type::kSettings},
      {.type = Type::kData, .call = 1},
      {.type = Type::kPriority, .call = 1, .payload = Bytes(5, '\0')},
      {.type = Type::kWindowUpdate, .payload = encode(1)},
  };
  for (const Frame& frame : useless) {
    RawClient client({.idle_frames = {.burst = 20, .per_second = 10}});
    client.begin(1);
    for (int second = 0; second < 10; ++second) {
      for (int i = 0; i < 10; ++i) client.send(frame);
      client.advance(seconds(1));
    }
    EXPECT_EQ(client.last(Type::kGoAway), nullptr);
    for (int i = 0; i < 21; ++i) client.send(frame);
    ASSERT_NE(client.last(Type::kGoAway), nullptr) << static_cast<int>(frame.type);
    EXPECT_EQ(client.last(Type::kGoAway)->number(4), kEnhanceYourCalm);
    EXPECT_TRUE(client.server.over());
  }
}

// Clients measure the round trip with a PING for the data that they receive.
TEST(Limits, PingsThatAnswersHaveCausedDoNotCount) {
  RawClient client({.idle_frames = {.burst = 20, .per_second = 1}});
  client.begin(1);
  for (int i = 0; i < 1'000; ++i) {
    client.server.send(1, "event");
    client.send({.type = Type::kPing, .payload = Bytes(8, 'x')});
    client.send({.type = Type::kWindowUpdate, .payload = encode(10)});
    client.send({.type = Type::kWindowUpdate, .call = 1, .payload = encode(10)});
  }
  EXPECT_EQ(client.last(Type::kGoAway), nullptr);
}

TEST(Limits, AConnectionWithoutACompletePrefaceEnds) {
  Session server(Session::Side::kServer, {}, Instant{});
  server.receive(Instant{}, "PRI * HTTP/2.0\r\n");
  EXPECT_EQ(server.wake_at(), Instant{} + seconds(10));
  server.tick(Instant{} + seconds(10));
  Bytes last;
  server.take_output(last, SIZE_MAX);
  EXPECT_TRUE(server.over());
}

TEST(Limits, IncompleteHeadersEndTheConnection) {
  RawClient client;
  client.advance(seconds(30));
  client.begin(1, request_headers("/Method"), 0);
  client.advance(seconds(9));
  EXPECT_FALSE(client.server.over());
  client.advance(seconds(1));
  EXPECT_TRUE(client.server.over());
}

TEST(Limits, AnotherProtocolEndsTheConnection) {
  for (const char* const bytes :
       {"GET / HTTP/1.1\r\nHost: n1\r\n\r\n", "\x16\x03\x01\x02\x10\x01"}) {
    Session server(Session::Side::kServer, {}, Instant{});
    server.receive(Instant{}, bytes);
    EXPECT_TRUE(server.over());
  }
}

TEST(Limits, ASilentPeerIsAskedAndThenGivenUp) {
  RawClient client;
  client.begin(1);
  client.advance(seconds(60));
  ASSERT_NE(client.last(Type::kPing), nullptr);
  client.send({.type = Type::kPing, .flags = kAck, .payload = client.last(Type::kPing)->payload});
  client.advance(seconds(59));
  EXPECT_FALSE(client.server.over());
  client.advance(seconds(1));
  client.advance(seconds(20));
  EXPECT_TRUE(client.server.over());
  EXPECT_EQ(client.events.back().status.code, GrpcCode::kUnavailable);
}

// However the bytes are cut.
TEST(Limits, AClientThatLeavesBeginsNoFurtherCalls) {
  const Bytes leave = encode({.type = Type::kGoAway, .payload = Bytes(8, '\0')});
  const Bytes begin = encode({.type = Type::kHeaders,
                              .flags = kEndHeaders,
                              .call = 1,
                              .payload = header_block(request_headers("/Method"))});
  RawClient together;
  together.send(leave + begin);
  RawClient apart;
  apart.send(leave);
  apart.send(begin);
  for (const RawClient* const client : {&together, &apart}) {
    EXPECT_TRUE(client->events.empty());
    ASSERT_NE(client->last(Type::kGoAway), nullptr) << "the client learns that it was not begun";
    EXPECT_EQ(client->last(Type::kGoAway)->number(), 0U);
    EXPECT_TRUE(client->server.over());
  }
}

TEST(Limits, AClientWithoutCallsSendsNoPings) {
  Pair pair;
  pair.run();
  pair.now = pair.now + seconds(100);
  pair.client.session.tick(pair.now);
  EXPECT_FALSE(pair.client.session.has_output());
}

TEST(Refusals, OtherCompressionsThanGzipAreUnimplemented) {
  Pair pair;
  pair.client.session.begin(pair.now, kPut, "n1", {{"grpc-encoding", "snappy"}}, Instant::never());
  pair.run();
  EXPECT_EQ(pair.client.last(Kind::kOver).status.code, GrpcCode::kUnimplemented);
  EXPECT_EQ(pair.client.last(Kind::kOver).metadata,
            (Metadata{{"grpc-accept-encoding", "identity,gzip"}}));
  EXPECT_TRUE(pair.server.events.empty());
}

TEST(Refusals, MalformedRequestsHaveAStatus) {
  EXPECT_EQ(answer_to({{"grpc-timeout", "soon"}}).code, GrpcCode::kInvalidArgument);
  RawClient client;
  client.begin(1);
  client.send({.type = Type::kData, .call = 1, .payload = "\x01" + message_prefix(3).substr(1)});
  EXPECT_EQ(client.events.back().status.code, GrpcCode::kInternal) << "compressed by nothing";
  client.begin(3);
  client.send(
      {.type = Type::kData, .flags = kEndStream, .call = 3, .payload = message_prefix(3) + "ab"});
  EXPECT_EQ(client.events.back().status.code, GrpcCode::kInternal) << "incomplete";
}

// etcdctl sends one when its endpoint is a URL.
TEST(Refusals, AnAuthorityMayBeAUrl) {
  Metadata headers = request_headers("/Method");
  for (auto& [name, value] : headers) {
    if (name == ":authority") value = "http://n1:2379";
  }
  RawClient client;
  client.begin(1, headers);
  ASSERT_EQ(client.events.size(), 1U);
  EXPECT_EQ(client.events.front().method, "/Method");
}

TEST(Refusals, OtherRequestsGetAnHttpStatus) {
  RawClient client;
  Metadata headers = request_headers("/index.html");
  headers[0].second = "GET";
  client.begin(1, headers, kEndHeaders | kEndStream);
  headers = request_headers("/Method");
  headers.back().second = "application/json";
  client.begin(3, headers);
  client.begin(3, request_headers("/Method"));  // too late
  EXPECT_TRUE(client.events.empty());
  ASSERT_NE(client.last(Type::kHeaders, 1), nullptr);
  ASSERT_NE(client.last(Type::kHeaders, 3), nullptr);
  EXPECT_NE(client.last(Type::kHeaders, 3)->flags & kEndStream, 0);
}

}  // namespace
}  // namespace plumbline::http2::test
