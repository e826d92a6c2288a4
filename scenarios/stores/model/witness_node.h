#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "nodes/base/hash.h"
#include "nodes/raft/raft.h"
#include "nodes/raft/witness/witness.h"

namespace plumbline::model {

// One process of the model `witness`, from its start to its end. It connects the two cores as
// nodes/replica/attendance.h does, but its disk syncs at the end of each step.
class WitnessNode {
 public:
  using Verdict = witness::Witness::Verdict;

  static constexpr std::uint32_t kNodes = 3;
  static constexpr std::uint32_t kNewProtocol = raft::kFirstProtocol + 1;
  static constexpr Duration kSilence = seconds(1);

  struct Disk {
    raft::Raft::Recovered log = {};
    raft::GroupIdentity identity = {};
    std::uint64_t synced = 0;
    witness::Past past = {};
  };
  struct Packet {
    NodeId from;
    NodeId to;
    witness::Stamp stamp;
    std::optional<raft::Message> message;
  };
  struct Network {
    Instant now;
    std::vector<Packet> packets;
  };

  // `life` differs between the starts of a node, and is also the token of this start.
  WitnessNode(NodeId id, Disk disk, std::uint32_t protocol, std::uint32_t life);

  void drive(const raft::Event& event, Network& network);
  void send_stamp(NodeId to, bool asks, Network& network);
  Verdict receive(const Packet& packet, Network& network);

  const raft::Raft& core() const { return *core_; }
  bool is_upgraded() const { return protocol_ == kNewProtocol; }
  bool takes_part() const { return witness_->takes_part(); }
  bool leads() const { return takes_part() && core_->leading() != nullptr; }
  bool may_campaign() const {
    return takes_part() && !leads() && core_->next_deadline() != Instant::never();
  }
  bool returns() const { return witness_->past().stage == Stage::kReturning; }
  std::uint32_t life() const { return life_; }
  Disk disk() const;
  // Leaves out times and the numbers of rounds, which only grow.
  std::uint64_t hash() const;

 private:
  using Stage = witness::Past::Stage;

  witness::Witness::Local local(Instant now) const { return {*core_, identity_, synced_, now}; }
  void send(const raft::Message& message, Network& network);
  void advance(Network& network);

  NodeId id_;
  std::uint32_t protocol_;
  std::uint32_t life_;
  raft::GroupIdentity identity_;
  std::uint64_t synced_ = 0;
  std::optional<raft::Raft> core_;
  std::optional<witness::Witness> witness_;
  bool is_contradicted_ = false;
};

template <class... Numbers>
std::uint64_t fold_numbers(std::uint64_t hash, Numbers... numbers) {
  ((hash = combine(hash, static_cast<std::uint64_t>(numbers))), ...);
  return hash;
}

std::uint64_t hash_of(const WitnessNode::Disk& disk);
std::uint64_t hash_of(const witness::Stamp& stamp);

}  // namespace plumbline::model
