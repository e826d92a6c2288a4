// The client and the server of this module on simulated streams.

#include "network/http1/client.h"

#include <gtest/gtest.h>

#include <functional>

#include "network/http1/server.h"
#include "sim/world.h"

namespace plumbline::http1 {
namespace {

const Address kServerAddress{"n1", 8080};

class EchoNode : public Node {
 public:
  explicit EchoNode(World& world) : server_(world) {
    server_.add("POST", "/echo", [](Yield&, const Request& request) {
      return Response{.body = request.query + ":" + request.body, .headers = {{"ETag", "\"7\""}}};
    });
    server_.add("DELETE", "/echo", [](Yield&, const Request&) { return Response{.status = 204}; });
    server_.add("GET", "/never", [&world](Yield& yield, const Request&) {
      world.tasks.sleep_until(yield, Instant::never());
      return Response();
    });
    server_.add("GET", "/ticks", [&world](Yield&, const Request&) {
      Response response;
      response.stream = [&world](Yield& yield, WriteBody write) {
        for (int tick = 0; tick < 3 && write("tick "); ++tick) {
          world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
        }
      };
      return response;
    });
    server_.add("GET", "/chunks", [](Yield&, const Request&) {
      return Response{.chunks = [](Yield&, WriteBody write) {
        return write("first") && write(Bytes(3'000'000, 'x'));
      }};
    });
    world.tasks.spawn("accept", [this, &world](Yield& yield) {
      const std::unique_ptr<Listener> listener = std::move(*world.streams.listen(kServerAddress));
      while (Result<std::unique_ptr<Stream>> stream = listener->accept(yield)) {
        server_.serve(std::move(*stream));
      }
    });
  }

 private:
  Server server_;
};

class CallerNode : public Node {
 public:
  using Calls = std::function<void(Yield&, World&, Client&)>;

  CallerNode(World& world, const Calls& calls, bool& ended) : client_(world, kServerAddress) {
    world.tasks.spawn("caller", [&](Yield& yield) {
      calls(yield, world, client_);
      ended = true;
    });
  }

 private:
  Client client_;
};

// Without `has_server`, nothing listens.
void run_calls(const CallerNode::Calls& calls, bool has_server = true) {
  sim::Simulation simulation{sim::Options()};
  simulation.add_node(NodeId(1), "n1",
                      [](World& world) { return std::make_unique<EchoNode>(world); });
  if (has_server) simulation.start(NodeId(1));
  bool ended = false;
  simulation.add_node(NodeId(2), "n2", [&](World& world) {
    return std::make_unique<CallerNode>(world, calls, ended);
  });
  simulation.start(NodeId(2));
  simulation.run_until([&] { return ended; }, simulation.now() + seconds(100));
  EXPECT_TRUE(ended);
}

TEST(Client, GetsAnswersOnOneConnection) {
  run_calls([](Yield& yield, World& world, Client& client) {
    const Instant limit = world.clock.now() + seconds(5);
    const Request post{
        .method = "POST", .path = "/echo", .query = "a=b", .body = Bytes(100'000, 'x')};
    for (int i = 0; i < 3; ++i) {
      const Reply reply = client.call(yield, post, limit);
      EXPECT_EQ(reply.status, 200);
      EXPECT_EQ(reply.header("etag"), "\"7\"");
      EXPECT_EQ(reply.body, "a=b:" + post.body);
      EXPECT_EQ(client.call(yield, {.method = "DELETE", .path = "/echo"}, limit).status, 204);
    }
    EXPECT_EQ(client.call(yield, {.method = "GET", .path = "/other"}, limit).status, 404);
  });
}

TEST(Client, SaysWhetherTheServerMayHaveTheRequest) {
  run_calls([](Yield& yield, World& world, Client& client) {
    const Instant limit = world.clock.now() + seconds(5);
    const Reply reply = client.call(yield, {.method = "GET", .path = "/never"}, limit);
    EXPECT_EQ(reply.status, 0);
    EXPECT_EQ(reply.fate, Reply::Fate::kSilent);
    EXPECT_EQ(world.clock.now(), limit);
  });
  run_calls(
      [](Yield& yield, World& world, Client& client) {
        const Reply reply =
            client.call(yield, {.method = "GET", .path = "/echo"}, world.clock.now() + seconds(5));
        EXPECT_EQ(reply.status, 0);
        EXPECT_EQ(reply.fate, Reply::Fate::kNotSent);
      },
      /*has_server=*/false);
}

TEST(Client, ReadsABodyWhileItIsWritten) {
  run_calls([](Yield& yield, World& world, Client& client) {
    const Instant begin = world.clock.now();
    const Instant limit = begin + seconds(50);
    EXPECT_EQ(client.begin(yield, {.method = "GET", .path = "/ticks"}, limit).status, 200);
    EXPECT_EQ(client.read(yield, limit), "tick ");
    EXPECT_LT(world.clock.now(), begin + seconds(1));
    EXPECT_EQ(client.read(yield, world.clock.now()), "");
    EXPECT_EQ(client.read(yield, limit), "tick ");
    EXPECT_EQ(client.read(yield, limit), "tick ");
    EXPECT_EQ(client.read(yield, limit), "");
    EXPECT_LT(world.clock.now(), begin + seconds(4));
  });
}

TEST(Client, DecodesAStreamOfChunksBeyondTheLimitOfABody) {
  run_calls([](Yield& yield, World& world, Client& client) {
    const Instant limit = world.clock.now() + seconds(50);
    EXPECT_EQ(client.begin(yield, {.method = "GET", .path = "/chunks"}, limit).status, 200);
    Bytes body;
    for (Bytes piece; !(piece = client.read_decoded(yield, limit)).empty();) body += piece;
    EXPECT_TRUE(body == "first" + Bytes(3'000'000, 'x'));
    EXPECT_LT(world.clock.now(), limit) << "the body ends before the connection";
  });
}

}  // namespace
}  // namespace plumbline::http1
