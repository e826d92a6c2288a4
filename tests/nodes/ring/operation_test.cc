#include "nodes/ring/quorum/operation.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

#include "checker/check.h"
#include "nodes/ring/quorum/horizon.h"

namespace plumbline::quorum {
namespace {

constexpr NodeId kA{1};
constexpr NodeId kB{2};
constexpr NodeId kC{3};
constexpr Quorums kTwoOfThree{.read = 2, .write = 2};
const LastTsMerger kLastTs;

Copy copy_at(std::int64_t time, const char* value) {
  return {{.time = time, .node = kA, .incarnation = Incarnation(1)}, value};
}

class OneOperation : public testing::Test {
 protected:
  void begin(Operation operation) {
    operation_.emplace(std::move(operation)).follow({{{kA, kB, kC}, kTwoOfThree}});
  }
  void receive(NodeId owner, const Copy& copy) {
    operation_->receive_copy(owner, copy, clock_, WallTime{100});
  }

  std::optional<Operation> operation_;
  HybridClock clock_{kA, Incarnation(7)};
};

TEST_F(OneOperation, ReadOfEqualCopiesIsDoneAtOnce) {
  begin(Operation("k", kLastTs));
  receive(kA, copy_at(5, "x"));
  EXPECT_EQ(operation_->outcome(), Outcome::kOpen);
  receive(kC, copy_at(5, "x"));
  EXPECT_EQ(operation_->outcome(), Outcome::kDone);
  EXPECT_EQ(operation_->copy(), copy_at(5, "x"));
}

TEST_F(OneOperation, ReadOfDifferentCopiesSendsTheNewestOnUnderItsOwnVersion) {
  begin(Operation("k", kLastTs));
  receive(kA, copy_at(5, "old"));
  receive(kB, copy_at(6, "new"));
  EXPECT_EQ(operation_->phase(), Operation::Phase::kStore);
  EXPECT_EQ(operation_->copy(), copy_at(6, "new"));
  EXPECT_EQ(operation_->silent(), (std::vector{kA, kC}));
  operation_->receive_stored(kC);
  EXPECT_EQ(operation_->outcome(), Outcome::kDone);
}

// R-ring-26: the clock shows 100.
TEST_F(OneOperation, WriteGetsALaterVersionThanAllThatItSees) {
  begin(Operation("mine"));
  receive(kB, copy_at(2'000, "from a clock that is ahead"));
  receive(kC, copy_at(1, "old"));
  EXPECT_GT(operation_->copy().version, copy_at(2'000, "").version);
  EXPECT_EQ(operation_->copy().value, "mine");
  EXPECT_EQ(operation_->silent().size(), 3U);
}

// R-ring-14
TEST_F(OneOperation, WriteWithoutAQuorumFailsBeforeAnyOwnerStoresIt) {
  begin(Operation("mine"));
  receive(kB, {});
  EXPECT_EQ(operation_->phase(), Operation::Phase::kAsk);
  operation_->give_up();
  EXPECT_EQ(operation_->outcome(), Outcome::kFailed);
}

TEST_F(OneOperation, WriteThatTooFewOwnersHaveStoredIsUnknown) {
  begin(Operation("mine"));
  receive(kA, {});
  receive(kB, {});
  operation_->receive_stored(kA);
  operation_->receive_stored(kA);  // a repeated message
  operation_->give_up();
  EXPECT_EQ(operation_->outcome(), Outcome::kUnknown);
}

// R-ring-23
TEST_F(OneOperation, WriteKeepsItsVersionUnderANewRingAndNeedsBothQuorums) {
  begin(Operation("mine"));
  receive(kA, {});
  receive(kB, {});
  operation_->receive_stored(kA);
  const Copy copy = operation_->copy();
  operation_->follow({{{kA, kB, kC}, kTwoOfThree}, {{kA, kB, NodeId(4)}, kTwoOfThree}});
  operation_->receive_stored(kB);
  operation_->receive_stored(kC);
  EXPECT_EQ(operation_->outcome(), Outcome::kOpen);
  operation_->receive_stored(NodeId(4));
  EXPECT_EQ(operation_->outcome(), Outcome::kDone);
  EXPECT_EQ(operation_->copy(), copy);
}

TEST_F(OneOperation, RemovedTombstoneOutweighsAnEarlierAnswerWithTheDeletedValue) {
  begin(Operation("k", kLastTs));
  receive(kA, copy_at(5, "deleted"));
  receive(kB, Horizon{.floor = 9}.absent());
  EXPECT_EQ(operation_->outcome(), Outcome::kDone);
  EXPECT_EQ(operation_->copy().value, std::nullopt);
}

// Clients, coordinators and owners of one key. Messages are lost, repeated and overtaken,
// coordinators crash, and clocks show anything.
class Crowd {
 public:
  Crowd(std::uint64_t seed, std::uint32_t owners, Quorums quorums)
      : random_(seed), quorums_(quorums) {
    for (std::uint32_t i = 1; i <= owners; ++i) copies_[NodeId(i)];
    for (std::uint32_t i = 1; i <= 3; ++i) clients_.push_back({.node = NodeId(i)});
  }

  checker::History run() {
    for (time_ = 1; time_ < 1'500; ++time_) {
      Client& client = clients_[below(clients_.size())];
      if (!client.operation) {
        begin(client);
      } else if (messages_.empty() || below(4) == 0) {
        send(client);
      } else {
        deliver();
      }
      if (client.operation && below(60) == 0) client.operation->give_up();
      end_if_done(client);
      if (below(200) == 0) crash(client);
    }
    return std::move(history_);
  }

 private:
  struct Client {
    NodeId node;
    Incarnation incarnation{1};
    std::uint64_t call = 0;
    std::size_t index = 0;  // in the history
    std::optional<Operation> operation = std::nullopt;
    HybridClock clock{node, incarnation};
  };
  struct Message {
    std::size_t client;
    std::uint64_t call;
    NodeId owner;
    std::optional<Copy> store;  // nothing: it asks
  };

  std::uint64_t below(std::uint64_t bound) { return random_() % bound; }

  std::vector<NodeId> owners() const {
    std::vector<NodeId> owners;
    for (const auto& [node, copy] : copies_) owners.push_back(node);
    return owners;
  }

  void begin(Client& client) {
    checker::Operation record;
    record.process = client.node.value;
    record.key = "k";
    record.invoked_at = time_;
    if (below(2) == 0) {
      record.function = checker::Function::kRead;
      client.operation.emplace("k", kLastTs);
    } else {
      record.function = checker::Function::kWrite;
      record.arguments = {checker::Value(time_)};
      client.operation.emplace(std::to_string(time_));
    }
    client.operation->follow({{owners(), quorums_}});
    ++client.call;
    client.index = history_.operations.size();
    history_.operations.push_back(std::move(record));
  }

  void send(Client& client) {
    const bool stores = client.operation->phase() == Operation::Phase::kStore;
    for (const NodeId owner : client.operation->silent()) {
      const auto number = static_cast<std::size_t>(&client - clients_.data());
      messages_.push_back({number, client.call, owner,
                           stores ? std::optional(client.operation->copy()) : std::nullopt});
    }
  }

  // The answer arrives at once, or never.
  void deliver() {
    const std::size_t which = below(messages_.size());
    const Message message = messages_[which];
    if (below(5) != 0) messages_.erase(messages_.begin() + static_cast<std::ptrdiff_t>(which));
    Copy& copy = copies_[message.owner];
    if (message.store && message.store->version > copy.version) copy = *message.store;
    Client& client = clients_[message.client];
    if (below(4) == 0 || client.call != message.call || !client.operation) return;
    if (message.store) {
      client.operation->receive_stored(message.owner);
    } else {
      const WallTime now{static_cast<std::int64_t>(below(1'000))};
      client.operation->receive_copy(message.owner, copy, client.clock, now);
    }
    end_if_done(client);
  }

  void end_if_done(Client& client) {
    if (!client.operation || client.operation->outcome() == Outcome::kOpen) return;
    checker::Operation& record = history_.operations[client.index];
    record.returned_at = time_;
    switch (client.operation->outcome()) {
      case Outcome::kDone: record.outcome = checker::Outcome::kOk; break;
      case Outcome::kFailed: record.outcome = checker::Outcome::kFail; break;
      default: break;
    }
    if (record.outcome == checker::Outcome::kOk && record.function == checker::Function::kRead) {
      const auto& value = client.operation->copy().value;
      record.results = {value ? checker::Value(std::stol(*value)) : checker::Value()};
    }
    client.operation.reset();
  }

  void crash(Client& client) {
    if (client.operation) history_.operations[client.index].returned_at = time_;
    client = {
        .node = client.node, .incarnation = client.incarnation.next(), .call = client.call + 1};
  }

  std::mt19937_64 random_;
  Quorums quorums_;
  std::map<NodeId, Copy> copies_;
  std::vector<Client> clients_;
  std::vector<Message> messages_;
  checker::History history_;
  std::int64_t time_ = 0;
};

std::uint64_t invalid_histories(std::uint32_t owners, Quorums quorums) {
  std::uint64_t invalid = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    const checker::CheckResult result = checker::check_history(Crowd(seed, owners, quorums).run());
    const checker::Report* const finding = result.finding();
    if (finding != nullptr && finding->verdict == checker::Verdict::kInvalid) ++invalid;
  }
  return invalid;
}

TEST(Operations, AreLinearizableWhenQuorumsOverlap) {
  EXPECT_EQ(invalid_histories(3, {.read = 2, .write = 2}), 0U);
  EXPECT_EQ(invalid_histories(3, {.read = 1, .write = 3}), 0U);
  EXPECT_EQ(invalid_histories(3, {.read = 3, .write = 1}), 0U);
  EXPECT_EQ(invalid_histories(5, {.read = 3, .write = 3}), 0U);
  EXPECT_EQ(invalid_histories(1, {.read = 1, .write = 1}), 0U);
}

}  // namespace
}  // namespace plumbline::quorum
