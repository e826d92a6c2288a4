// A map whose budget has room for three long requests and six long replies.

#include <gtest/gtest.h>

#include <array>

#include "network/wire/frame.h"
#include "nodes/world/memory_budget.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::replica::test {
namespace {

class FrameMemory : public ::testing::Test {
 protected:
  // Clients that send these bytes, and then do nothing.
  void stall(int clients, const Bytes& bytes) {
    for (int i = 0; i < clients; ++i) {
      cluster_.start_client([this, bytes](Yield& yield, World& world) {
        const auto stream =
            std::move(*world.streams.connect(yield, cluster_.server(node_).address));
        (void)stream->write(yield, bytes);
        world.tasks.sleep_until(yield, in(world, seconds(1'000)));
      });
    }
    cluster_.simulation.run_for(seconds(1));
  }

  static Bytes read_all(Yield& yield, Stream& stream) {
    stream.finish_writing();
    std::array<char, 4096> chunk;
    Bytes all;
    while (const std::size_t got = *stream.read(yield, chunk)) all.append(chunk.data(), got);
    return all;
  }

  Duration time_of(const wire::ClientRequest& request) {
    const TrueTime begin = cluster_.simulation.now();
    cluster_.run_client([&](Yield& yield, World& world) {
      const auto stream = std::move(*world.streams.connect(yield, cluster_.server(node_).address));
      EXPECT_TRUE(stream->write(yield, times(1, request)));
      wire::ClientReply reply;
      EXPECT_TRUE(reply.ParseFromString(read_all(yield, *stream).substr(wire::kFrameHeaderBytes)));
      EXPECT_EQ(reply.result(), wire::ClientReply::OK);
    });
    return cluster_.simulation.now() - begin;
  }

  static wire::ClientRequest get() {
    wire::ClientRequest request = put_request("", "");
    request.mutable_get()->set_key("k");
    return request;
  }

  static Bytes times(int count, const wire::ClientRequest& request) {
    Bytes all;
    for (int i = 0; i < count; ++i) all += wire::frame(request.SerializeAsString());
    return all;
  }

  void TearDown() override { EXPECT_LE(memory_->peak(), memory_->limit()); }

  const Bytes value_ = Bytes(120'000, 'v');
  const wire::ClientRequest put_ = put_request("k", value_);
  const std::shared_ptr<MemoryBudget> memory_ = std::make_shared<MemoryBudget>(2 << 20);
  Cluster cluster_{{.nodes = 1, .groups = [this](World& world, auto&) { world.memory = memory_; }}};
  const NodeId node_ = cluster_.elect();
};

TEST_F(FrameMemory, AnUnfinishedFrameHasAMinute) {
  stall(2, times(1, put_).substr(0, 100'000));
  stall(9, times(1, put_).substr(0, 100));
  cluster_.simulation.run_for(seconds(55));
  EXPECT_EQ(memory_->held(), 2 * put_.ByteSizeLong());
  cluster_.simulation.run_for(seconds(5));
  EXPECT_EQ(memory_->held(), 0U);
}

TEST_F(FrameMemory, StalledUploadsDelayOnlyLongRequests) {
  stall(4, times(1, put_).substr(0, 100'000));
  EXPECT_LT(time_of(put_request("k", Bytes(60'000, 'v'))), seconds(1));
  const Duration time = time_of(put_);
  EXPECT_GT(time, seconds(8));
  EXPECT_LT(time, seconds(12));
}

TEST_F(FrameMemory, UnreadRepliesDelayOnlyLongOnes) {
  time_of(put_);
  stall(4, times(100, get()));
  EXPECT_LT(time_of(put_request("small", "v")), seconds(1));
  const Duration time = time_of(get());
  EXPECT_GT(time, seconds(8));
  EXPECT_LT(time, seconds(12));
}

TEST_F(FrameMemory, PipelinedReadsAndFailedComparisonsAreAllAnswered) {
  time_of(put_);
  wire::ClientRequest swap = put_request("k", "other");
  swap.mutable_command()->set_kind(wire::Command::COMPARE_AND_SWAP);
  cluster_.run_client([&](Yield& yield, World& world) {
    const auto stream = std::move(*world.streams.connect(yield, cluster_.server(node_).address));
    EXPECT_TRUE(stream->write(yield, times(40, get()) + times(40, swap)));
    EXPECT_EQ(read_all(yield, *stream).size() / value_.size(), 80U);
  });
  EXPECT_EQ(memory_->held(), 0U);
}

}  // namespace
}  // namespace plumbline::replica::test
