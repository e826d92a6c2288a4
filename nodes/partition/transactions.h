#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "nodes/partition/reads.h"
#include "nodes/partition/router.h"
#include "nodes/partition/two_phase/coordinator.h"

namespace plumbline::partition {

// Executes the operations of clients, by two-phase commit if several groups have their keys, and
// ends the transactions of coordinators that have vanished.
class Transactions {
 public:
  Transactions(Context& context, Directory& directory, Router& router, Writer& writer,
               Reads& reads);

  // A call of the kind REQUEST. `group` has its first key.
  mkv::Reply execute(Yield& yield, GroupId group, const mkv::Call& call, Instant deadline);
  // The replica's ledger may have entries.
  void watch(const Part& part);

 private:
  void run(Yield& yield, two_phase::Coordinator& coordinator, Instant deadline,
           bool until_answered);
  void complete(GroupId group, Bytes id, two_phase::Coordinator coordinator);
  void look_for_abandoned(Yield& yield);
  // Returns the ids in the group's ledger.
  std::set<Bytes> resume(GroupId group, const std::set<Bytes>& seen);

  Context& context_;
  Directory& directory_;
  Router& router_;
  Writer& writer_;
  Reads& reads_;
  Bytes id_prefix_;
  std::uint64_t count_ = 0;
  std::map<GroupId, std::set<Bytes>> watched_;  // with the ids that the last look has found
  std::set<std::pair<GroupId, Bytes>> completing_;
};

}  // namespace plumbline::partition
