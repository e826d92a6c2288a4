#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "network/http2/rate_limit.h"
#include "nodes/partition/pipeline/functions.h"
#include "nodes/partition/pipeline/stages.h"
#include "nodes/partition/planner/limits.h"
#include "nodes/partition/state_store/stores.h"
#include "nodes/raft/types.h"

namespace plumbline::partition {

// The timeout of a call between nodes, during which the called group may have to elect a leader.
inline Duration patience_for(Duration election_timeout, Duration least = seconds(1)) {
  return std::max(least, election_timeout * 4);
}

struct Options {
  // The partitions of a new store. The options of the registry's first leader count.
  std::vector<Bytes> split_at;
  mkv::Policy policy = mkv::RAFT;
  std::vector<std::string> stages;
  // Of a new partition whose nodes are not named.
  std::size_t replicas = 3;

  // Forwards requests for keys that another node serves, instead of answering BAD_NODE.
  bool gateway = false;
  // For the control service and between nodes, the same on all. Empty: none is needed.
  std::string token;
  std::size_t queue_max = 4096;  // open requests of one partition
  http2::Rate data_rate{.burst = 200'000, .per_second = 200'000};
  http2::Rate control_rate{.burst = 50, .per_second = 20};
  // For a call to another node. A transaction or a merge that makes no progress is given up after
  // about twice this time, and a move after ten times.
  Duration patience = patience_for(raft::Options().election_timeout);

  // What an application supplies. All nodes need the same functions and stages.
  pipeline::Functions functions = pipeline::standard_functions();
  pipeline::StageKinds stage_kinds = pipeline::standard_stages();
  state_store::MakeStateStore make_store = [](World& world) {
    return state_store::make_engine_store(world);
  };
  pipeline::OnApply on_apply;

  // On loopback, the node refuses other names in the header Host than those of these URLs.
  std::vector<std::string> origins = {};
  // The node forwards requests for this long after its replica has moved away.
  Duration proxy_time = seconds(60);

  // Whether a new store begins with its planner on.
  bool has_planner = true;
  // Those of the registry's leader count, as does its number of `replicas`.
  planner::Limits planner = {};
  // Nodes that may fail together have the same zone. Empty: this node shares none.
  std::string zone = {};
  // Of the node's disk. Without it, the planner learns only that a disk is full.
  std::function<std::uint64_t()> free_bytes = {};
};

// The job that creates the store, without its replicas.
mkv::Job founding_job(const Options& options);

}  // namespace plumbline::partition
