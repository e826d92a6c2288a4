#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "nodes/ring/hash_ring/witness.h"
#include "nodes/ring/local_repo.h"
#include "nodes/ring/membership.h"
#include "nodes/ring/remote_repo.h"
#include "nodes/service/directory/rival.h"

namespace plumbline::ring {

// Decides whose messages count, and whether this node's own data does. It ignores and names nodes
// of other rings, and carries out what hash_ring::Witness concludes.
class Peers {
 public:
  // All of them outlive this.
  Peers(World& world, const Options& options, LocalKVRepo& local, RemoteKVRepo& remote,
        Membership& membership);
  // REQUIRES: `local` has just been opened.
  void start();

  // Returns whether the message may be handled. REQUIRES: it has a view, or this node's stamp.
  bool admit(NodeId from, const Message& message);
  // The protocol that a node has announced last; 0 if it has sent nothing.
  std::uint32_t protocol_of(NodeId node) const;
  bool is_ignored(NodeId node) const { return peers_.contains(node) && peers_.at(node).is_ignored; }
  // The ring because of which this node refuses clients, and counts in no quorum; zero: none.
  std::uint64_t rival() const { return rival_.identity(); }
  // The identities of the other rings whose nodes call this one.
  std::set<std::uint64_t> other_rings() const;
  // See directory::find_awaited(). The node refuses clients meanwhile.
  std::optional<std::string> find_awaited() const;

 private:
  struct Peer {
    std::uint32_t protocol = 0;
    bool has_confirmed = false;  // it has seen nothing of this node that the data lacks
    bool is_ignored = false;
    bool has_other_data = false;  // it is whole, in another ring
    bool has_other_time = false;
    Instant next_reminder;
    directory::ListedNodes listed;
  };

  struct Stranger {
    std::uint64_t ring = 0;
    Instant heard_at;
    bool expects_this_node = false;
  };

  void watch_members();
  bool check_past(NodeId from, const Message& message);
  void check_clock(NodeId from, WallTime theirs);
  void ignore(NodeId from, const std::string& reason);
  void ignore_stranger(NodeId from, const Message& message);
  void begin_anew(NodeId witness, const hash_ring::Moment& lost);
  void renew(const std::string& reason, const Key& key, bool is_back);
  bool may_have_rival() const;
  void note_stranger(NodeId from, const Message& message);
  void watch_rival(Yield& yield);
  void watch_listed(Yield& yield);
  void decide_trust();
  // Of the other nodes of the record.
  std::size_t count_others(bool Peer::* has = nullptr) const;
  bool is_outnumbered() const { return 2 * count_others(&Peer::has_other_data) > count_others(); }
  void run(Yield& yield);

  World& world_;
  const Options& options_;
  LocalKVRepo& local_;
  RemoteKVRepo& remote_;
  Membership& membership_;
  hash_ring::Witness witness_;
  std::map<NodeId, Peer> peers_;
  std::map<NodeId, Stranger> strangers_;
  directory::Rival rival_;
  bool is_confirmed_ = false;
  bool has_refused_ = false;
  bool awaits_listed_ = false;
  bool has_waited_ = false;     // long enough for the answers of running nodes
  bool has_forgotten_ = false;  // and that is not durable yet
};

// The refusal of a node that has a rival.
Error describe_second_ring(const Options& options, std::uint64_t older_ring);

}  // namespace plumbline::ring
