#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "network/model/link.h"
#include "nodes/world/transport.h"
#include "sim/attempts.h"
#include "sim/engine.h"
#include "sim/net/bottleneck.h"

namespace plumbline::sim {

enum class Harm;
struct Machine;

// The wires between machines: what is sent over them, and what becomes of it. Messages are
// addressed to the incarnation that the receiver has when they are sent.
class Net {
 public:
  Net(Engine& engine, const std::vector<std::unique_ptr<Machine>>& machines)
      : engine_(engine), machines_(machines) {}

  // Called for each message that a node sends, before its fate is decided.
  using OnMessage = UniqueFunction<void(NodeId from, std::string_view kind, BytesView payload)>;
  void set_on_message(OnMessage call) { on_message_ = std::move(call); }
  using OnHarm = UniqueFunction<void(Harm harm, NodeId from, NodeId to)>;
  void set_on_harm(OnHarm call) { on_harm_ = std::move(call); }

  void add_machine(NodeId id);
  // nullptr when there is no such node.
  Machine* find(NodeId id) const;
  void send(Machine& from, NodeId to, MessageLabel label, Bytes payload);
  // Messages to a node that has a close handler travel on a connection. The end of the sender's
  // process closes it. So does a reset at either end, after which messages are lost for a moment.
  void close_connections_from(const Machine& sender);
  void reset_connections_of(const Machine& machine);

  // What a stream sends: it is never lost, stalls while the link is blocked or clogged, and arrives
  // after `delay` otherwise.
  void send_packet(std::uint32_t from, std::uint32_t to, Owner owner, TrueTime arrival,
                   UniqueFunction<void()> arrive, std::optional<std::uint64_t> sent_in = {},
                   std::uint64_t bytes = 0);
  // A packet's delay under the link as it is now. Loss costs a retransmission, not the packet.
  Duration packet_delay(std::uint32_t from, std::uint32_t to, const Key& key);
  // For a complete trace: returns the ticket of Mishaps for a chunk that is sent now.
  std::uint32_t note_chunk(std::uint32_t from, std::uint32_t to, TrueTime arrival);
  // The last record is the arrival of what has this ticket.
  void note_arrival(NodeId sender, std::uint64_t sent_after, std::uint32_t ticket);

  void set_state(std::uint32_t from, std::uint32_t to, const network::LinkState& state);
  const network::LinkState& state(std::uint32_t from, std::uint32_t to) const;
  void set_settings(std::uint32_t from, std::uint32_t to, const network::LinkSettings& settings);
  // See Simulation::set_bandwidth().
  void set_bandwidth(const Machine& machine, std::uint64_t bytes_per_second);
  std::uint64_t bandwidth(const Machine& machine) const;
  Duration backlog(const Machine& machine) const;

 private:
  static constexpr std::uint32_t kAbsent = UINT32_MAX;
  struct Message {
    NodeId from;
    const char* kind = "";
    std::uint64_t a = 0;
    std::uint64_t b = 0;
    std::uint32_t to = 0;  // index
    std::uint32_t copies = 0;
    Bytes payload;
    std::uint64_t sent_after = 0;  // trace records
    Incarnation receiver;
  };
  // One copy of a message on its way. Dropped without delivery when the incarnation it was meant
  // for has ended.
  class Copy;
  // What a clog or a block holds back.
  struct Held {
    Duration delay;  // of its own, counted from the release
    bool packet;     // of a stream: must not overtake the packet before it
    Owner owner;
    UniqueFunction<void()> arrive;
    std::uint64_t sent_in;  // the number of the event
  };
  struct Link {
    network::LinkState state;
    network::LinkSettings settings;
    std::vector<Held> held;
    TrueTime packet_floor;   // packets released together arrive by then; none sent later may
                             // overtake them
    TrueTime last_arrival;   // of its messages; zero: it has carried none
    TrueTime reconnects_at;  // after a reset
    std::uint64_t queued_bytes = 0;  // of its messages that wait in a bottleneck
  };

  Link& link(std::uint32_t from, std::uint32_t to);
  const Link& link(std::uint32_t from, std::uint32_t to) const;
  bool close_connection(const Machine& from, const Machine& to);
  void release(Link& link);
  bool is_narrow(std::uint32_t from, std::uint32_t to) const;
  bool has_ended(Owner owner) const;
  void queue_message(const Machine& from, std::uint32_t message, std::uint32_t ticket,
                     Duration delay);
  void leave_bottleneck(Link& way, Held held);
  void report(Harm harm, std::uint32_t from, std::uint32_t to);
  void keep_for_later(const Machine& from, const Machine& to, std::uint32_t message, Hold& hold);
  void drop(const Machine& from, NodeId to, const MessageLabel& label, Harm why);
  std::uint32_t store(const Machine& from, std::uint32_t to, const MessageLabel& label,
                      Bytes payload, std::uint32_t copies);
  void deliver(std::uint32_t message, std::uint32_t ticket);
  void let_go(std::uint32_t message, bool delivered);

  Engine& engine_;
  const std::vector<std::unique_ptr<Machine>>& machines_;
  // Before the links: what a clog still holds back when the world ends lets go of its message here.
  std::vector<Message> messages_;
  std::vector<std::uint32_t> free_;
  std::vector<std::vector<Link>> links_;  // by the indices of sender and receiver
  std::vector<std::uint32_t> index_of_;   // by id; kAbsent where there is no node
  std::deque<Bottleneck> outgoing_;       // by the index of the machine
  std::deque<Bottleneck> incoming_;
  Attempts attempts_;
  OnMessage on_message_;
  OnHarm on_harm_;
};

}  // namespace plumbline::sim
