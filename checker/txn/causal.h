#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "checker/txn/graph.h"

namespace plumbline::checker::txn {

// Causal consistency of transactions. The past of a transaction consists of those whose versions it
// read, the earlier ones of its session, and their past. A read must not return a version that is
// older than a write of its past.
//
// The writers are divided into chains, in which each is in the past of the next. Of each chain only
// the last write of a key matters to a read. A chain costs one pass over the transactions that have
// a part of it in their past, and there are about as many chains as clients.
class CausalPast {
 public:
  // The arguments must outlive this object.
  // REQUIRES: the dependencies have no cycle without anti-dependencies.
  CausalPast(const Compiled& history, const Versions& versions);

  // The cycle of a read that returned the initial state of a key that its past had changed.
  const std::optional<Cycle>& missed_write() const { return missed_write_; }
  // What the other reads demand: the history is causal if these orders close no cycle without
  // anti-dependencies. They have no paths.
  std::vector<Versions::Order> orders() const;
  // Those of orders() that are hops of the cycle, with their paths.
  std::vector<Versions::Order> orders_on(const Cycle& cycle) const;
  std::uint64_t steps() const { return steps_; }

 private:
  struct Chain;
  // The reader returned the version `newer`, and its past wrote the version `older`.
  struct Demand {
    std::uint32_t older = 0;
    std::uint32_t newer = 0;
    std::uint32_t reader = 0;
  };

  void follow_chain(std::uint32_t first);
  bool needs_chain(std::uint32_t transaction) const;
  void extend(Chain& chain, std::uint32_t transaction);
  void check_reads(const Chain& chain, std::uint32_t reader);
  std::uint32_t writer_of(std::uint32_t version) const;
  Cycle path(std::uint32_t from, std::uint32_t to) const;

  const Compiled& history_;
  const Versions& versions_;
  const Graph graph_;
  const Components components_;  // Each is one transaction; its past has higher numbers.
  std::vector<bool> has_chain_;  // By transaction.
  // By transaction: how many writers of the current chain are in its past, or are itself.
  std::vector<std::uint32_t> seen_;
  std::vector<Demand> demands_;
  std::optional<Cycle> missed_write_;
  std::uint64_t steps_ = 0;
};

}  // namespace plumbline::checker::txn
