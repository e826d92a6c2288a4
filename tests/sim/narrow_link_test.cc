#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/script_node.h"

namespace plumbline::sim {
namespace {

// Node 2 has the narrow link. It notes the first byte of each message, and reads one stream.
class NarrowLink : public testing::Test {
 protected:
  static constexpr std::uint64_t kRate = 100'000;

  NarrowLink() {
    add_started(simulation_, 1, [this](World& world) { one_ = &world; });
    add_started(simulation_, 2, task([this](Yield& yield, World& world) { serve(yield, world); }));
    add_started(simulation_, 3, [this](World& world) {
      three_ = &world;
      world.transport.set_receiver([this](NodeId, BytesView) { ++at_three_; });
    });
    simulation_.run_for(milliseconds(1));
    simulation_.set_bandwidth(kTwo, kRate);
  }

  static void send(World& from, NodeId to, int count, std::size_t bytes) {
    for (int i = 0; i < count; ++i)
      from.transport.send(to, {"load", 0, 0}, Bytes(bytes, static_cast<char>(i)));
  }
  void stream_from_three(const Bytes& bytes) {
    three_->tasks.spawn("write", [this, bytes](Yield& yield) {
      auto stream = std::move(*three_->streams.connect(yield, {"n2", 80}));
      ASSERT_TRUE(stream->write(yield, bytes).ok());
      three_->tasks.sleep_until(yield, Instant::never());
    });
  }

  World* one_ = nullptr;
  World* two_ = nullptr;
  World* three_ = nullptr;
  std::vector<char> messages_;
  Bytes streamed_;
  int at_three_ = 0;
  Simulation simulation_{Options{}};

 private:
  void serve(Yield& yield, World& world) {
    two_ = &world;
    world.transport.set_receiver([this](NodeId, BytesView one) { messages_.push_back(one[0]); });
    auto listener = std::move(*world.streams.listen({"n2", 80}));
    auto stream = std::move(*listener->accept(yield));
    std::array<char, 4096> buffer{};
    for (auto count = stream->read(yield, buffer); count && *count > 0;
         count = stream->read(yield, buffer))
      streamed_.append(buffer.data(), *count);
  }
};

TEST_F(NarrowLink, MessagesArriveInOrderAtItsRate) {
  send(*one_, kTwo, 100, 10);
  simulation_.run_for(seconds(1));
  EXPECT_EQ(messages_.size(), 100U);
  EXPECT_TRUE(std::ranges::is_sorted(messages_));
  messages_.clear();
  send(*one_, kTwo, 100, 10'000);
  EXPECT_EQ(simulation_.link_backlog(kTwo), seconds(10));
  simulation_.run_for(milliseconds(5'050));
  EXPECT_EQ(messages_.size(), 50U);
}

TEST_F(NarrowLink, EachDirectionHasTheRateAndOtherLinksAreFree) {
  send(*one_, kTwo, 20, 10'000);
  send(*two_, NodeId(3), 20, 10'000);
  send(*one_, NodeId(3), 100, 10'000);
  simulation_.run_for(milliseconds(1'050));
  EXPECT_EQ(messages_.size(), 10U);
  EXPECT_EQ(at_three_, 110);
}

TEST_F(NarrowLink, StreamsAndMessagesShareIt) {
  Bytes sent;
  for (int i = 0; i < 200'000; ++i) sent.push_back(static_cast<char>(i / 251));
  stream_from_three(sent);
  simulation_.run_for(milliseconds(500));
  send(*one_, kTwo, 20, 10'000);
  simulation_.run_for(milliseconds(3'400));
  EXPECT_LT(streamed_.size(), sent.size());
  simulation_.run_for(milliseconds(200));
  EXPECT_EQ(streamed_, sent);
  EXPECT_EQ(messages_.size(), 20U);
}

TEST_F(NarrowLink, WhatWaitsArrivesWhenTheLimitEnds) {
  send(*one_, kTwo, 100, 10'000);
  simulation_.set_bandwidth(kTwo, 0);
  simulation_.run_for(milliseconds(2));
  EXPECT_EQ(messages_.size(), 100U);
  EXPECT_TRUE(std::ranges::is_sorted(messages_));
}

TEST_F(NarrowLink, AFullQueueDropsMessages) {
  send(*one_, kTwo, 20, 1 << 20);
  simulation_.run_for(seconds(1'000));
  EXPECT_EQ(messages_.size(), 16U);
}

TEST_F(NarrowLink, TheQueueOfAKilledSenderIsLostAndTakesNoTime) {
  send(*one_, kTwo, 100, 10'000);
  simulation_.run_for(milliseconds(250));
  simulation_.kill(kOne);
  send(*three_, kTwo, 1, 10'000);
  simulation_.run_for(milliseconds(200));
  EXPECT_EQ(messages_, (std::vector<char>{0, 1, 0}));
}

}  // namespace
}  // namespace plumbline::sim
