#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "nodes/ring/local_repo.h"
#include "nodes/ring/message.h"
#include "nodes/ring/parts.h"
#include "nodes/ring/quorum/peer_clocks.h"

namespace plumbline::ring {

// Until then, a message or its answer may still arrive.
inline constexpr Duration kAskAgainAfter = milliseconds(200);

// The copies of other nodes (R-ring-6): sends requests under this node's view, and finds the call
// that each answer belongs to. The node itself may be asked too.
class RemoteKVRepo {
 public:
  using Receiver = std::function<void(NodeId from, Message message)>;

  // Receives the answers to any number of requests as long as it lives.
  class Call {
   public:
    Call(RemoteKVRepo& repo, Receiver receiver);
    ~Call() { repo_.calls_.erase(number_); }
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;
    std::uint64_t number() const { return number_; }

   private:
    friend class RemoteKVRepo;
    RemoteKVRepo& repo_;
    const std::uint64_t number_;
    Receiver receiver_;
    Instant asked_;
  };

  // `to_self` receives what this node sends to itself. The others outlive this.
  RemoteKVRepo(World& world, const Options& options, const LocalKVRepo& local, Carrier& carrier,
               Receiver to_self);

  void get(Call& call, NodeId node, const Bytes& key);
  void get_no_value(Call& call, NodeId node, const Bytes& key);
  // A tombstone removes its key.
  void add_or_update(Call& call, NodeId node, Entry entry, quorum::Origin origin);
  // Repeats the request until it is answered. Nothing after the timeout, or under another view.
  std::optional<Message> ask(Yield& yield, NodeId node, const Message& request);
  std::optional<Message> ask(Yield& yield, NodeId node, const Message& request, Duration timeout);
  const Counts& metrics() const { return counts_; }

  // A message without a stamp gets the present one.
  void send(NodeId to, Message message);
  void send_view(NodeId to);
  Carrier& carrier() { return carrier_; }
  void receive_answer(NodeId from, Message answer);
  using Testify = std::function<hash_ring::Testimony(NodeId to)>;
  void testify_by(Testify testify) { testify_ = std::move(testify); }

  // Keeps what a message shows of its sender's clock and disk, for the next two calls.
  void note_sender(NodeId from, const Message& message);
  WallTime time_for_version() const;
  // So many owners have full disks that the others are no write quorum.
  bool lacks_space(const quorum::Plan& plan) const;

 private:
  void request(Call& call, NodeId node, Message message);

  World& world_;
  const Options& options_;
  const LocalKVRepo& local_;
  Carrier& carrier_;
  const Receiver to_self_;
  std::uint64_t last_call_;
  std::map<std::uint64_t, Call*> calls_;
  Testify testify_ = [](NodeId) { return hash_ring::Testimony(); };
  quorum::PeerClocks clocks_;
  std::set<NodeId> full_;
  Counts counts_;
};

}  // namespace plumbline::ring
