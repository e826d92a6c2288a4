// A server whose connections keep moving between its loop and its connection threads.

#include <gtest/gtest.h>

#include <array>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "nodes/base/hash.h"
#include "tests/network/http2/network.h"
#include "tests/network/http2/raw_client.h"

namespace plumbline::http2::test {
namespace {

class ServerOnThreads : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  void add_methods(World& world, Server& server) {
    world.memory = memory_;
    server.add("/Shout", shout);
    server.add("/Store", [this, &world](Yield& yield, ServerCall call) -> GrpcStatus {
      const std::optional<Bytes> request = call.read(yield);
      if (!request) return {};
      EXPECT_TRUE(stored_.insert(request->substr(0, request->find(' '))).second);
      pause(yield, world, microseconds(draw(3'000)));
      call.write(yield, *request);
      return {};
    });
  }

  void TearDown() override {
    network_.simulation.run_for(seconds(20));
    EXPECT_EQ(network_.connections_on_threads(), 0U);
    EXPECT_EQ(network_.server().connections(), 0U);
    EXPECT_EQ(memory_->held(), 0U);
  }

  static void pause(Yield& yield, World& world, Duration time) {
    world.tasks.sleep_until(yield, world.clock.now() + time);
  }
  std::int64_t draw(std::int64_t bound) {
    return static_cast<std::int64_t>(combine(GetParam(), ++draws_) % bound);
  }
  // Short, beyond the buffer of a call, or beyond its window.
  Bytes padding() { return Bytes(draw(std::array{100, 20'000, 150'000}[draw(3)]), '.'); }

  // Several callers share each connection.
  void run_callers(int clients, int callers, const Network::Task& caller) {
    const auto task = [&](Yield& yield, World& world, Client& client) {
      int running = callers;
      for (int i = 0; i < callers; ++i) {
        world.tasks.spawn("caller", [&](Yield& own) {
          caller(own, world, client);
          --running;
        });
      }
      while (running != 0) {
        most_on_threads_ = std::max(most_on_threads_, network_.connections_on_threads());
        pause(yield, world, milliseconds(1));
      }
    };
    EXPECT_TRUE(network_.run(std::vector<Network::Task>(clients, task)));
    EXPECT_GT(most_on_threads_, 0U);
  }

  // Notes how the call has ended.
  void store(Yield& yield, Client& client, const CallOptions& options = {}) {
    const std::string name = std::to_string(++draws_);
    const Bytes request = name + " " + padding();
    Reply reply = client.call(yield, "/Store", request, options);
    if (reply.status.ok()) {
      EXPECT_EQ(reply.message, request);
    }
    ++ends_[reply.status.code];
    const bool is_refused = reply.status.code == GrpcCode::kResourceExhausted ||
                            reply.status.message == "the server is stopping";
    if (reply.unprocessed || is_refused) refused_.insert(name);
  }

  void expect_no_effect_of_refused_calls() {
    network_.simulation.run_for(seconds(1));
    for (const std::string& name : refused_) EXPECT_FALSE(stored_.contains(name)) << name;
  }

  const std::shared_ptr<MemoryBudget> memory_ = std::make_shared<MemoryBudget>(1 << 20);
  std::uint64_t draws_ = 0;
  std::size_t most_on_threads_ = 0;
  std::set<std::string> stored_;
  std::set<std::string> refused_;
  std::map<GrpcCode, int> ends_;
  Network network_{[this](World& world, Server& server) { add_methods(world, server); },
                   {.seed = GetParam(), .connection_threads = 1 + GetParam() % 3}};
};

INSTANTIATE_TEST_SUITE_P(Seeds, ServerOnThreads, ::testing::Range<std::uint64_t>(0, 20));

TEST_P(ServerOnThreads, TheAnswersOfAStreamKeepTheirOrder) {
  memory_->set_limit(0);
  run_callers(3, 3, [&](Yield& yield, World&, Client& client) {
    ClientCall call = client.begin(yield, "/Shout");
    for (int round = 0; round < 6; ++round) {
      std::vector<Bytes> sent;
      for (int i = 0; i < 4; ++i) {
        sent.push_back(std::to_string(++draws_) + (i == 3 ? padding() : ""));
        call.write(yield, sent.back());
      }
      for (const Bytes& message : sent) ASSERT_EQ(call.read(yield), message);
    }
    call.finish_writing();
    EXPECT_TRUE(call.wait_for_status(yield).ok());
  });
}

TEST_P(ServerOnThreads, ARequestThatFindsNoMemoryHasNoEffect) {
  run_callers(2, 30, [&](Yield& yield, World&, Client& client) {
    for (int i = 0; i < 3; ++i) store(yield, client);
  });
  EXPECT_GT(ends_[GrpcCode::kOk], 0);
  EXPECT_GT(ends_[GrpcCode::kResourceExhausted], 0);
  EXPECT_EQ(ends_.size(), 2U);
  expect_no_effect_of_refused_calls();
}

TEST_P(ServerOnThreads, DeadlinesAndResetsCrossAnswersAndLeaveNothingBehind) {
  run_callers(4, 3, [&](Yield& yield, World& world, Client& client) {
    for (int i = 0; i < 15; ++i) {
      if (draw(60) == 0)
        network_.simulation.schedule({},
                                     [this] { network_.simulation.reset_connections(kClient); });
      store(yield, client, {.deadline = world.clock.now() + microseconds(draw(20'000))});
    }
  });
  EXPECT_GT(ends_[GrpcCode::kDeadlineExceeded], 0);
  expect_no_effect_of_refused_calls();
}

TEST_P(ServerOnThreads, AShutdownReachesEachThreadAndRefusesOnlyCallsWithoutEffect) {
  memory_->set_limit(0);
  network_.server().add("/Stop", [this](Yield&, const ServerCall&) {
    network_.server().shut_down();
    return GrpcStatus();
  });
  int calls = 0;
  run_callers(4, 4, [&](Yield& yield, World&, Client& client) {
    for (int i = 0; i < 8; ++i) {
      if (++calls == 60) client.call(yield, "/Stop", "");
      store(yield, client);
    }
  });
  EXPECT_EQ(stored_.size(), ends_[GrpcCode::kOk]) << "an executed call has lost its answer";
  EXPECT_GT(ends_[GrpcCode::kUnavailable], 0);
  expect_no_effect_of_refused_calls();
}

// The answer cannot leave, so the connection cannot return to the loop by itself.
TEST_P(ServerOnThreads, AClientThatClosesItsSocketWithAClosedWindowIsNoticed) {
  network_.server().add("/Flood", [](Yield& yield, ServerCall call) {
    while (call.write(yield, Bytes(100'000, 'x'))) continue;
    return GrpcStatus();
  });
  EXPECT_TRUE(network_.run([&](Yield& yield, World& world, Client&) {
    std::unique_ptr<Stream> stream = std::move(*world.streams.connect(yield, {"n1", 2379}));
    const auto begin = [&](CallId id, const char* method) {
      const Bytes headers = header_block(request_headers(method));
      EXPECT_TRUE(
          stream->write(yield, encode(Frame{Type::kHeaders, kEndHeaders, id, headers}) +
                                   encode(Frame{Type::kData, kEndStream, id, message_prefix(0)})));
      pause(yield, world, milliseconds(100));
    };
    const TaskId reader = world.tasks.spawn("reader", [&](Yield& own) {
      std::array<char, 4096> chunk;
      while (stream->read(own, chunk)) continue;
    });
    EXPECT_TRUE(stream->write(yield, kPreface + encode(Frame{Type::kSettings})));
    begin(1, kGreeting);
    begin(3, "/Flood");
    stream->finish_writing();
    pause(yield, world, milliseconds(100));
    world.tasks.cancel(reader);
  }));
}

TEST_P(ServerOnThreads, AKilledServerFreesWhatItsThreadsHold) {
  int calls = 0;
  network_.simulation.schedule(network_.simulation.now() + milliseconds(40), [&] {
    calls = static_cast<int>(stored_.size());
    network_.simulation.kill(kServer);
    network_.simulation.start(kServer);
  });
  run_callers(4, 4, [&](Yield& yield, World&, Client& client) {
    for (int i = 0; i < 20; ++i) store(yield, client);
  });
  EXPECT_GT(calls, 0);
}

}  // namespace
}  // namespace plumbline::http2::test
