#include "checker/txn/grounds.h"

#include <algorithm>
#include <cassert>
#include <ranges>
#include <set>

#include "checker/txn/fractures.h"

namespace plumbline::checker::txn {

Ground Grounds::of(const Hop& hop) const {
  if (hop.kind == EdgeKind::kWr) return of_read(hop);
  if (hop.kind == EdgeKind::kWw || hop.kind == EdgeKind::kRw) return of_replacement(hop);
  return {hop};
}

std::vector<std::size_t> Grounds::behind(std::span<const Hop> hops) const {
  std::set<std::size_t> all;
  const auto add = [&](std::span<const Hop> path) {
    for (const Hop& hop : path) {
      if (const auto order = of(hop).order) all.insert(*order);
    }
  };
  add(hops);
  for (auto at = all.end(); at != all.begin();) add(orders_[*--at].path);
  return {all.begin(), all.end()};
}

Cycle Grounds::closed(const Versions::Order& order) const {
  Cycle cycle = order.path;
  const std::uint32_t last = cycle.back().to;
  if (last == cycle.front().from) return cycle;
  const std::uint32_t step = step_that_ends(order);
  cycle.push_back({last, cycle.front().from,
                   history_.steps[step].reads() ? EdgeKind::kRw : EdgeKind::kWw, step,
                   step_that_made(order.older)});
  return cycle;
}

std::uint32_t Grounds::step_that_ends(const Versions::Order& order) const {
  for (const Versions::Read& read : reads_of(order.path.back().to) | std::views::reverse) {
    if (read.version == order.newer) return read.step;
  }
  return step_that_made(order.newer);
}

std::uint32_t Grounds::step_that_made(std::uint32_t version) const {
  std::uint32_t step = history_.transactions[element(version).transaction].steps_begin;
  while (history_.steps[step].element != versions_.element_of(version)) ++step;
  return step;
}

std::span<const Versions::Read> Grounds::reads_of(std::uint32_t transaction) const {
  return std::ranges::equal_range(versions_.reads, transaction, {}, &Versions::Read::transaction);
}

std::vector<Grounds::Use> Grounds::written_by(std::uint32_t transaction,
                                              std::uint32_t only_step) const {
  const Transaction& txn = history_.transactions[transaction];
  std::vector<Use> uses;
  for (std::uint32_t i = txn.steps_begin; i < txn.steps_end; ++i) {
    const Step& step = history_.steps[i];
    if (step.reads() || (only_step != kNone && only_step != i)) continue;
    uses.push_back({versions_.version_of(step.element), i});
  }
  return uses;
}

std::vector<Grounds::Use> Grounds::read_by(std::uint32_t transaction,
                                           std::uint32_t only_step) const {
  std::vector<Use> uses;
  for (const Versions::Read& read : reads_of(transaction)) {
    if (read.replaced_known && (only_step == kNone || only_step == read.step))
      uses.push_back({read.version, read.step});
  }
  return uses;
}

Ground Grounds::of_read(const Hop& hop) const {
  for (const Versions::Read& read : reads_of(hop.to)) {
    if (versions_.is_initial(read.version) || element(read.version).transaction != hop.from ||
        (hop.to_step != kNone && hop.to_step != read.step))
      continue;
    // A read in the middle of the writer counts as one of its last version.
    const Step& step = history_.steps[read.step];
    const std::uint32_t seen =
        history_.keys[step.key].is_list()
            ? read.version
            : versions_.version_of(history_.element_of(step.key, *step.value));
    return {{hop.from, hop.to, hop.kind, step_that_made(seen), read.step}};
  }
  assert(false && "the target of a wr edge has read from its source");
  return {hop};
}

Ground Grounds::of_replacement(const Hop& hop) const {
  const bool reads = hop.kind == EdgeKind::kRw;
  const std::vector<Use> olders =
      reads ? read_by(hop.from, hop.from_step) : written_by(hop.from, hop.from_step);
  const std::vector<Use> newers = written_by(hop.to, hop.to_step);
  for (const Use& older : olders) {
    for (const Use& newer : newers) {
      const bool replaces = versions_.before[newer.version] == older.version;
      if (!replaces && !(reads && misses(history_, versions_, older.version, newer.version)))
        continue;
      const Hop exact{hop.from, hop.to, hop.kind, older.step, newer.step};
      return {exact, std::nullopt, read_that_shows(exact, older.version), replaces};
    }
  }
  for (std::size_t i = 0; i < orders_.size(); ++i) {
    const auto newer = std::ranges::find(newers, orders_[i].newer, &Use::version);
    if (newer == newers.end()) continue;
    const auto older = std::ranges::find(olders, orders_[i].older, &Use::version);
    if (older != olders.end()) return {{hop.from, hop.to, hop.kind, older->step, newer->step}, i};
  }
  assert(false && "the target of a ww or rw edge has replaced a version of its source");
  return {hop};
}

std::optional<Ground::Place> Grounds::read_that_shows(const Hop& hop, std::uint32_t older) const {
  const Key& key = history_.keys[history_.steps[hop.to_step].key];
  if (versions_.is_initial(older)) return std::nullopt;
  if (!key.is_list()) {
    for (const Use& read : read_by(hop.to, kNone)) {
      if (read.version == older) return Ground::Place{hop.to, read.step};
    }
    return std::nullopt;
  }
  // A read of a list shows by itself what it lacks.
  if (hop.kind == EdgeKind::kRw) return std::nullopt;
  std::uint32_t step = history_.transactions[key.longest_reader].steps_begin;
  while (!history_.steps[step].value->is_list() ||
         &history_.steps[step].value->list() != key.longest)
    ++step;
  return Ground::Place{key.longest_reader, step};
}

}  // namespace plumbline::checker::txn
