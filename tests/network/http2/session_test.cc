// Calls between two sessions, without streams, fibers or a clock.

#include "network/http2/session.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "tests/network/http2/pair.h"

namespace plumbline::http2::test {
namespace {

TEST(Session, CarriesACallWithOneRequestAndOneResponse) {
  Pair pair;
  const CallId call = pair.ask(kPut, "request");
  EXPECT_EQ(pair.server.text(), "1 begun /etcdserverpb.KV/Put\n1 message 7 request\n1 finished\n");
  pair.server.session.send(call, "response");
  pair.server.session.finish(call, {});
  pair.run();
  EXPECT_EQ(pair.client.text(), "1 metadata\n1 message 8 response\n1 over 0 \n");
}

TEST(Session, CarriesAStatusWithoutAResponse) {
  Pair pair;
  const CallId call = pair.ask(kPut, "");
  const GrpcStatus status{GrpcCode::kInvalidArgument, "etcdserver: 100 % \xc3\xa4"};
  pair.server.session.finish(call, status);
  pair.run();
  EXPECT_EQ(pair.client.events.size(), 1U);
  EXPECT_EQ(pair.client.last(Kind::kOver).status, status);
  EXPECT_FALSE(pair.client.last(Kind::kOver).unprocessed);
}

TEST(Session, CarriesTheMetadataOfARequest) {
  Pair pair;
  const CallId call = pair.client.session.begin(
      pair.now, kPut, "n1:2379", {{"token", "abc"}, {"hasleader", "true"}}, Instant::never());
  pair.run();
  EXPECT_EQ(pair.server.last(Kind::kBegun).metadata,
            (Metadata{{"token", "abc"}, {"hasleader", "true"}}));
  pair.server.session.send(call, "");
  pair.run();
  EXPECT_EQ(pair.client.last(Kind::kMetadata).call, call);
}

TEST(Session, CarriesMessagesInBothDirectionsUntilBothEndsHaveFinished) {
  Pair pair;
  const CallId call =
      pair.client.session.begin(pair.now, "/Watch", "n1:2379", {}, Instant::never());
  for (int i = 0; i < 3; ++i) {
    pair.client.session.send(call, "ask " + std::to_string(i));
    pair.run();
    pair.server.session.send(call, "answer " + std::to_string(i));
    pair.run();
  }
  pair.client.session.finish(call);
  pair.run();
  EXPECT_EQ(pair.server.last(Kind::kFinished).call, call);
  pair.server.session.send(call, "last");
  pair.server.session.finish(call, {});
  pair.run();
  EXPECT_EQ(pair.client.all(Kind::kMessage).size(), 4U);
  EXPECT_EQ(pair.client.last(Kind::kMessage).message, "last");
  EXPECT_TRUE(pair.client.last(Kind::kOver).status.ok());
}

TEST(Session, CarriesMessagesOfManyFrames) {
  Pair pair;
  for (const std::size_t size : {0U, 1U, 16'384U, 65'530U, 65'531U, 100'000U, 2'000'000U}) {
    const Bytes message(size, 'x');
    const CallId call = pair.ask(kPut, message);
    EXPECT_TRUE(pair.server.last(Kind::kMessage).message == message) << size;
    pair.server.session.send(call, message);
    pair.server.session.finish(call, {});
    pair.run();
    EXPECT_TRUE(pair.client.last(Kind::kMessage).message == message) << size;
    EXPECT_TRUE(pair.client.last(Kind::kOver).status.ok());
  }
}

TEST(Session, ServerEndsACallAtItsDeadline) {
  Pair pair;
  pair.client.session.begin(pair.now, kPut, "n1:2379", {}, pair.now + seconds(5));
  pair.run();
  EXPECT_EQ(pair.server.last(Kind::kBegun).deadline, pair.now + seconds(5));
  EXPECT_EQ(pair.server.session.wake_at(), pair.now + seconds(5));
  pair.now = pair.now + seconds(5);
  pair.server.session.tick(pair.now);
  pair.run();
  EXPECT_EQ(pair.server.last(Kind::kOver).status.code, GrpcCode::kDeadlineExceeded);
  EXPECT_EQ(pair.client.last(Kind::kOver).status.code, GrpcCode::kDeadlineExceeded);
}

TEST(Session, ClientEndsACallAtItsDeadline) {
  Pair pair;
  pair.client.session.begin(pair.now, kPut, "n1:2379", {}, pair.now + seconds(5));
  pair.run();
  pair.now = pair.now + seconds(5);
  pair.client.session.tick(pair.now);
  pair.run();
  EXPECT_EQ(pair.client.last(Kind::kOver).status.code, GrpcCode::kDeadlineExceeded);
  EXPECT_EQ(pair.server.last(Kind::kOver).status.code, GrpcCode::kCancelled);
}

TEST(Session, CancellingACallEndsItAtBothEnds) {
  Pair pair;
  const CallId call =
      pair.client.session.begin(pair.now, "/Watch", "n1:2379", {}, Instant::never());
  pair.run();
  pair.server.session.send(call, Bytes(1'000'000, 'x'));
  pair.run(false);
  pair.client.session.abort(call, {GrpcCode::kCancelled, "enough"});
  pair.run();
  EXPECT_EQ(pair.server.last(Kind::kOver).status.code, GrpcCode::kCancelled);
  EXPECT_EQ(pair.server.session.unread(), 0U);
  pair.server.session.send(call, "too late");
  pair.server.session.finish(call, {});
  EXPECT_FALSE(pair.server.session.has_output());
}

TEST(Session, TheLateAnswerOfACancelledCallEndsNoOtherCall) {
  Pair pair;
  pair.ask("/Watch", "request");
  const CallId call = pair.ask(kPut, "request");
  pair.run();
  pair.server.session.finish(call, {});
  Bytes answer;
  pair.server.session.take_output(answer, SIZE_MAX);
  pair.client.session.abort(call, {GrpcCode::kCancelled, ""});
  pair.run();
  pair.client.session.receive(pair.now, answer);
  pair.advance(Limits().header_wait);
  pair.run();
  EXPECT_EQ(pair.client.all(Kind::kOver).size(), 1U) << pair.client.text();
}

TEST(Session, ACallThatIsCancelledBeforeItLeavesIsForgotten) {
  Pair pair({.calls = 1});
  pair.run();
  const CallId first = pair.ask(kPut, "request");
  const CallId second = pair.ask(kPut, "request");
  pair.client.session.abort(second, {GrpcCode::kCancelled, ""});
  pair.run();
  EXPECT_TRUE(pair.client.last(Kind::kOver).unprocessed);
  pair.server.session.finish(first, {});
  pair.client.session.shut_down();
  pair.run();
  EXPECT_EQ(pair.server.all(Kind::kBegun).size(), 1U);
  EXPECT_TRUE(pair.client.session.over());
  EXPECT_EQ(pair.client.session.unread(), 0U);
}

TEST(Session, AnswersBeforeTheRequestIsComplete) {
  Pair pair;
  const CallId call = pair.client.session.begin(pair.now, kPut, "n1:2379", {}, Instant::never());
  pair.client.session.send(call, "the first of many");
  pair.run();
  pair.server.session.finish(call, {GrpcCode::kPermissionDenied, "no"});
  pair.run();
  EXPECT_EQ(pair.client.last(Kind::kOver).status.code, GrpcCode::kPermissionDenied);
  pair.client.session.shut_down();
  pair.run();
  EXPECT_TRUE(pair.client.session.over()) << "the call must not stay half open";
  EXPECT_TRUE(pair.server.session.over());
}

TEST(Session, AClientMayCancelBeforeTheServerSeesTheRequest) {
  Pair pair;
  Session& client = pair.client.session;
  const CallId call = client.begin(pair.now, kPut, "n1:2379", {}, Instant::never());
  client.finish(call);
  Bytes bytes;
  client.take_output(bytes, SIZE_MAX);
  client.abort(call, {GrpcCode::kCancelled, ""});
  client.take_output(bytes, SIZE_MAX);
  pair.server.session.receive(pair.now, bytes);
  pair.server.session.finish(call, {});
  pair.run();
  EXPECT_EQ(
      pair.server.text(),
      "1 begun /etcdserverpb.KV/Put\n1 finished\n1 over 1 the client has cancelled the call\n");
}

TEST(Session, PresentCallsGoOnWhenTheServerShutsDown) {
  Pair pair;
  const CallId call = pair.ask(kPut, "request");
  pair.server.session.shut_down();
  pair.run();
  EXPECT_FALSE(pair.client.session.accepts_calls());
  EXPECT_FALSE(pair.server.session.over());
  pair.server.session.send(call, "response");
  pair.server.session.finish(call, {});
  pair.run();
  EXPECT_EQ(pair.client.last(Kind::kMessage).message, "response");
  EXPECT_TRUE(pair.client.last(Kind::kOver).status.ok());
  EXPECT_TRUE(pair.server.session.over());
  EXPECT_TRUE(pair.client.session.over());
}

TEST(Session, CompleteRequestsAreAnsweredWhenTheClientHasFinishedWriting) {
  Pair pair;
  const CallId complete = pair.ask(kPut, "request");
  const CallId open =
      pair.client.session.begin(pair.now, "/Watch", "n1:2379", {}, Instant::never());
  pair.run();
  pair.server.session.receive_end();
  pair.run();
  EXPECT_EQ(pair.server.all(Kind::kOver).size(), 1U);
  EXPECT_EQ(pair.server.last(Kind::kOver).call, open);
  EXPECT_FALSE(pair.server.session.over());
  pair.server.session.send(complete, "response");
  pair.server.session.finish(complete, {});
  pair.run();
  EXPECT_EQ(pair.client.last(Kind::kMessage).message, "response");
  EXPECT_TRUE(pair.server.session.over());
}

// The client may repeat such a call elsewhere without risk.
TEST(Session, ACallThatCrossesTheShutdownIsUnprocessed) {
  Pair pair;
  pair.run();
  pair.server.session.shut_down();
  pair.ask(kPut, "request");
  EXPECT_TRUE(pair.server.events.empty());
  EXPECT_EQ(pair.client.last(Kind::kOver).status.code, GrpcCode::kUnavailable);
  EXPECT_TRUE(pair.client.last(Kind::kOver).unprocessed);
}

TEST(Session, OnlyACallThatHasNotLeftIsUnprocessedWhenTheConnectionBreaks) {
  Pair pair;
  pair.ask(kPut, "sent");
  const CallId unsent = pair.client.session.begin(pair.now, kPut, "n1", {}, Instant::never());
  pair.client.session.lose({GrpcCode::kUnavailable, "broken"});
  pair.run();
  ASSERT_EQ(pair.client.all(Kind::kOver).size(), 2U);
  for (const Event& event : pair.client.all(Kind::kOver)) {
    EXPECT_EQ(event.unprocessed, event.call == unsent);
  }
}

// What a server receives in the next property: calls of several kinds at the same time.
Bytes recorded_input(Instant now) {
  Session client(Session::Side::kClient, {}, now);
  Bytes bytes;
  for (int i = 0; i < 4; ++i) {
    const CallId call = client.begin(now, "/Method" + std::to_string(i), "n1:2379",
                                     {{"number", std::to_string(i)}}, now + seconds(i + 1));
    client.send(call, Bytes(static_cast<std::size_t>(i * 7'000), 'a'));
    client.send(call, "second");
    if (i == 1) client.take_output(bytes, SIZE_MAX);
    if (i == 2) client.abort(call, {GrpcCode::kCancelled, ""});
    if (i != 3) client.finish(call);
  }
  client.take_output(bytes, SIZE_MAX);
  return bytes;
}

std::string events_of(const std::vector<BytesView>& pieces, Instant now) {
  End server{.session{Session::Side::kServer, {}, now}};
  for (const BytesView piece : pieces) {
    server.session.receive(now, piece);
    while (std::optional<Event> event = server.session.next_event()) {
      server.events.push_back(std::move(*event));
    }
  }
  return server.text();
}

RC_GTEST_PROP(Session, HasTheSameEventsHoweverTheBytesAreCut, ()) {
  const Instant now{5};
  const Bytes input = recorded_input(now);
  std::vector<BytesView> pieces;
  const auto longest = *rc::gen::element<std::size_t>(1, 10, 1'000, 100'000);
  for (std::size_t at = 0; at < input.size();) {
    const auto size = *rc::gen::inRange<std::size_t>(1, longest + 1);
    pieces.push_back(BytesView(input).substr(at, size));
    at += size;
  }
  const std::string whole = events_of({input}, now);
  RC_ASSERT(whole.find("3 message 7000 aaaa") != std::string::npos);
  RC_ASSERT(events_of(pieces, now) == whole);
}

}  // namespace
}  // namespace plumbline::http2::test
