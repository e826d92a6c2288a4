#pragma once

#include <array>
#include <bitset>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/stores/model/model.h"
#include "scenarios/stores/model/witness_node.h"

namespace plumbline::model {

// The three nodes of the model `witness`: what can happen to them, and what must hold. Each action
// delivers messages among the nodes that it reaches until none is left, and loses all others.
class WitnessGroup {
 public:
  using Number = std::uint32_t;                        // of a node
  using Nodes = std::bitset<WitnessNode::kNodes + 1>;  // by number

  static constexpr std::array<Number, 3> kNumbers{1, 2, 3};
  static constexpr Nodes kAll{0b1110};
  // The node whose disk is copied and lost.
  static constexpr Number kVictim = 3;

  // A settled store, whose last `old` nodes announce only the first protocol.
  WitnessGroup(Number leader, Number old);

  void campaign(Number number, Nodes reached);
  void replicate(Number leader, Nodes reached);
  void write(Number leader, Nodes reached);
  // With a roll call, which the nodes in `reached` answer.
  void restart(Number number, bool upgraded, Nodes reached);
  void ask_for_seat(Nodes reached);
  void copy_disk();
  void drop_copy();
  // The victim starts, upgraded, on the copy. If none was taken, its disk is empty.
  void lose_disk(Nodes reached);
  // It has the victim's number, but not its address. It runs on the copy, or asks for a replica.
  void run_second_process(bool returns);
  void delay_stamp(Number from, Number to);
  void deliver_delayed();
  // Without further faults, the store must get three voters with equal logs and the new protocol.
  void heal();

  const WitnessNode& node(Number number) const { return *nodes_[number]; }
  // It has received the number of its new replica, and must start again.
  bool is_seated(Number number) const {
    return !node(number).takes_part() && !node(number).returns();
  }
  bool has_delayed() const { return delayed_.has_value(); }
  // The nodes that have seen a state of the victim which the copy lacks.
  Nodes witnesses() const;
  const std::optional<Finding>& finding() const { return finding_; }
  std::uint64_t hash() const;

 private:
  using Packet = WitnessNode::Packet;

  WitnessNode& edit(Number number);
  void start(Number number, WitnessNode::Disk disk, bool upgraded);
  void call_roll(Number number, Nodes reached);
  void deliver_all(Nodes reached, bool only_votes = false);
  void deliver(const Packet& packet);
  void observe_victim(const Packet& packet);
  bool copy_lacks(raft::Start start, std::uint64_t synced) const;
  void check(Number number);
  bool is_whole() const;
  void report(const char* property, Number number, const std::string& what);

  // Copies of a group share the nodes that they have not changed.
  std::array<std::shared_ptr<WitnessNode>, WitnessNode::kNodes + 1> nodes_;
  WitnessNode::Network network_;
  std::optional<Packet> delayed_;
  WitnessNode::Disk copy_;

  // What has really happened. No node can read this.
  struct Committed {
    raft::Entry entry;
    Term in;
  };
  std::vector<Committed> committed_;
  std::map<Term, Number> leaders_;
  std::map<ReplicaId, int> disk_of_;  // of the victim's replicas
  int disk_ = 0;                      // counts the losses that a node could notice
  bool has_forgotten_ = false;        // and has no new replica yet
  Nodes has_seen_;
  std::optional<Finding> finding_;
};

}  // namespace plumbline::model
