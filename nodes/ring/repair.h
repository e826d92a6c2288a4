#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>

#include "nodes/ring/hash_ring/disks.h"
#include "nodes/ring/hash_ring/progress.h"
#include "nodes/ring/local_repo.h"
#include "nodes/ring/puller.h"
#include "nodes/ring/remote_repo.h"

namespace plumbline::ring {

// Exchanges reports with all other nodes, pulls from those whose digest differs (R-ring-25), and
// stores what hash_ring::Progress concludes.
class Repair {
 public:
  // All of them outlive this.
  Repair(World& world, const Options& options, LocalKVRepo& local, RemoteKVRepo& remote);
  // `progressed` is called when the node may be able to join, or a step may be done.
  void start(std::function<void()> progressed);

  // REQUIRES: the report was made under this node's view.
  void receive(NodeId from, const Report& report);
  bool is_step_done() const { return progress_.is_step_done(local_.layout(), own_); }
  // The record has an earlier protocol than all its nodes support.
  bool may_raise_protocol() const;
  // The other node has reported lately; and it counts in quorums.
  bool is_reachable(NodeId node) const;
  bool is_serving(NodeId node) const;
  bool has_reported(NodeId node, Instant since) const {
    return heard_.contains(node) && heard_.at(node) >= since;
  }
  // What keeps this node from being refilled.
  hash_ring::Lack lack() const { return find_lack(local_.state(), progress_.reports()); }
  // Lets it be refilled from what the owners have. False: it does not wait for that.
  bool accept_loss();
  std::uint64_t fetched() const { return puller_.fetched(); }

 private:
  void begin_view();
  void report_for_ever(Yield& yield);
  void conclude(Yield& yield);
  void advance(State& state, Duration elapsed) const;
  hash_ring::Lack find_lack(const State& state, std::map<NodeId, Report> reports) const;
  void warn_of_lack();
  void send_reports();
  bool may_hold_deleted_values(const State& state) const;
  bool is_old_copy_usable() const;
  void send_report(NodeId to);
  void pull_for_ever(Yield& yield);

  World& world_;
  const Options& options_;
  LocalKVRepo& local_;
  RemoteKVRepo& remote_;
  Puller puller_;
  std::function<void()> progressed_;
  Instant aged_;  // when the horizon was last told the time
  fiber::Event news_;
  fiber::Event differs_;
  fiber::Event new_view_;
  bool accepts_loss_ = false;  // until it is whole
  bool has_warned_ = false;
  Instant next_view_;
  // Under the present view.
  hash_ring::Progress progress_;
  Report own_;
  Instant next_report_;
  std::map<NodeId, Instant> heard_;
  std::set<NodeId> differing_;
};

}  // namespace plumbline::ring
