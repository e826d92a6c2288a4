// A server whose budget has room for three long requests and six long answers. Each test runs
// without connection threads, and with them.

#include <gtest/gtest.h>

#include "network/http2/local_client.h"
#include "nodes/fiber/read_in_room.h"
#include "tests/network/http2/network.h"
#include "tests/network/http2/raw_client.h"

namespace plumbline::http2::test {
namespace {

class ServerMemory : public ::testing::TestWithParam<std::size_t> {
 protected:
  static constexpr std::size_t kLong = 500'000;

  void add_methods(World& world, Server& server) {
    world.memory = memory_;
    server.add("/Shout", shout);
    server.add("/Long", [](Yield& yield, ServerCall call) -> GrpcStatus {
      call.read(yield);
      if (Room room = call.wait_for_room(yield, kLong))
        call.write(yield, Bytes(kLong, 'x'), std::move(room));
      return {};
    });
    server.add("/Slow", [&world](Yield& yield, ServerCall call) -> GrpcStatus {
      call.read(yield);
      pause(yield, world, 1);
      return {};
    });
    server.add("/Shared", [this](Yield& yield, ServerCall call) -> GrpcStatus {
      call.write_shared(yield, {std::make_shared<HeldBytes>(HeldBytes{"head"}), shared_});
      return {};
    });
    const auto local = std::make_shared<LocalClient>(world, server);
    server.add("/Relay", [&world, local](Yield& yield, ServerCall call) {
      const Reply reply = local->call(yield, "/Long", *call.read(yield), {});
      EXPECT_NE(reply.room, nullptr);
      pause(yield, world, 15);
      call.write(yield, "relayed");
      return reply.status;
    });
  }

  void TearDown() override {
    shared_ = nullptr;
    network_.simulation.run_for(seconds(1));
    EXPECT_LE(memory_->peak(), memory_->limit());
    EXPECT_EQ(memory_->held(), 0U);
  }

  static void pause(Yield& yield, World& world, int time) {
    world.tasks.sleep_until(yield, world.clock.now() + seconds(time));
  }

  // Clients that send these bytes in a call of /Long, and never open a window.
  static auto stall(Yield& yield, World& world, int clients, const Bytes& data) {
    std::vector<std::unique_ptr<Stream>> streams;
    const auto call = [](CallId id, const char* method, const Bytes& message) {
      return encode(Frame{Type::kHeaders, kEndHeaders, id, header_block(request_headers(method))}) +
             encode(Frame{Type::kData, 0, id, message});
    };
    for (int i = 0; i < clients; ++i) {
      streams.push_back(std::move(*world.streams.connect(yield, {"n1", 2379})));
      EXPECT_TRUE(streams.back()->write(yield, kPreface + encode(Frame{Type::kSettings})));
      if (GetParam() != 0) {
        EXPECT_TRUE(streams.back()->write(yield, call(1, kGreeting, message_prefix(0))));
        world.tasks.sleep_until(yield, world.clock.now() + milliseconds(3));
      }
      EXPECT_TRUE(streams.back()->write(yield, call(3, "/Long", data)));
    }
    pause(yield, world, 1);
    return streams;
  }

  static Duration time_of(Yield& yield, World& world, Client& client, const char* method,
                          std::size_t bytes) {
    const Instant begin = world.clock.now();
    const Reply reply = client.call(yield, method, Bytes(bytes, 'r'));
    EXPECT_TRUE(reply.status.ok()) << reply.status.message;
    return world.clock.now() - begin;
  }

  void call_at_once(std::size_t clients, const char* method, std::size_t bytes) {
    EXPECT_TRUE(network_.run(
        std::vector<Network::Task>(clients, [&](Yield& yield, World& world, Client& client) {
          time_of(yield, world, client, method, bytes);
        })));
  }

  const std::shared_ptr<MemoryBudget> memory_ = std::make_shared<MemoryBudget>(8 << 20);
  SharedBytes shared_;
  Network network_{[this](World& world, Server& server) { add_methods(world, server); },
                   {.connection_threads = GetParam()}};
};

INSTANTIATE_TEST_SUITE_P(Threads, ServerMemory, ::testing::Values(0, 2));

TEST_P(ServerMemory, ClientsThatSendAndReadAreAllServed) { call_at_once(25, "/Long", kLong); }

TEST_P(ServerMemory, RelayedAnswersWaitWithoutATimeLimit) { call_at_once(12, "/Relay", kLong); }

TEST_P(ServerMemory, SharedBytesCountOnce) {
  shared_ = std::make_shared<HeldBytes>(
      HeldBytes{Bytes(kLong, 's'), memory_->count(MemoryUse::kAnswer, kLong)});
  EXPECT_TRUE(network_.run(std::vector<Network::Task>(5, [&](Yield& yield, World&, Client& client) {
    EXPECT_EQ(client.call(yield, "/Shared", "").message, "head" + shared_->bytes);
  })));
  EXPECT_EQ(memory_->peak(), kLong);
}

TEST_P(ServerMemory, UnreadAnswersAreDroppedOnlyWhenOthersWait) {
  EXPECT_TRUE(network_.run([&](Yield& yield, World& world, Client& client) {
    const auto stalled = stall(yield, world, 6, message_prefix(0));
    pause(yield, world, 30);
    EXPECT_EQ(memory_->held(), 6 * kLong);
    EXPECT_LT(time_of(yield, world, client, "/Long", 1), seconds(2));
  }));
}

TEST_P(ServerMemory, StalledUploadsDelayOnlyLongRequestsAndForTenSeconds) {
  EXPECT_TRUE(network_.run([&](Yield& yield, World& world, Client& client) {
    const auto stalled = stall(yield, world, 4, message_prefix(kLong) + Bytes(16'000, 'x'));
    EXPECT_LT(time_of(yield, world, client, "/Shout", 60'000), seconds(1));
    const Duration time = time_of(yield, world, client, "/Long", kLong);
    EXPECT_GT(time, seconds(8));
    EXPECT_LT(time, seconds(12));
    pause(yield, world, 62);
    EXPECT_EQ(memory_->held(), 0U) << "without waiters, the limit is a minute";
  }));
}

TEST_P(ServerMemory, ALaterClientPassesACrowdThatHasStalled) {
  EXPECT_TRUE(network_.run([&](Yield& yield, World& world, Client& client) {
    const auto senders = stall(yield, world, 40, message_prefix(kLong) + Bytes(5'000, 'x'));
    const auto readers = stall(yield, world, 200, message_prefix(0));
    EXPECT_LT(time_of(yield, world, client, "/Long", kLong), seconds(8));
  }));
}

TEST_P(ServerMemory, OnlyTheClientThatHasBeenIdleLongestLoses) {
  EXPECT_TRUE(network_.run([&](Yield& yield, World& world, Client& client) {
    std::vector<ClientCall> uploads;
    for (int i = 0; i < 3; ++i) uploads.push_back(client.begin(yield, "/Long"));
    for (const int i : {1, 2, 0}) {
      uploads[i].write_part(yield, shared(message_prefix(kLong) + Bytes(5'000, 'x')));
      pause(yield, world, 12);
    }
    EXPECT_LT(time_of(yield, world, client, "/Long", kLong), seconds(1));
    EXPECT_TRUE(uploads[1].over());
    EXPECT_FALSE(uploads[0].over() || uploads[2].over());
  }));
}

TEST_P(ServerMemory, ASlowClientKeepsItsMemoryInACrowd) {
  EXPECT_TRUE(network_.run([&](Yield& yield, World& world, Client& client) {
    ClientCall slow = client.begin(yield, "/Long");
    slow.write_part(yield, shared(message_prefix(kLong) + Bytes(kLong / 10, 'x')));
    const auto senders = stall(yield, world, 40, message_prefix(kLong) + Bytes(5'000, 'x'));
    for (int i = 1; i < 10; ++i) {
      slow.write_part(yield, shared(Bytes(kLong / 10, 'x')));
      pause(yield, world, i);
    }
    EXPECT_EQ(slow.read(yield).value_or("").size(), kLong);
  }));
}

TEST_P(ServerMemory, ACallThatSendsNothingLosesItsStackToAnother) {
  network_.simulation.run_for(seconds(1));
  network_.server().add("/Limit", [](Yield& yield, const ServerCall&) {
    yield.scheduler().limit_stacks(1);
    return GrpcStatus();
  });
  EXPECT_TRUE(network_.run([&](Yield& yield, World& world, Client& client) {
    client.call(yield, "/Limit", "");
    const ClientCall first = client.begin(yield, "/Shout");
    const ClientCall second = client.begin(yield, "/Shout");
    pause(yield, world, 100);
    EXPECT_FALSE(first.over());
    EXPECT_LT(time_of(yield, world, client, "/Shout", 1), seconds(1));
    EXPECT_TRUE(first.over());
    EXPECT_FALSE(second.over());
  }));
}

TEST_P(ServerMemory, AnAnnouncedMessageTakesNoRoom) {
  EXPECT_TRUE(network_.run([&](Yield& yield, World& world, Client&) {
    const auto stalled = stall(yield, world, 10, message_prefix(kLong));
    EXPECT_EQ(memory_->peak(), 0U);
  }));
}

TEST_P(ServerMemory, CallsWhoseFirstBytesFindNoRoomAreRefused) {
  EXPECT_TRUE(network_.run([&](Yield& yield, World&, Client& client) {
    std::vector<ClientCall> calls;
    // The first calls keep their room, in whichever order the client sends its frames.
    for (int i = 0; i < 40; ++i) {
      calls.push_back(client.begin(yield, "/Slow"));
      calls.back().write(yield, Bytes(kLong, 'r'));
    }
    std::map<GrpcCode, int> ends;
    for (ClientCall& call : calls) ++ends[call.wait_for_status(yield).code];
    EXPECT_GE(ends[GrpcCode::kOk], 16);
    EXPECT_GT(ends[GrpcCode::kResourceExhausted], 0);
    EXPECT_EQ(ends.size(), 2U);
  }));
}

TEST_P(ServerMemory, ThousandsOfStreamsLeaveTheirConnectionUsable) {
  EXPECT_TRUE(network_.run([&](Yield& yield, World& world, Client& client) {
    ClientCall kept = client.begin(yield, "/Shout");
    std::vector<ClientCall> streams;
    for (int i = 0; i < 2'100; ++i) {
      streams.push_back(client.begin(yield, "/Shout"));
      streams.back().write(yield, "a");
    }
    for (ClientCall& stream : streams) ASSERT_EQ(stream.read(yield), "A");
    EXPECT_LT(time_of(yield, world, client, "/Shout", 1), seconds(1));
    streams.clear();
    kept.write(yield, "b");
    EXPECT_EQ(kept.read(yield), "B");
  }));
}

}  // namespace
}  // namespace plumbline::http2::test
