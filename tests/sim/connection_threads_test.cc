// Plain bytes through a stream that keeps moving between a node's loop and its connection threads.

#include <gtest/gtest.h>

#include <array>
#include <functional>
#include <memory>

#include "nodes/base/hash.h"
#include "nodes/fiber/lendable_stream.h"
#include "sim/world.h"

namespace plumbline::sim {
namespace {

class LentBytes : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  using End = std::function<void(Yield&, World&, std::unique_ptr<Stream>)>;

  // Runs both ends of each connection until they have returned.
  void run(int connections, const End& server, const End& client) {
    int running = 2 * connections;
    simulation_.add_node(NodeId(1), "n1", [&](World& world) {
      threads_ = world.connection_threads;
      world.tasks.spawn("accept", [&](Yield& yield) {
        const auto listener = std::move(*world.streams.listen({"n1", 1}));
        while (auto stream = listener->accept(yield)) {
          world.tasks.spawn("server", [&, own = std::move(*stream)](Yield& task) mutable {
            server(task, world, LendableStream::wrap(world, std::move(own)));
            --running;
          });
        }
      });
      return std::make_unique<Node>();
    });
    simulation_.add_node(NodeId(2), "n2", [&](World& world) {
      for (int i = 0; i < connections; ++i) {
        world.tasks.spawn("client", [&](Yield& yield) {
          client(yield, world, std::move(*world.streams.connect(yield, {"n1", 1})));
          --running;
        });
      }
      return std::make_unique<Node>();
    });
    simulation_.start(NodeId(1));
    simulation_.start(NodeId(2));
    simulation_.run_until([&] { return running == 0; }, simulation_.now() + seconds(600));
    EXPECT_EQ(running, 0);
    simulation_.run_for(seconds(1));
    EXPECT_EQ(threads_->connections_of(1), 0U);
  }

  static void pause(Yield& yield, World& world, Duration time) {
    world.tasks.sleep_until(yield, world.clock.now() + time);
  }
  std::size_t draw(std::size_t bound) { return combine(GetParam(), ++draws_) % bound; }
  Bytes some_bytes() {
    Bytes bytes(1 + draw(draw(8) == 0 ? 200'000 : 300), '\0');
    for (char& c : bytes) c = static_cast<char>(draw(256));
    return bytes;
  }
  // Nothing if the stream breaks.
  std::optional<Bytes> read_all(Yield& yield, Stream& stream) {
    std::array<char, 30'000> chunk;
    for (Bytes all;;) {
      const Result<std::size_t> size = stream.read(yield, {chunk.data(), 1 + draw(chunk.size())});
      if (!size || *size == 0) return size ? std::optional(all) : std::nullopt;
      all.append(chunk.data(), *size);
    }
  }
  void move_to_thread(Yield& yield, World& world, Stream& stream) {
    while (threads_->connections_of(1) == 0) {
      ASSERT_TRUE(stream.write(yield, "."));
      pause(yield, world, milliseconds(30));
    }
  }

  Simulation simulation_{
      {.seed = GetParam(), .stream_window_bytes = 20'000, .connection_threads = 1}};
  const ConnectionThreads* threads_ = nullptr;
  std::uint64_t draws_ = 0;
};

INSTANTIATE_TEST_SUITE_P(Seeds, LentBytes, ::testing::Range<std::uint64_t>(0, 20));

TEST_P(LentBytes, AnEchoIsWholeAlthoughTheServerDestroysItsStreamAtTheEnd) {
  int on_thread = 0;
  const auto echo = [&](Yield& yield, World&, std::unique_ptr<Stream> stream) {
    std::array<char, 5'000> chunk;
    for (Result<std::size_t> size = 0; (size = stream->read(yield, chunk)) && *size != 0;) {
      EXPECT_TRUE(stream->write(yield, {chunk.data(), *size}));
      on_thread += static_cast<int>(threads_->connections_of(1));
    }
    stream->finish_writing();
  };
  run(3, echo, [&](Yield& yield, World& world, std::unique_ptr<Stream> stream) {
    Bytes sent;
    world.tasks.spawn("writer", [&](Yield& own) {
      for (int i = 0; i < 30; ++i) {
        const Bytes next = some_bytes();
        sent += next;
        EXPECT_TRUE(stream->write(own, next));
        pause(own, world, microseconds(static_cast<std::int64_t>(draw(3'000))));
      }
      stream->finish_writing();
    });
    const std::optional<Bytes> received = read_all(yield, *stream);
    EXPECT_TRUE(received == sent);
  });
  EXPECT_GT(on_thread, 0);
}

TEST_P(LentBytes, AClientThatDoesNotReadStopsTheWriterUntilAReset) {
  std::size_t written = 0;
  const auto flood = [&](Yield& yield, World& world, std::unique_ptr<Stream> stream) {
    move_to_thread(yield, world, *stream);
    world.tasks.call_at(world.clock.now() + seconds(5), [&] { stream->reset(); });
    while (stream->write(yield, Bytes(10'000, 'x'))) written += 10'000;
  };
  run(1, flood, [&](Yield& yield, World& world, std::unique_ptr<Stream> stream) {
    pause(yield, world, seconds(10));
    EXPECT_EQ(read_all(yield, *stream), std::nullopt);
  });
  EXPECT_LE(written, 20'000 + (16 << 10) + 10'000);
}

TEST_P(LentBytes, AServerThatOnlyWritesNoticesThatItsClientHasLeft) {
  int late_writes = 0;
  bool has_left = false;
  const auto tick = [&](Yield& yield, World& world, std::unique_ptr<Stream> stream) {
    for (; stream->write(yield, "tick"); pause(yield, world, seconds(1)))
      late_writes += has_left ? 1 : 0;
  };
  run(1, tick, [&](Yield& yield, World& world, std::unique_ptr<Stream> /*stream*/) {
    pause(yield, world, milliseconds(10'500));
    has_left = true;
  });
  EXPECT_EQ(late_writes, 0);
}

TEST_P(LentBytes, AServerThatDoesNotReadStopsTheClient) {
  std::size_t written = 0;
  const auto ignore = [&](Yield& yield, World& world, std::unique_ptr<Stream> stream) {
    move_to_thread(yield, world, *stream);
    pause(yield, world, seconds(10));
  };
  run(1, ignore, [&](Yield& yield, World& world, std::unique_ptr<Stream> stream) {
    for (pause(yield, world, seconds(3)); stream->write(yield, Bytes(1'000, 'x')); written += 1'000)
      pause(yield, world, milliseconds(20));
  });
  EXPECT_GT(written, 20'000U) << "the thread reads ahead";
  EXPECT_LE(written, 20'000 + (16 << 10));
}

}  // namespace
}  // namespace plumbline::sim
