#pragma once

#include <cstdint>
#include <map>

#include "nodes/partition/context.h"
#include "nodes/partition/router.h"

namespace plumbline::partition {

// Erases the expired rows of partitions that get no writes; those with writes erase their own.
//
// A row expires when the partition's timestamp passes it. So the leader makes an empty write when
// its clock has passed a row. No command can see that row again, and each replica erases it.
class Sweeper {
 public:
  Sweeper(Context& context, Router& router) : context_(context), router_(router) {}

  void run(Yield& yield);

 private:
  // The last pass over the rows of a replica.
  struct Pass {
    std::uint64_t timestamp = 0;  // of the partition, when it began
    std::uint64_t extent = 0;     // its first one. A snapshot brings other rows, in a new extent.
    std::uint64_t first_expiry = UINT64_MAX;
    Instant next;
  };

  void visit(Yield& yield, GroupId group);
  Pass sweep(Yield& yield, Part& part);

  Context& context_;
  Router& router_;
  std::map<GroupId, Pass> passes_;
};

}  // namespace plumbline::partition
