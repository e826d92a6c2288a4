// A server on simulated streams, and a client that sends whatever a test says.

#include "network/http1/server.h"

#include <gtest/gtest.h>

#include <array>
#include <functional>
#include <optional>

#include "nodes/world/memory_budget.h"
#include "sim/world.h"

namespace plumbline::http1 {
namespace {

const Address kAddress{"n1", 8080};

class ServerNode : public Node {
 public:
  explicit ServerNode(World& world)
      : server_(world, {{.head_bytes = 1'000, .body_bytes = 100'000}}) {
    // Room for one long request, and one long answer runs alone.
    memory_of(world)->set_limit(1 << 20);
    server_.add("GET", "/key/*", [](Yield&, const Request& request) {
      return Response{.body = "value of " + request.arguments[0]};
    });
    server_.add("DELETE", "/key/*", [](Yield&, const Request&) { return Response{.status = 204}; });
    server_.add("POST", "/echo", [](Yield&, const Request& request) {
      return Response{.content_type = "application/json", .body = request.body};
    });
    server_.add("GET", "/slow", [this, &world](Yield& yield, const Request&) {
      world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
      cancelled_ += yield.cancellation().is_cancelled() ? 1 : 0;
      return Response{.body = std::to_string(cancelled_) + " cancelled"};
    });
    server_.add("GET", "/half", [](Yield&, const Request&) {
      return Response{.chunks = [](Yield&, WriteBody write) {
        write("half");
        return false;
      }};
    });
    server_.add("GET", "/long",
                [](Yield&, const Request&) { return Response{.body = Bytes(3'000'000, 'x')}; });
    const auto clients = std::make_shared<Clients>(Clients::Limits(), TakeNotice());
    world.tasks.spawn("accept", [this, &world, clients](Yield& yield) {
      const std::unique_ptr<Listener> listener = std::move(*world.streams.listen(kAddress));
      while (Result<std::unique_ptr<Stream>> stream = listener->accept(yield)) {
        server_.serve(std::move(*stream), {}, clients->admit());
      }
    });
  }

 private:
  Server server_;
  int cancelled_ = 0;
};

// What one connection has received until its end.
struct Received {
  Bytes bytes;
  bool reset = false;
  Duration time;
};

using ClientTask = std::function<void(Yield&, World&, Stream&)>;

class ClientNode : public Node {
 public:
  ClientNode(World& world, const ClientTask& client, std::optional<Received>& result) {
    world.tasks.spawn("client", [&](Yield& yield) {
      const std::unique_ptr<Stream> stream = std::move(*world.streams.connect(yield, kAddress));
      const Instant begin = world.clock.now();
      client(yield, world, *stream);
      Received received;
      std::array<char, 1'000> chunk;
      for (;;) {
        const Result<std::size_t> size = stream->read(yield, chunk);
        received.reset = !size;
        if (!size || *size == 0) break;
        received.bytes.append(chunk.data(), *size);
      }
      stream->finish_writing();
      received.time = world.clock.now() - begin;
      result = received;
    });
  }
};

Received run(const ClientTask& client) {
  sim::Simulation simulation{sim::Options()};
  simulation.add_node(NodeId(1), "n1",
                      [](World& world) { return std::make_unique<ServerNode>(world); });
  simulation.start(NodeId(1));
  std::optional<Received> result;
  simulation.add_node(NodeId(2), "n2", [&](World& world) {
    return std::make_unique<ClientNode>(world, client, result);
  });
  simulation.start(NodeId(2));
  simulation.run_until([&] { return result.has_value(); }, simulation.now() + seconds(1'000));
  EXPECT_TRUE(result) << "the connection has not ended";
  return result.value_or(Received());
}

Received send(const Bytes& bytes) {
  return run([&](Yield& yield, World&, Stream& stream) { (void)stream.write(yield, bytes); });
}

TEST(Server, CancelsTheRequestOfAClientThatHasLeftButNotOfOneThatHasFinishedWriting) {
  const Bytes request = "GET /slow HTTP/1.1\r\nHost: localhost\r\n\r\n";
  const Received received = run([&](Yield& yield, World& world, Stream& stream) {
    for (const bool finishes_first : {false, true}) {
      const std::unique_ptr<Stream> leaving = std::move(*world.streams.connect(yield, kAddress));
      (void)leaving->write(yield, request);
      if (finishes_first) leaving->finish_writing();
      world.tasks.sleep_until(yield, world.clock.now() + milliseconds(100));
    }
    (void)stream.write(yield, request);
    stream.finish_writing();
  });
  EXPECT_TRUE(received.bytes.starts_with("HTTP/1.1 200 OK\r\n")) << received.bytes;
  EXPECT_TRUE(received.bytes.ends_with("2 cancelled")) << received.bytes;
}

TEST(Server, AnswersRequestsOfAConnectionInTheirOrder) {
  const Received received = send(
      "GET /key/a%2Fb HTTP/1.1\r\nHost: localhost\r\n\r\n"
      "POST /echo HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\n{}"
      "DELETE /key/a HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
  EXPECT_EQ(received.bytes,
            "HTTP/1.1 200 OK\r\nconnection: keep-alive\r\ncontent-type: text/plain\r\n"
            "content-length: 12\r\n\r\nvalue of a/b"
            "HTTP/1.1 200 OK\r\nconnection: keep-alive\r\ncontent-type: application/json\r\n"
            "content-length: 2\r\n\r\n{}"
            "HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n");
  EXPECT_FALSE(received.reset);
}

// Until the answer begins, on a connection of its own.
Duration time_to_answer(Yield& yield, World& world, const Bytes& request) {
  const Instant begin = world.clock.now();
  const std::unique_ptr<Stream> stream = std::move(*world.streams.connect(yield, kAddress));
  std::array<char, 1> first;
  EXPECT_TRUE(stream->write(yield, request) && stream->read(yield, first));
  return world.clock.now() - begin;
}

Bytes echo_request(std::size_t size) {
  return "POST /echo HTTP/1.0\r\ncontent-length: " + std::to_string(size) + "\r\n\r\n" +
         Bytes(size, 'x');
}

TEST(Server, AStalledClientDelaysOnlyLongWorkAndForTenSeconds) {
  for (const Bytes& request : {Bytes("GET /long HTTP/1.0\r\n\r\n"), echo_request(100'000)}) {
    const Received stalled = run([&](Yield& yield, World& world, Stream& stream) {
      EXPECT_TRUE(stream.write(yield, request.substr(0, 90'000)));
      world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
      EXPECT_LT(time_to_answer(yield, world, echo_request(60'000)), seconds(1));
      const Duration time = time_to_answer(yield, world, request);
      EXPECT_GT(time, seconds(8));
      EXPECT_LT(time, seconds(11));
    });
    EXPECT_TRUE(stalled.reset);
  }
}

TEST(Server, AnAnnouncedBodyTakesNoRoom) {
  run([](Yield& yield, World& world, Stream& stream) {
    EXPECT_TRUE(stream.write(yield, echo_request(100'000).substr(0, 1'000)));
    EXPECT_LT(time_to_answer(yield, world, echo_request(100'000)), seconds(1));
  });
}

TEST(Server, ASlowReaderStaysConnectedWhileMemoryIsShort) {
  const Received rest = run([](Yield& yield, World& world, Stream& stream) {
    EXPECT_TRUE(stream.write(yield, "GET /long HTTP/1.0\r\n\r\n"));
    std::array<char, 1'000> chunk;
    for (std::size_t bytes = 0; bytes < 2'000'000;) {
      const Result<std::size_t> size = stream.read(yield, chunk);
      ASSERT_TRUE(size);
      bytes += *size;
      world.tasks.sleep_until(yield, world.clock.now() + milliseconds(50));
    }
  });
  EXPECT_FALSE(rest.reset);
  EXPECT_GT(rest.time, seconds(90));
}

TEST(Server, KnowsItsRoutes) {
  const auto answer = [](const Bytes& line) {
    const Bytes all = send(line + " HTTP/1.0\r\n\r\n").bytes;
    return all.substr(0, all.find("\r\n"));
  };
  EXPECT_EQ(answer("GET /key/a"), "HTTP/1.1 200 OK");
  EXPECT_EQ(answer("HEAD /key/a"), "HTTP/1.1 200 OK");
  EXPECT_EQ(answer("GET /key/"), "HTTP/1.1 404 Not Found");
  EXPECT_EQ(answer("GET /key/a/b"), "HTTP/1.1 404 Not Found");
  EXPECT_EQ(answer("GET /key/%2"), "HTTP/1.1 400 Bad Request");
  EXPECT_EQ(answer("PUT /echo"), "HTTP/1.1 405 Method Not Allowed");
  EXPECT_NE(send("PUT /key/a HTTP/1.0\r\n\r\n").bytes.find("\r\nallow: GET, DELETE\r\n"),
            Bytes::npos);
}

TEST(Server, LeavesOutTheBodyForHead) {
  const Bytes answer = send("HEAD /key/a HTTP/1.0\r\n\r\n").bytes;
  EXPECT_NE(answer.find("content-length: 10\r\n"), Bytes::npos);
  EXPECT_EQ(answer.find("value"), Bytes::npos);
}

// RFC 9112 asks for 400, but the server needs no name of a host.
TEST(Server, ServesARequestWithoutHost) {
  EXPECT_TRUE(send("GET /key/a HTTP/1.1\r\n\r\n").bytes.ends_with("value of a"));
}

TEST(Server, AnIncompleteBodyNeverLooksComplete) {
  EXPECT_TRUE(send("GET /half HTTP/1.1\r\nHost: n1\r\n\r\n").bytes.ends_with("4\r\nhalf\r\n"));
  EXPECT_TRUE(send("GET /half HTTP/1.0\r\n\r\n").reset);
}

// Bytes that nobody reads would break the connection, and the answer would be lost.
TEST(Server, AnswersATooLongBodyBeforeItCloses) {
  const Received received =
      send("POST /echo HTTP/1.1\r\nHost: localhost\r\nContent-Length: 300000\r\n\r\n" +
           Bytes(300'000, 'x'));
  EXPECT_EQ(received.bytes.substr(0, 30), "HTTP/1.1 413 Content Too Large");
  EXPECT_FALSE(received.reset);
}

TEST(Server, PermitsABodyThatWaits) {
  const Received received = run([](Yield& yield, World&, Stream& stream) {
    (void)stream.write(yield,
                       "POST /echo HTTP/1.1\r\nHost: n1\r\nConnection: close\r\n"
                       "Expect: 100-continue\r\nContent-Length: 2\r\n\r\n");
    std::array<char, 25> go_on;
    EXPECT_EQ(*stream.read(yield, go_on), go_on.size());
    EXPECT_EQ(BytesView(go_on.data(), go_on.size()), "HTTP/1.1 100 Continue\r\n\r\n");
    (void)stream.write(yield, "ab");
  });
  EXPECT_EQ(received.bytes.substr(received.bytes.size() - 6), "\r\n\r\nab");
}

TEST(Server, ClosesConnectionsThatDoNothing) {
  const auto seconds_of = [](const Received& received) {
    return (received.time + milliseconds(500)).ns / seconds(1).ns;
  };
  EXPECT_EQ(seconds_of(send("")), 60);
  EXPECT_EQ(seconds_of(send("GET /")), 10);
  // Neither does a client gain time by sending its headers slowly.
  const Received slow = run([](Yield& yield, World& world, Stream& stream) {
    while (stream.write(yield, "x")) world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
  });
  EXPECT_LE(slow.time, seconds(12));
}

TEST(Server, ClosesConnectionsWhoseAnswersAreNotRead) {
  const Received received = run([](Yield& yield, World& world, Stream& stream) {
    const Bytes body(100'000, 'x');
    const Bytes request =
        "POST /echo HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100000\r\n\r\n" + body;
    world.tasks.spawn("writer", [&stream, request](Yield& own) {
      while (stream.write(own, request)) continue;
    });
    world.tasks.sleep_until(yield, world.clock.now() + seconds(100));
  });
  EXPECT_TRUE(received.reset);
}

}  // namespace
}  // namespace plumbline::http1
