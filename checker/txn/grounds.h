#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "checker/txn/versions.h"

namespace plumbline::checker::txn {

// Why one transaction precedes another.
struct Ground {
  // A step of a transaction, by its place in Compiled::steps.
  struct Place {
    std::uint32_t transaction = 0;
    std::uint32_t step = 0;
  };

  Hop hop;  // With both steps, unless it is an edge of time.
  // The inferred order of versions on which the hop relies, by its place in the orders.
  std::optional<std::size_t> order = {};
  // Without such an order: the read that shows which version is older. There is none if the older
  // one is the initial state, or if revisions tell.
  std::optional<Place> shown_by = {};
  bool replaces = false;  // The newer version follows the older one directly.
};

// Finds the steps and the inferred orders behind the hops of a proof. The sentence, the name of the
// anomaly and the figure all use these, so they cannot disagree.
//
// Invariant: a hop relies on no order if the steps show it, and otherwise on the first that fits.
// So the path of an order relies only on earlier orders.
class Grounds {
 public:
  // The arguments must outlive this object.
  Grounds(const Compiled& history, const Versions& versions,
          std::span<const Versions::Order> orders)
      : history_(history), versions_(versions), orders_(orders) {}

  // REQUIRES: the hop follows from the versions and the orders.
  Ground of(const Hop& hop) const;
  // The orders on which the hops rely, directly or through other orders. They ascend.
  std::vector<std::size_t> behind(std::span<const Hop> hops) const;
  // The cycle that the opposite of the order would close: its path, and the hop back.
  Cycle closed(const Versions::Order& order) const;

  const Versions::Order& order(std::size_t place) const { return orders_[place]; }
  // The read or write of the newer version at the end of the order's path. Of equal reads, the
  // last.
  std::uint32_t step_that_ends(const Versions::Order& order) const;
  // REQUIRES, as the next: the version is not an initial state.
  const Element& element(std::uint32_t version) const {
    return history_.elements[versions_.element_of(version)];
  }
  std::uint32_t step_that_made(std::uint32_t version) const;

 private:
  // The versions that the source of a hop wrote (ww) or read (rw), or that its target wrote.
  struct Use {
    std::uint32_t version = 0;
    std::uint32_t step = 0;
  };

  std::span<const Versions::Read> reads_of(std::uint32_t transaction) const;
  std::vector<Use> written_by(std::uint32_t transaction, std::uint32_t only_step) const;
  std::vector<Use> read_by(std::uint32_t transaction, std::uint32_t only_step) const;
  Ground of_read(const Hop& hop) const;
  Ground of_replacement(const Hop& hop) const;
  std::optional<Ground::Place> read_that_shows(const Hop& hop, std::uint32_t older) const;

  const Compiled& history_;
  const Versions& versions_;
  std::span<const Versions::Order> orders_;
};

}  // namespace plumbline::checker::txn
