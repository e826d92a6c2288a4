#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "network/etcd/cluster.pb.h"
#include "nodes/replica/group.h"
#include "nodes/world/transport.h"
#include "nodes/world/world.h"

namespace plumbline::process {

// Nothing for other messages of the transport.
std::optional<membership::RosterMessage> decode_roster(BytesView payload);

// The Transport of a member of an MVCC store. It reads the peer URLs of etcd's API.
//
// A member that lags does not have the newest addresses in its own log, and needs them to catch up.
// So members send each other their rosters, and each follows the one of the highest log index. It
// keeps that one in its data directory, because after a start the log is applied only when there
// is a leader.
class Rosters : public Transport {
 public:
  static constexpr Duration kUpdateEvery = milliseconds(200);

  struct Ports {
    // This member is removed from its group. Called once.
    std::function<void()> removed;
    // This member has run before, and has lost its data directory since.
    std::function<void()> has_lost_data;
    // The addresses that the rosters have now. The address book decides which of them count.
    std::function<void(const std::map<NodeId, Address>&)> listed = {};
    // What it has decided.
    std::function<std::map<NodeId, Address>()> peers = {};
  };

  // `membership` is what the file in `directory` holds.
  Rosters(World& world, std::string directory, membership::Membership membership, Ports ports);

  void send(NodeId to, MessageLabel label, Bytes payload) override {
    inner_.send(to, label, std::move(payload));
  }
  void set_receiver(Receiver receiver) override;
  void set_close_handler(CloseHandler handler) override {
    inner_.set_close_handler(std::move(handler));
  }

  // The operator has given the address of this node, so no roster changes it.
  void pin(NodeId node, const Address& address);
  // REQUIRES: it is called before the group receives a message; the group outlives its use here.
  void follow(const replica::Group& group) { group_ = &group; }
  // Takes up what the group has applied, and sends the roster. REQUIRES: the group has recovered.
  void update();

 private:
  struct Sender {
    Address address;
    Instant heard_at;
  };

  void receive(NodeId from, const membership::RosterMessage& message);
  void adopt(membership::Roster roster);
  void check_removal(const membership::Roster& roster);
  void save();
  void list_peers();

  Transport& inner_;
  Clock& clock_;
  const NodeId self_;
  const std::string directory_;
  const Ports ports_;
  const replica::Group* group_ = nullptr;
  membership::Membership membership_;
  std::string own_url_;
  std::set<NodeId> pinned_;
  std::map<NodeId, Sender> senders_;  // of the last seconds, also if they have no seat
  std::map<NodeId, Address> peers_;   // as they were listed last, without the pinned ones
  bool is_saved_ = true;
  bool cannot_save_ = false;
  bool is_removed_ = false;
};

}  // namespace plumbline::process
