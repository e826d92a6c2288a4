// Answers of a server that sends whatever a test says.

#include "network/http1/client.h"

#include <gtest/gtest.h>

#include <array>

#include "nodes/base/percent.h"
#include "sim/world.h"

namespace plumbline::http1 {
namespace {

const Address kServer{"n1", 8080};
constexpr NodeId kServerNode{1};
constexpr NodeId kClientNode{2};
constexpr BytesView kBody = "hello";

// Sends its pieces, reads the request and ends the connection.
class CannedNode : public Node {
 public:
  CannedNode(World& world, const std::vector<Bytes>& pieces, Bytes& request) {
    world.tasks.spawn("serve", [&](Yield& yield) {
      const std::unique_ptr<Listener> listener = std::move(*world.streams.listen(kServer));
      const std::unique_ptr<Stream> stream = std::move(*listener->accept(yield));
      std::array<char, 1'000> chunk;
      while (!request.ends_with(kBody)) request.append(chunk.data(), *stream->read(yield, chunk));
      for (const Bytes& piece : pieces) {
        EXPECT_TRUE(stream->write(yield, piece));
        world.tasks.sleep_until(yield, world.clock.now() + milliseconds(10));
      }
      stream->finish_writing();
    });
  }
};

class AskingNode : public Node {
 public:
  AskingNode(World& world, const Request& request, std::optional<Reply>& reply) {
    world.tasks.spawn("ask", [&](Yield& yield) {
      reply = ask(yield, world, kServer, request, world.clock.now() + seconds(1));
    });
  }
};

struct Exchange {
  Bytes request;
  Reply reply;
};

Exchange exchange_with(const std::vector<Bytes>& pieces) {
  const Request request{.method = "POST",
                        .path = "/kv",
                        .query = "a=b",
                        .headers = {{"X-Key", "7"}},
                        .body = Bytes(kBody)};
  Bytes received;
  std::optional<Reply> reply;
  sim::Simulation simulation{sim::Options()};
  simulation.add_node(kServerNode, "n1", [&](World& world) {
    return std::make_unique<CannedNode>(world, pieces, received);
  });
  simulation.add_node(kClientNode, "n2", [&](World& world) {
    return std::make_unique<AskingNode>(world, request, reply);
  });
  if (!pieces.empty()) simulation.start(kServerNode);
  simulation.start(kClientNode);
  simulation.run_until([&] { return reply.has_value(); }, TrueTime{} + seconds(5));
  return {received, reply.value_or(Reply{})};
}

TEST(Http1Client, SendsARequestAndReadsAnAnswerInPieces) {
  const Exchange done =
      exchange_with({"HTTP/1.1 20", "0 OK\r\nContent-Length: 6\r\nother: x\r\n\r", "\nva", "lue!"});
  EXPECT_EQ(done.reply.fate, Reply::Fate::kAnswered);
  EXPECT_EQ(done.reply.status, 200);
  EXPECT_EQ(done.reply.body, "value!");
  EXPECT_TRUE(done.request.starts_with("POST /kv?a=b HTTP/1.1\r\nhost: n1:8080\r\n"));
  EXPECT_NE(done.request.find("\r\nX-Key: 7\r\n"), Bytes::npos);
  EXPECT_TRUE(done.request.ends_with("\r\ncontent-length: 5\r\n\r\nhello"));
}

TEST(Http1Client, ReadsChunks) {
  const Exchange done = exchange_with(
      {"HTTP/1.1 404 Not Found\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nva\r\n4\r\nlu",
       "e!\r\n0\r\n\r\n"});
  EXPECT_EQ(done.reply.fate, Reply::Fate::kAnswered);
  EXPECT_EQ(done.reply.status, 404);
  EXPECT_EQ(done.reply.body, "value!");
}

TEST(Http1Client, SkipsInterimAnswers) {
  const Exchange done =
      exchange_with({"HTTP/1.1 103 Early Hints\r\nLink: a\r\n\r\n",
                     "HTTP/1.1 200\nTransfer-Encoding: Chunked\n\n2;a\r\nok\r\n0\r\nB: c\r\n\r\n"});
  EXPECT_EQ(done.reply.status, 200);
  EXPECT_EQ(done.reply.header("link"), "");
  EXPECT_EQ(done.reply.body, "ok");
}

TEST(Http1Client, DistinguishesWhatWasNeverSentFromWhatWasNotAnswered) {
  EXPECT_EQ(exchange_with({}).reply.fate, Reply::Fate::kNotSent);
  for (const char* const answer :
       {"HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhalf", "HTTP/1.1 200 OK\r\n\r\nwithout an end",
        "HTTP/1.1 200 OK\r\ncontent-length: 1\r\ntransfer-encoding: chunked\r\n\r\n1", "garbage"}) {
    EXPECT_EQ(exchange_with({answer}).reply.fate, Reply::Fate::kSilent) << answer;
  }
}

TEST(Http1Path, EncodesWhatItDecodes) {
  Bytes all;
  for (int byte = 0; byte < 256; ++byte) all += static_cast<char>(byte);
  EXPECT_EQ(decode_percent(encode_percent(all)), all);
  EXPECT_EQ(encode_percent("a/b c"), "a%2Fb%20c");
}

}  // namespace
}  // namespace plumbline::http1
