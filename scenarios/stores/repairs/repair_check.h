#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "scenarios/stores/repairs/lags.h"

namespace plumbline::repairs {

// What must hold while a member lags behind a narrow link, and a writer goes on at a known rate.
// Each rule applies only while no other node has a fault.
class RepairCheck {
 public:
  RepairCheck(const scenarios::RaftCluster& cluster, const scenarios::ClientContext& context);

  // The writer has waited this long for an answer, or has paused after a failure.
  void note_lost_time(Duration time) { lost_ = lost_ + time; }
  // Each Lags::kSampleEvery.
  void sample();

 private:
  // A time in which one member has lagged behind a link of one rate.
  struct Episode {
    std::uint64_t bandwidth = 0;
    Incarnation life;
    TrueTime since;
    std::uint64_t bytes = 0;  // no snapshot and log that it needs are larger
    Duration backlog;         // of its link at the beginning
    TrueTime window_since;
    Duration lost_before;  // by the writer, until then
  };

  bool lags_behind_narrow_link(NodeId node) const;
  Episode begin_episode(NodeId node) const;
  void check_end(NodeId node, const Episode& episode);
  void check_writer(NodeId node, Episode& episode);
  void check_other_disks(NodeId node);
  void check_leftovers();
  std::string describe_link(NodeId node) const;

  const scenarios::RaftCluster& cluster_;
  scenarios::Recorder& recorder_;
  // In a second, by all writers: their values, and the most that their entries take on a link.
  std::uint64_t value_bytes_ = 0;
  std::uint64_t entry_bytes_ = 0;
  Lags lags_{cluster_};
  std::map<NodeId, Episode> episodes_;
  std::map<NodeId, TrueTime> had_space_at_;
  TrueTime lagged_at_;  // any member
  Duration lost_;
};

}  // namespace plumbline::repairs
