#pragma once

#include <set>
#include <vector>

#include "nodes/partition/router.h"

namespace plumbline::partition {

// The partitions as their leaders report them, for operators.
struct Census {
  struct Range {
    mkv::Partition partition;  // without a leader unless one has answered
    std::uint64_t bytes = 0;
  };
  std::vector<Range> ranges;
  std::set<NodeId> silent;
};

// Takes one call for each node, and wakes no group.
class CensusTaker {
 public:
  CensusTaker(Context& context, Directory& directory, Router& router)
      : context_(context), directory_(directory), router_(router) {}

  Census take(Yield& yield);
  // For a call of the kind SURVEY.
  mkv::Reply answer(Yield& yield);

 private:
  void measure(Yield& yield);

  Context& context_;
  Directory& directory_;
  Router& router_;
  std::map<GroupId, std::uint64_t> bytes_;  // of this node's replicas
  std::optional<Instant> measure_after_;
};

}  // namespace plumbline::partition
