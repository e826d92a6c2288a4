#pragma once

#include <cstdint>
#include <set>

#include "nodes/partition/router.h"

namespace plumbline::partition {

// While this node leads the registry: creates the store, and carries out the unfinished steps.
class Driver {
 public:
  Driver(Context& context, Router& router) : context_(context), router_(router) {}

  void run(Yield& yield);

 private:
  void found_store(Yield& yield);
  std::vector<mkv::Reply> send(Yield& yield, std::vector<mkv::Call> calls, NodeId& via);
  void carry_out(Yield& yield, const mkv::Step& step);

  Context& context_;
  Router& router_;
  std::set<std::uint64_t> running_;  // steps
};

}  // namespace plumbline::partition
