#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "nodes/ring/hash_ring/progress.h"
#include "nodes/ring/hash_ring/record.h"
#include "nodes/ring/hash_ring/witness.h"
#include "nodes/ring/quorum/horizon.h"
#include "nodes/ring/quorum/version.h"
#include "nodes/service/directory/listed_nodes.h"

namespace plumbline::ring {

struct Entry {
  Bytes key;
  quorum::Copy copy;
};

// The ring as one node knows it. Nodes work together only while their views are equal.
struct View {
  hash_ring::Record record;
  // A random number for each empty disk with which a node has ever begun. A new disk changes the
  // view, so that no coordinator can still count an acknowledgment of the disk before it.
  // hash_ring/disks.h describes further entries.
  std::map<std::uint64_t, NodeId> disks;

  friend bool operator==(const View&, const View&) = default;
};

// Views of different rings must never be joined.
bool is_other_ring(const View& own, const View& theirs);

// What a node keeps on its disk beside copies and hints.
struct State {
  View view;
  bool whole = false;   // it was refilled since its disk was empty, and counts in quorums
  bool joined = false;  // a record has listed it; once removed, it does not join again
  // The last epoch in which it has taken over the fence of a member, while it was joining.
  std::uint64_t informed = 0;
  quorum::Horizon horizon;
  hash_ring::Past past;
  std::map<NodeId, hash_ring::Moment> seen;  // see hash_ring::Witness
  // Set while an old copy is refilled: the floor of that copy.
  std::optional<std::int64_t> old_floor;
  // The disk has returned after the node ran on others, none of which became whole. Until it is
  // whole again.
  bool is_back = false;
  std::uint64_t older_ring = 0;  // its rival (nodes/service/directory/rival.h)
  // Its address for peers, if a start of this node has created the ring. Release 0.4.0 stored none.
  std::string created_at = {};
  directory::ListedNodes listed = {};  // at the first member, until the ring serves

  friend bool operator==(const State&, const State&) = default;
};

using hash_ring::Report;

struct Message {
  // The numbers are sent.
  enum class Kind : std::uint8_t {
    kView = 1,    // also the refusal of a request under another view
    kReport,      // has no answer
    kGet,         // the copy of one key
    kGetNoValue,  // the same without its value
    kWrite,       // store entries of quorum::Origin::kWriter
    kWriteBack,   // store entries of quorum::Origin::kOwner
    kCompare,     // the digest of each range that the sender copies from the receiver
    kPull,        // the entries in the rows [from, until) whose digests are not listed
    kCopy,        // answers kGet and kGetNoValue
    kStored,      // answers kWrite and kWriteBack
    kPage,        // answers kCompare and kPull; the next pull begins at `until`
  };

  Kind kind = Kind::kReport;
  std::uint64_t stamp = 0;  // names the sender's view; an answer has that of its request
  std::uint64_t call = 0;   // an answer has that of its request
  std::int64_t mark = 0;    // of the sender's quorum::Horizon
  bool refused = false;
  std::vector<Entry> entries;
  Bytes from;
  Bytes until;
  std::vector<std::uint64_t> digests;
  std::optional<View> view;
  Report report;  // its protocol is set in all messages
  hash_ring::Testimony testimony;
  std::optional<WallTime> clock;       // of the sender
  bool full = false;                   // the sender has no disk space for values
  directory::ListedNodes listed = {};  // of the sender's State

  bool is_answer() const { return kind >= Kind::kCopy; }
};

}  // namespace plumbline::ring
