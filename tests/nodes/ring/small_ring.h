#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "nodes/ring/codec.h"
#include "nodes/ring/node.h"
#include "sim/world.h"

namespace plumbline::ring {

// Five simulated nodes, of which three found the ring. Their discovery is a variable, and the test
// sees and may drop each message.
class SmallRing : public testing::Test {
 protected:
  SmallRing() {
    options_.points = 4;
    options_.page_bytes = 200;
    options_.timeout = seconds(2);
    for (std::uint32_t n = 1; n <= 5; ++n) {
      if (n <= 3) options_.founders.push_back(member(n));
      simulation_.add_node(NodeId(n), member(n).name, [this](World& world) { return make(world); });
    }
  }

  static hash_ring::Member member(std::uint32_t n) { return {NodeId(n), "n" + std::to_string(n)}; }
  Node& node(std::uint32_t n) { return static_cast<Node&>(*simulation_.node(NodeId(n))); }
  void pass(std::int64_t count) { simulation_.run_for(seconds(count)); }
  void kill(std::uint32_t n) { simulation_.kill(NodeId(n)); }
  void wipe(std::uint32_t n) {
    kill(n);
    simulation_.wipe_disk(NodeId(n));
  }
  void start(const std::vector<std::uint32_t>& nodes = {1, 2, 3}) {
    for (const std::uint32_t n : nodes) simulation_.start(NodeId(n));
    pass(3);
  }

  // Runs `call` in a task of the node; on() also waits for it.
  void begin(std::uint32_t n, std::function<void(Yield&)> call) {
    worlds_.at(n)->tasks.spawn("test", std::move(call));
  }
  void on(std::uint32_t n, const std::function<void(Yield&)>& call) {
    bool done = false;
    begin(n, [&](Yield& yield) {
      call(yield);
      done = true;
    });
    simulation_.run_until([&] { return done; }, simulation_.now() + seconds(60));
    ASSERT_TRUE(done);
  }

  // Without a value, it deletes the key.
  quorum::Outcome put(std::uint32_t n, const Bytes& key, const std::optional<Bytes>& value) {
    Answer answer;
    Processor& processor = node(n).processor();
    on(n, [&](Yield& yield) {
      answer = value ? processor.add_or_update(yield, key, *value) : processor.remove(yield, key);
    });
    return answer.outcome;
  }
  Bytes get(std::uint32_t n, const Bytes& key) {
    Answer answer;
    on(n, [&](Yield& yield) { answer = node(n).processor().get(yield, key); });
    return answer.outcome == quorum::Outcome::kDone ? answer.copy.value.value_or("absent")
                                                    : "failed";
  }
  quorum::Copy copy_on(std::uint32_t n, const Bytes& key) {
    quorum::Copy copy;
    on(n, [&](Yield& yield) { copy = node(n).local().get(yield, key); });
    return copy;
  }

  Options options_;
  std::map<std::uint32_t, std::uint32_t> weights_;
  bool has_discovery_ = true;
  bool discovery_answers_ = true;
  hash_ring::Record record_;
  std::function<bool(std::uint32_t from, std::uint32_t to, const Message&)> drops_;
  std::map<std::uint32_t, World*> worlds_;
  std::map<std::uint32_t, std::string> logs_;
  sim::Simulation simulation_{{}};

 private:
  struct Links final : MessageCarrier {
    Links(SmallRing& test, World& world)
        : MessageCarrier(world.transport), ring(test), self(world.self) {}
    void send(NodeId to, MessageLabel label, Bytes message) override {
      if (ring.drops_ && ring.drops_(self.value, to.value, *decode_message(message))) return;
      MessageCarrier::send(to, label, std::move(message));
    }
    SmallRing& ring;
    NodeId self;
  };

  struct Variable final : Discovery {
    explicit Variable(SmallRing& test) : ring(test) {}
    Status register_node(Yield&, const hash_ring::Member&, const hash_ring::Addresses&,
                         std::function<void()>) override {
      return {};
    }
    Status deregister(Yield&) override { return {}; }
    Result<hash_ring::Record> get_nodes(Yield&) override {
      if (!ring.discovery_answers_) return Errc::kRefused;
      return ring.record_;
    }
    Status propose(Yield&, const hash_ring::Record& next) override {
      if (!ring.discovery_answers_) return Errc::kRefused;
      if (next.epoch != ring.record_.epoch + 1) return Errc::kExists;
      ring.record_ = next;
      return {};
    }
    SmallRing& ring;
  };

  std::unique_ptr<Node> make(World& world) {
    worlds_[world.self.value] = &world;
    Options options = options_;
    options.self = member(world.self.value);
    options.self.weight = weights_.try_emplace(world.self.value, 1).first->second;
    options.notice = [this, n = world.self.value](const Notice& notice) {
      logs_[n] += notice.text + "\n";
    };
    Parts parts{make_disk_storage(world, {.flush_bytes = 16 << 10}),
                std::make_unique<Links>(*this, world)};
    if (has_discovery_) parts.discovery = std::make_unique<Variable>(*this);
    return std::make_unique<Node>(world, std::move(options), std::move(parts));
  }
};

}  // namespace plumbline::ring
