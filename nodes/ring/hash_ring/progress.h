#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "nodes/ring/hash_ring/layout.h"

namespace plumbline::hash_ring {

// What a node sends to each other node at intervals. It holds for the view of its message.
struct Report {
  bool whole = false;
  bool copied = false;      // it is whole, and has all ranges that it gains
  std::int64_t fence = 0;   // see quorum::Horizon
  std::int64_t synced = 0;  // it has all earlier versions of its ranges that any owner can have
  // Of the ranges that the receiver copies from the sender. None: the sender is still counting.
  std::optional<std::uint64_t> digest;
  std::uint32_t protocol = kProtocol;  // the greatest that the sender supports
  bool is_back = false;                // see ring::State
  bool is_restored = false;            // its disk has begun with a backup

  friend bool operator==(const Report&, const Report&) = default;
};

// What one node knows of the others under one view of the ring, and what follows from it. Each fact
// stays true under that view, so reports may be late. Under the next view the node begins anew.
class Progress {
 public:
  explicit Progress(NodeId self) : self_(self) {}

  void receive(NodeId from, const Report& report) { reports_[from] = report; }
  const std::map<NodeId, Report>& reports() const { return reports_; }
  // Of the sources whose copies this node has.
  const std::map<NodeId, Report>& pulled() const { return pulled_; }
  // This node has all shared copies that `source` had when it made the report.
  void note_pulled(NodeId source, const Report& report);

  // With `accepts_loss`, the node is content with all that the other owners have, however few of
  // them are whole.
  bool is_refilled(const Layout& layout, bool accepts_loss) const;
  bool has_copied(const Layout& layout) const;
  bool is_step_done(const Layout& layout, const Report& own) const;
  // Whether all other nodes of the record have announced this protocol.
  bool all_support(const Record& record, std::uint32_t protocol) const;

  std::int64_t highest_fence() const;
  // Whether highest_fence() includes that of a whole member, which is at least any node's floor.
  bool knows_fence(const Record& record) const;
  // For the own report, and for the own quorum::Horizon. Both are 0 while members change.
  std::int64_t synced(const Record& record, std::int64_t own_fence) const;
  std::int64_t floor(const Record& record, std::int64_t own_synced) const;

 private:
  std::int64_t least_of_members(const Record& record, const std::map<NodeId, Report>& reports,
                                std::int64_t Report::* field, std::int64_t own) const;

  NodeId self_;
  std::map<NodeId, Report> reports_;
  std::map<NodeId, Report> pulled_;
};

}  // namespace plumbline::hash_ring
