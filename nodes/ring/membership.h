#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "nodes/ring/local_repo.h"
#include "nodes/ring/parts.h"
#include "nodes/ring/remote_repo.h"
#include "nodes/ring/repair.h"

namespace plumbline::ring {

// Keeps this node's view up to date, from the discovery and from other nodes, and proposes the next
// record: its own entry, or the next step of a change. Any node may propose; the discovery decides.
class Membership {
 public:
  // All of them outlive this. Without a discovery, the members are fixed.
  Membership(World& world, const Options& options, LocalKVRepo& local, RemoteKVRepo& remote,
             const Repair& repair, Discovery* discovery);
  // Errors: kInvalid, when the data belongs to other fixed members.
  Status start(Yield& yield);

  // REQUIRES: the view is of this ring.
  void receive_view(NodeId from, Message message);
  // The data is an old copy. From now on it counts as a new disk with this number, which has to be
  // refilled. Waits for the discovery.
  void renew_disk(Yield& yield, std::uint64_t disk, bool is_back = false);
  // `renew` is called when a view shows that the node has run on another disk since this one.
  void on_replaced(std::function<void(bool is_back)> renew) { replaced_ = std::move(renew); }
  // A node of some ring has called before this node has a view.
  void note_caller(NodeId from) { caller_ = {from, world_.clock.now()}; }
  // The same, and it has sent its record.
  void note_offer(NodeId from, const hash_ring::Record& record) { offers_[from] = record; }
  // It has no view, but a peer calls it, or fails the handshake.
  bool may_have_ring() const;
  // Its disk was empty at this start.
  bool began_empty() const { return local_.state().past.disk == new_disk_; }
  // The discovery has answered, but with another ring or an earlier epoch than this node has.
  bool discovery_lacks_record() const { return lacks_record_; }
  // The record has the address of another process for this node.
  bool is_displaced() const;
  // The discovery may have a new record.
  void refresh();
  Instant next_fetch() const { return next_fetch_; }
  // There may be something to propose.
  void wake() { woken_.set(); }
  // Begins the change in which a member leaves; if `epoch` is given, only from that epoch. Errors:
  // kNotFound, kInvalid, and those of Discovery::propose(); each detail is a line for the operator.
  // Unless `is_forced`, it is refused if the members that answer would lack a quorum afterwards.
  Status remove(Yield& yield, NodeId node, std::optional<std::uint64_t> epoch,
                bool is_forced = false);
  // The number for a node with this address for peers: the one that the record has for it, or a
  // new one. The node joins by itself when it runs. Errors: as of remove().
  Result<NodeId> reserve(Yield& yield, const std::string& address);

 private:
  void register_node(Yield& yield);
  void follow_discovery(Yield& yield);
  Status fetch(Yield& yield);
  Status found_ring(Yield& yield);
  void await_fixed_ring(Yield& yield);
  Result<std::uint64_t> choose_offer(const hash_ring::Record& fixed) const;
  Status check_address_is_free(Yield& yield, const hash_ring::Record& found);
  Status check_quorums_without(Yield& yield, NodeId node);
  Status fetch_for_change(Yield& yield);
  Status check_restored_for(const hash_ring::Record& found) const;
  Status propose(Yield& yield, const hash_ring::Record& next);
  Result<std::optional<hash_ring::Record>> next_record();
  void raise_fixed_protocol(Yield& yield);
  void follow_peers(Yield& yield);
  void adopt(Yield& yield, const View& view);
  void refuse(const Error& error);

  World& world_;
  const Options& options_;
  LocalKVRepo& local_;
  RemoteKVRepo& remote_;
  const Repair& repair_;
  Discovery* const discovery_;
  const std::uint64_t new_disk_;  // the number of this disk if it is empty, and of a new ring
  fiber::Event woken_;
  Instant next_fetch_;
  bool has_entered_ = false;         // since its start, the record has had this node's options
  std::map<NodeId, Message> views_;  // received and not yet adopted
  fiber::Event has_views_;
  std::function<void(bool is_back)> replaced_;
  std::optional<std::pair<NodeId, Instant>> caller_;
  std::map<NodeId, hash_ring::Record> offers_;
  bool has_listened_ = false;
  bool lacks_record_ = false;
  std::string silent_address_;  // a former one of this node
};

}  // namespace plumbline::ring
