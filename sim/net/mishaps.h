#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/model/link.h"
#include "nodes/base/ids.h"
#include "nodes/base/time.h"

namespace plumbline::sim {

// How a fault affects what one node sends to another. The last three are states of the receiver.
enum class Harm { kBlock, kClog, kLoss, kDelay, kDuplicate, kReset, kDown, kPause, kSlowProcessor };

// Which messages and chunks were lost, delayed or repeated, and by which fault. The fault is looked
// up when it acts, so it is known even if it has ended long before the arrival.
class Mishaps {
 public:
  using FaultId = std::optional<std::uint32_t>;
  // Returns the fault that does this harm now. The simulator itself knows no faults.
  using FindFault = std::function<FaultId(Harm harm, NodeId from, NodeId to)>;

  // A copy of a message, or a chunk, when it is sent.
  struct Departure {
    NodeId from;
    NodeId to;
    const network::LinkSettings& settings;
    const network::LinkState& state;
    TrueTime now;
    Duration delay;
    bool is_chunk = false;
    bool is_repetition = false;
  };

  void set_find_fault(FindFault find) { find_ = std::move(find); }

  // Returns the ticket for note_arrival(). It is 0 if nothing unusual happens.
  std::uint32_t note_departure(const Departure& departure);
  // The same for what this fault has held back.
  std::uint32_t note_late(std::uint32_t fault, bool is_repetition);
  void note_arrival(std::uint64_t record, std::uint32_t ticket);
  void note_loss(std::uint64_t record, Harm harm, NodeId from, NodeId to);

  void note_death(NodeId node, Incarnation incarnation);
  // The message was sent to an incarnation that has ended since.
  void note_loss_by_death(std::uint64_t record, NodeId node, Incarnation incarnation);

  // An event that was due at this time waits, because its node is paused or busy.
  void note_held(NodeId node, TrueTime due, bool is_paused);
  // What arrives between these two calls has waited since `due`.
  void begin_release(NodeId node, TrueTime due);
  void end_release() { releasing_.reset(); }

  // The value of `mishaps` in the header.
  std::string json() const;

 private:
  enum class Type : std::uint8_t { kLost, kDelayed, kRepeated };
  struct Mishap {
    Type type = Type::kLost;
    FaultId fault;
  };
  struct Backlog {
    TrueTime until;
    FaultId fault;
  };

  FaultId find(Harm harm, NodeId from, NodeId to) const;
  std::optional<Mishap> find_delay(const Departure& departure);

  FindFault find_;
  std::vector<std::vector<Mishap>> tickets_{1};
  std::map<std::pair<NodeId, NodeId>, Backlog> backlogs_;  // late chunks, which none can overtake
  std::map<std::pair<NodeId, Incarnation>, FaultId> deaths_;
  std::map<std::pair<NodeId, TrueTime>, FaultId> held_;
  std::optional<Mishap> releasing_;
  std::vector<std::pair<std::uint64_t, Mishap>> by_record_;
};

}  // namespace plumbline::sim
