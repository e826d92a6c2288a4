#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "nodes/base/ids.h"

namespace plumbline::hash_ring {

// How far the data of a node has come. A node sends only moments that are durable.
struct Moment {
  std::uint64_t disk = 0;    // see Past::disk
  std::uint64_t start = 0;   // the token of a start; 0: there is no moment
  std::uint64_t writes = 0;  // to this disk, in all starts together

  bool has_start_of(const Moment& other) const {
    return disk == other.disk && start == other.start;
  }
  friend bool operator==(const Moment&, const Moment&) = default;
};

// The last starts of a node on one disk, oldest first.
struct Past {
  struct Start {
    std::uint64_t token = 0;   // random
    std::uint64_t writes = 0;  // before this start

    friend bool operator==(const Start&, const Start&) = default;
  };
  static constexpr std::size_t kStartsMax = 32;

  std::uint64_t disk = 0;  // its number in the view; 0 if a node of protocol 1 has begun it
  std::vector<Start> starts;

  // Does nothing if this start is the last one already.
  void add_start(Start start);
  // In both calls, `writes` is the present count.
  Moment now(std::uint64_t writes) const;
  // Whether this disk has had a moment that its data does not include.
  bool lacks(const Moment& moment, std::uint64_t writes) const;

  friend bool operator==(const Past&, const Past&) = default;
};

// What each message carries about the data of its sender and of its receiver.
struct Testimony {
  Moment own;           // of the sender
  Moment seen;          // the last one of the receiver that the sender has accepted
  Moment checked;       // of an earlier start of the sender, which its data includes
  bool denies = false;  // the sender's data lacks what the receiver has seen of it
};

// Notices a node that has forgotten something. Each node remembers the last moment of each other
// one, and sends it back. Only the node itself compares it with its past, so a late message cannot
// raise a false alarm. A new start of a node is accepted after that comparison has succeeded.
class Witness {
 public:
  enum class Verdict : std::uint8_t {
    kAccepted,
    kUnchecked,  // the sender has not yet shown that it has all that this node has seen of it
    kForgotten,  // this node runs on an old copy
    kDiverged,   // the sender comes from a copy of the ring that has run separately
  };
  struct Result {
    Verdict verdict = Verdict::kAccepted;
    bool has_news = false;      // the sender waits for this node's next testimony
    bool has_new_disk = false;  // the sender has lost the data that this node has seen
  };

  explicit Witness(std::map<NodeId, Moment> seen = {});

  // From now on, only moments of these nodes are remembered.
  void watch(std::set<NodeId> nodes);
  // REQUIRES: the sender belongs to the same ring.
  Result receive(NodeId from, const Testimony& theirs, const Past& past, std::uint64_t writes);
  Testimony testify(NodeId to, const Moment& own) const;
  // To be stored, for the next start.
  const std::map<NodeId, Moment>& seen() const { return seen_; }

 private:
  struct Exchange {
    Moment checked;
    bool denies = false;
    bool has_vouched = false;  // the other node has accepted this start
  };

  std::set<NodeId> watched_;
  std::map<NodeId, Moment> seen_;
  std::map<NodeId, Exchange> exchanges_;
};

}  // namespace plumbline::hash_ring
