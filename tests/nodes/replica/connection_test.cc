// One client's connection by itself: its handler answers at once, and the client does not read. And
// how many of them a replica takes.

#include "nodes/replica/connection.h"

#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <utility>

#include "network/wire/frame.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::replica::test {
namespace {

constexpr std::size_t kRequests = 500;

// Takes one connection, and answers each request with a long value after a while.
class Server {
 public:
  explicit Server(Cluster& cluster, Duration after = {}) {
    cluster.start_client([this, after](Yield& yield, World& world) {
      const auto listener = std::move(*world.streams.listen(address));
      Connection::serve(
          world, std::move(*listener->accept(yield)),
          [&world, this, after](const std::shared_ptr<Connection>& client, BytesView) {
            connection = client;
            ++taken;
            const auto answer = [client, id = taken] {
              wire::ClientReply reply = reply_to(id, wire::ClientReply::OK);
              reply.set_value(Bytes(10'000, 'v'));
              client->reply(std::move(reply));
            };
            if (after == Duration()) return answer();
            world.tasks.call_at(world.clock.now() + after, answer);
          });
    });
  }

  const Address address{"c101", 7070};  // a cluster's first client
  std::size_t taken = 0;
  std::weak_ptr<Connection> connection;
};

// Sends all requests at once, and reads nothing for a second.
std::unique_ptr<Stream> ask_and_wait(Yield& yield, World& world, const Address& address) {
  std::unique_ptr<Stream> stream = std::move(*world.streams.connect(yield, address));
  Bytes requests;
  for (std::size_t i = 0; i < kRequests; ++i) requests += wire::frame("?");
  EXPECT_TRUE(stream->write(yield, requests));
  world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
  return stream;
}

std::size_t count_answers(Yield& yield, Stream& stream) {
  wire::FrameReader frames;
  std::array<char, 4096> buffer;
  std::size_t answers = 0;
  while (answers < kRequests) {
    const Result<std::size_t> got = stream.read(yield, buffer);
    if (!got || *got == 0) break;
    frames.feed({buffer.data(), *got});
    for (auto next = frames.next(); next && next->has_value(); next = frames.next()) ++answers;
  }
  return answers;
}

TEST(Connection, TakesNoMoreThanItMayOweAndAnswersAllInTheEnd) {
  Cluster cluster({.nodes = 1});
  Server server(cluster);
  std::size_t taken = 0;
  std::size_t answers = 0;
  cluster.run_client([&](Yield& yield, World& world) {
    const std::unique_ptr<Stream> stream = ask_and_wait(yield, world, server.address);
    taken = server.taken;
    answers = count_answers(yield, *stream);
  });
  EXPECT_GE(taken, Connection::kOwedMax);
  EXPECT_LE(taken, Connection::kOwedMax + 10) << "but for what the stream's window holds";
  EXPECT_EQ(answers, kRequests);
}

TEST(Connection, EndsWithAClientThatLeavesItsAnswersUnread) {
  Cluster cluster({.nodes = 1});
  Server server(cluster);
  cluster.run_client(
      [&](Yield& yield, World& world) { ask_and_wait(yield, world, server.address)->reset(); });
  cluster.simulation.run_for(seconds(1));
  EXPECT_GE(server.taken, Connection::kOwedMax);
  EXPECT_TRUE(server.connection.expired()) << "somebody waits for ever";
}

// As `nc -N` does.
TEST(Connection, AnswersAClientThatHasFinishedWriting) {
  Cluster cluster({.nodes = 1});
  const Server server(cluster, seconds(2));
  std::size_t answers = 0;
  cluster.run_client([&](Yield& yield, World& world) {
    const std::unique_ptr<Stream> stream = std::move(*world.streams.connect(yield, server.address));
    EXPECT_TRUE(stream->write(yield, wire::frame("?") + wire::frame("?")));
    stream->finish_writing();
    answers = count_answers(yield, *stream);
  });
  EXPECT_EQ(answers, 2U);
  cluster.simulation.run_for(seconds(1));
  EXPECT_TRUE(server.connection.expired());
}

TEST(Clients, MoreThanTheLimitAreRefusedWithOneLine) {
  std::vector<std::string> told;
  const auto clients =
      std::make_shared<Clients>(Clients::Limits{.connections = 4},
                                [&](const Notice& notice) { told.push_back(notice.text); });
  std::vector<std::unique_ptr<ClientPlace>> places;
  const auto fill = [&] {
    while (auto place = clients->admit()) places.push_back(std::move(place));
  };
  fill();
  EXPECT_EQ(places.size(), 4U);
  places.pop_back();
  fill();
  EXPECT_EQ(told.size(), 1U) << "it comes and goes";
  places.clear();
  fill();
  EXPECT_EQ(told.size(), 2U);
}

TEST(Clients, TheLongestIdleConnectionLosesItsPlaceAndABusyOneNever) {
  const auto clients = std::make_shared<Clients>(Clients::Limits{.connections = 3}, TakeNotice());
  std::string closed;
  const auto admit = [&](char name, int second) {
    return clients->admit(Instant() + seconds(second), [&closed, name] { closed += name; });
  };
  const auto busy = admit('a', 0), recent = admit('b', 0), longest = admit('c', 0);
  longest->set_idle(Instant());
  recent->set_idle(Instant() + seconds(5));
  EXPECT_TRUE(admit('d', 9)->refusal());
  const auto first = admit('e', 20), second = admit('f', 20);
  EXPECT_FALSE(first->refusal() || second->refusal());
  EXPECT_TRUE(admit('g', 99)->refusal());
  EXPECT_EQ(closed, "cb");
}

// What is no request is answered too.
bool is_served(Yield& yield, Stream& stream) {
  std::array<char, 256> buffer;
  return stream.write(yield, wire::frame("?")) && stream.read(yield, buffer);
}

TEST(Connection, OneMoreThanAReplicaMayHaveIsClosedUntilAnotherLeaves) {
  Cluster cluster({.nodes = 1, .tune = [](ReplicaOptions& options) { options.clients_max = 2; }});
  const Address address = cluster.server(cluster.elect()).address;
  cluster.run_client([&](Yield& yield, World& world) {
    const auto connect = [&] { return std::move(*world.streams.connect(yield, address)); };
    std::unique_ptr<Stream> first = connect();
    EXPECT_TRUE(is_served(yield, *first));
    const std::unique_ptr<Stream> second = connect();
    EXPECT_TRUE(is_served(yield, *second));
    EXPECT_FALSE(is_served(yield, *connect()));
    EXPECT_TRUE(is_served(yield, *second)) << "the others stay";
    first.reset();
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    EXPECT_TRUE(is_served(yield, *connect()));
  });
}

}  // namespace
}  // namespace plumbline::replica::test
