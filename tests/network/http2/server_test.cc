// A server and its clients on simulated streams, with faults.

#include "network/http2/server.h"

#include <gtest/gtest.h>

#include <deque>
#include <set>

#include "tests/network/http2/network.h"

namespace plumbline::http2::test {
namespace {

void add_shout(World&, Server& server) { server.add("/Shout", shout); }

TEST(Server, AnswersOneRequest) {
  Network network(add_shout);
  EXPECT_TRUE(network.run([](Yield& yield, World&, Client& client) {
    const Reply reply = client.call(yield, "/Shout", "hello");
    EXPECT_TRUE(reply.status.ok()) << reply.status.message;
    EXPECT_EQ(reply.message, "HELLO");
  }));
}

TEST(Server, DoesNotKnowOtherMethods) {
  Network network(add_shout);
  EXPECT_TRUE(network.run([](Yield& yield, World&, Client& client) {
    const Reply reply = client.call(yield, "/etcdserverpb.KV/RangeStream", "hello");
    EXPECT_EQ(reply.status.code, GrpcCode::kUnimplemented);
    EXPECT_EQ(reply.status.message, "unknown method /etcdserverpb.KV/RangeStream");
  }));
}

TEST(Server, AnswersWhileTheClientGoesOnAsking) {
  Network network(add_shout);
  EXPECT_TRUE(network.run([](Yield& yield, World&, Client& client) {
    ClientCall call = client.begin(yield, "/Shout");
    for (const char* const word : {"a", "b", "c"}) {
      EXPECT_TRUE(call.write(yield, word));
      EXPECT_EQ(call.read(yield), Bytes(1, static_cast<char>(word[0] - 'a' + 'A')));
    }
    call.finish_writing();
    EXPECT_EQ(call.read(yield), std::nullopt);
    EXPECT_TRUE(call.wait_for_status(yield).ok());
  }));
}

TEST(Server, AnswersManyCallsOnOneConnection) {
  Network network(add_shout);
  std::size_t answered = 0;
  EXPECT_TRUE(network.run([&](Yield& yield, World& world, Client& client) {
    fiber::Event done;
    for (int i = 0; i < 2'000; ++i) {
      world.tasks.spawn("caller", [&](Yield& own) {
        if (client.call(own, "/Shout", Bytes(1'000, 'x')).message == Bytes(1'000, 'X')) ++answered;
        if (answered == 2'000) done.set();
      });
    }
    done.wait(yield);
    EXPECT_EQ(network.server().connections(), 1U);
  }));
  EXPECT_EQ(answered, 2'000U);
}

TEST(Server, PausedCallsHaveNoTasksAndShareOneWhenResumed) {
  constexpr std::size_t kCalls = 2'000;  // after so many, the server keeps only one spare task
  std::vector<ServerCall> paused;
  std::set<std::uint64_t> fibers;
  std::size_t ended = 0;
  Network network([&](World&, Server& server) {
    server.wrap([&](Yield&, ServerCall& call, const std::function<GrpcStatus()>& next) {
      return call.when_ended(next(), [&](ServerCall&, GrpcStatus&) { ++ended; });
    });
    server.add("/Pause", [&](Yield&, ServerCall call) {
      const bool is_first = paused.empty();
      paused.push_back(call);
      return call.pause_before([&, is_first](Yield& yield, ServerCall& resumed) -> GrpcStatus {
        fibers.insert(yield.waker().fiber);
        if (is_first) resumed.wait_until_over(yield);
        return {};
      });
    });
    server.add("/Resume", [&](Yield& yield, const ServerCall&) -> GrpcStatus {
      EXPECT_LT(yield.scheduler().fiber_count(), 10U);
      EXPECT_EQ(ended, 0U);
      for (ServerCall& call : std::exchange(paused, {})) call.resume();
      return {};
    });
  });
  EXPECT_TRUE(network.run([&](Yield& yield, World& world, Client& client) {
    std::deque<ClientCall> calls;
    while (calls.size() < kCalls) calls.push_back(client.begin(yield, "/Pause"));
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    calls[1].cancel();
    client.call(yield, "/Resume", "");
    EXPECT_TRUE(calls.back().wait_for_status(yield).ok());
    EXPECT_EQ(ended, kCalls) << "all but the first, which still waits, and /Resume";
  }));
  EXPECT_EQ(fibers.size(), 2U);
}

TEST(Server, CallsThatArriveTogetherBeginBeforeTheTaskOfTheirBatch) {
  std::size_t open = 0;
  std::size_t largest = 0;
  Network network([&](World& world, Server& server) {
    server.add("/Join", [&](Yield& yield, ServerCall call) -> GrpcStatus {
      const auto close = [&](Yield&) { largest = std::max(largest, std::exchange(open, 0)); };
      if (++open == 1) world.tasks.spawn("batch", close);
      call.wait_until_over(yield);
      return {};
    });
  });
  EXPECT_TRUE(network.run([&](Yield& yield, World& world, Client& client) {
    std::deque<ClientCall> calls;
    while (calls.size() < 100) calls.push_back(client.begin(yield, "/Join"));
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
  }));
  EXPECT_GE(largest, 20U) << "the network may cut them into a few pieces";
}

// Writes until the client leaves, and counts.
Server::Method pour(std::size_t& written) {
  return [&written](Yield& yield, ServerCall call) -> GrpcStatus {
    while (call.write(yield, Bytes(10'000, 'x'))) ++written;
    return {};
  };
}

TEST(Server, ASlowReaderDelaysOnlyItself) {
  std::size_t written = 0;
  Network network([&](World& world, Server& server) {
    add_shout(world, server);
    server.add("/Pour", pour(written));
  });
  EXPECT_TRUE(network.run([&](Yield& yield, World& world, Client& client) {
    const ClientCall slow = client.begin(yield, "/Pour");
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    EXPECT_LE(written, 20U) << "64 KiB here, 64 KiB there, and the message that is too much";
    for (int i = 0; i < 100; ++i) {
      const Instant begin = world.clock.now();
      EXPECT_TRUE(client.call(yield, "/Shout", Bytes(100'000, 'x')).status.ok());
      EXPECT_LT(world.clock.now() - begin, milliseconds(100));
    }
    EXPECT_LE(written, 20U);
  }));
}

TEST(Server, ACallEndsWhenItsClientCancelsOrLeaves) {
  std::size_t waiting = 0;
  Network network([&](World&, Server& server) {
    server.add("/Wait", [&](Yield& yield, ServerCall call) -> GrpcStatus {
      ++waiting;
      call.wait_until_over(yield);
      --waiting;
      return {};
    });
  });
  EXPECT_TRUE(network.run([&](Yield& yield, World& world, Client& client) {
    ClientCall first = client.begin(yield, "/Wait");
    const ClientCall second = client.begin(yield, "/Wait");
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    EXPECT_EQ(waiting, 2U);
    first.cancel();
    EXPECT_EQ(first.wait_for_status(yield).code, GrpcCode::kCancelled);
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    EXPECT_EQ(waiting, 1U);
  }));
  network.simulation.run_for(seconds(10));
  EXPECT_EQ(waiting, 0U);
  EXPECT_EQ(network.server().connections(), 0U);
}

TEST(Server, ADeadlineHoldsWhateverTheServerDoes) {
  Network network(add_shout);
  EXPECT_TRUE(network.run([&](Yield& yield, World& world, Client& client) {
    const auto expire = [&] {
      const Instant deadline = world.clock.now() + seconds(5);
      const Reply reply = client.call(yield, "/Shout", "hello", {.deadline = deadline});
      EXPECT_EQ(world.clock.now(), deadline);
      return reply;
    };
    network.simulation.set_link(kServer, kClient, {.blocked = true});
    EXPECT_EQ(expire().status.code, GrpcCode::kUnavailable);
    EXPECT_TRUE(expire().unprocessed) << "there is no connection yet";
    network.simulation.set_link(kServer, kClient, {});
    EXPECT_TRUE(client.call(yield, "/Shout", "hello").status.ok());
    network.simulation.pause(kServer);
    const Reply reply = expire();
    EXPECT_EQ(reply.status.code, GrpcCode::kDeadlineExceeded);
    EXPECT_FALSE(reply.unprocessed);
    network.simulation.resume(kServer);
  }));
}

TEST(Server, AClosedConnectionKeepsNoTimer) {
  Network network(add_shout);
  EXPECT_TRUE(network.run([&](Yield& yield, World& world, Client& client) {
    const Instant deadline = world.clock.now() + seconds(3000);
    EXPECT_TRUE(client.call(yield, "/Shout", "hello", {.deadline = deadline}).status.ok());
  }));
  network.simulation.kill(kClient);
  network.simulation.run_for(seconds(8));
  EXPECT_EQ(network.simulation.holdings(kServer)["timers"], 0U);
}

TEST(Server, AClientThatLeavesItsAnswersUnreadIsRefused) {
  Network network(
      [](World&, Server& server) {
        server.add("/Long", [](Yield& yield, ServerCall call) -> GrpcStatus {
          call.write(yield, Bytes(1'000'000, 'x'));
          call.wait_until_over(yield);
          return {};
        });
        server.add("/Shout", shout);
      },
      {}, {.unread_bytes = 1'500'000});
  EXPECT_TRUE(network.run([&](Yield& yield, World& world, Client& other) {
    Client client(world, {"n1", 2379}, {.limits = {.long_message_bytes = 1}});
    std::vector<ClientCall> unread;
    for (int i = 0; i < 3; ++i) unread.push_back(client.begin(yield, "/Long"));
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    const Instant begin = world.clock.now();
    const Reply refused = client.call(yield, "/Shout", "hello");
    EXPECT_EQ(refused.status.code, GrpcCode::kResourceExhausted);
    EXPECT_GE(world.clock.now(), begin + seconds(10));
    EXPECT_TRUE(other.call(yield, "/Shout", "hello").status.ok()) << "another client is served";
    for (ClientCall& call : unread) EXPECT_EQ(call.read(yield)->size(), 1'000'000U);
    EXPECT_TRUE(client.call(yield, "/Shout", "hello").status.ok());
  }));
}

TEST(Server, ShutsDownWhenItsCallsHaveEnded) {
  Network network([](World& world, Server& server) {
    server.add("/Shout", shout);
    server.add("/Slow", [&world](Yield& yield, ServerCall call) -> GrpcStatus {
      world.tasks.sleep_until(yield, world.clock.now() + seconds(3));
      call.write(yield, "done");
      return {};
    });
  });
  EXPECT_TRUE(network.run([&](Yield& yield, World& world, Client& client) {
    ClientCall watch = client.begin(yield, "/Shout");
    ClientCall slow = client.begin(yield, "/Slow");
    EXPECT_TRUE(watch.write(yield, "a"));
    EXPECT_EQ(watch.read(yield), "A");
    const Instant begin = world.clock.now();
    network.server().shut_down();
    EXPECT_EQ(watch.wait_for_status(yield).code, GrpcCode::kUnavailable);
    EXPECT_LT(world.clock.now(), begin + seconds(1));
    EXPECT_EQ(slow.read(yield), "done");
    EXPECT_TRUE(slow.wait_for_status(yield).ok());
  }));
  network.simulation.run_for(seconds(1));
  EXPECT_EQ(network.server().connections(), 0U);
}

// What the client may repeat without risk, and what it may not.
TEST(Server, AnUnprocessedCallHasNoEffectUnderFaults) {
  std::size_t unprocessed = 0;
  std::size_t lost = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    std::set<Bytes> processed;
    Network network(
        [&](World&, Server& server) {
          server.add("/Put", [&](Yield& yield, ServerCall call) -> GrpcStatus {
            std::optional<Bytes> request = call.read(yield);
            if (!request) return {GrpcCode::kInternal, "no request"};
            processed.insert(*request);
            call.write(yield, std::move(*request));
            return {};
          });
        },
        {.seed = seed});
    network.simulation.set_link(kClient, kServer, {.reset_ppm = 50'000});
    network.simulation.set_link(kServer, kClient, {.reset_ppm = 50'000});
    EXPECT_TRUE(network.run([&](Yield& yield, World& world, Client& client) {
      for (int i = 0; i < 50; ++i) {
        const Bytes request = std::to_string(i);
        const Reply reply =
            client.call(yield, "/Put", request, {.deadline = world.clock.now() + seconds(5)});
        if (i == 25) network.server().shut_down();
        EXPECT_TRUE(reply.message == (reply.status.ok() ? request : ""));
        EXPECT_TRUE(!reply.status.ok() || processed.count(request) == 1);
        EXPECT_FALSE(reply.unprocessed && processed.count(request) == 1);
        if (reply.unprocessed) ++unprocessed;
        if (!reply.status.ok() && !reply.unprocessed) ++lost;
      }
    }));
  }
  EXPECT_GT(unprocessed, 10U);
  EXPECT_GT(lost, 10U);
}

TEST(Server, TheSameSeedGivesTheSameBytes) {
  const auto hash = [](std::uint64_t seed) {
    Network network(add_shout, {.seed = seed});
    network.simulation.set_link(kClient, kServer, {.reset_ppm = 10'000});
    EXPECT_TRUE(network.run(std::vector<Network::Task>(5, [](Yield& yield, World&, Client& client) {
      for (std::size_t i = 0; i < 50; ++i) client.call(yield, "/Shout", Bytes(i * 1'000, 'x'));
    })));
    return network.simulation.trace().hash();
  };
  EXPECT_EQ(hash(1), hash(1));
  EXPECT_NE(hash(1), hash(2));
}

}  // namespace
}  // namespace plumbline::http2::test
