#include "scenarios/campaign/corpus.h"

#include <algorithm>

#include "nodes/base/hash.h"

namespace plumbline::scenarios {
namespace {

// Comparing all probes takes longer than most events.
constexpr Duration kProbesEvery = milliseconds(5);

// In integers, so that all machines choose alike.
std::uint64_t weight_of(const Corpus::Entry& entry) {
  constexpr std::uint64_t kUnit = 1 << 24;
  const std::uint64_t runs = std::max<std::uint64_t>(entry.runs, 1);
  return 1 + kUnit * (1 + entry.yields) / (1 + entry.futures) / runs;
}

}  // namespace

void observe_features(SimRun& run, Sightings& sightings) {
  const sim::Simulation& simulation = run.simulation();
  const SimCluster& cluster = run.cluster();
  // The same signature of another scenario leads to other futures.
  const std::uint64_t salt = hash_name(cluster.scenario().name);
  run.set_observer([&simulation, &cluster, &sightings, salt,
                    end = TrueTime{} + final_phase_of(cluster.scenario()),
                    signature = cluster.signature(), probes = simulation.trace().probe_counts(),
                    probes_due = TrueTime{}]() mutable {
    const TrueTime now = simulation.now();
    if (now >= end) return;
    const auto note = [&](std::uint64_t hash) {
      sightings.try_emplace(static_cast<Feature>(combine(salt, hash)),
                            microseconds((now.ns + 999) / 1'000));
    };
    if (const std::uint64_t present = cluster.signature(); present != signature) {
      signature = present;
      note(signature);
    }
    if (now < probes_due) return;
    probes_due = now + kProbesEvery;
    const std::vector<std::uint64_t>& counts = simulation.trace().probe_counts();
    for (std::size_t i = 0; i < probes.size(); ++i) {
      if (probes[i] != 0 || counts[i] == 0) continue;
      probes[i] = counts[i];
      note(hash_name(trace::Probe::all()[i]->name()));
    }
  });
}

bool Corpus::add(const std::shared_ptr<const RunFile>& run, const Sightings& sightings) {
  const std::size_t before = entries_.size();
  for (const auto& [feature, at] : sightings) {
    if (!places_.try_emplace(feature, entries_.size()).second) continue;
    entries_.push_back({.feature = feature, .run = run, .at = at});
  }
  return entries_.size() > before;
}

void Corpus::count_run(Feature shown) {
  if (knows(shown)) ++entries_[places_.at(shown)].runs;
}

void Corpus::count_future(Feature parent, bool yielded) {
  if (!knows(parent)) return;
  Entry& entry = entries_[places_.at(parent)];
  ++entry.futures;
  entry.yields += yielded ? 1 : 0;
}

const Corpus::Entry& Corpus::choose(std::uint64_t bits) const {
  PLUMB_ASSERT(!entries_.empty());
  std::uint64_t total = 0;
  for (const Entry& entry : entries_) total += weight_of(entry);
  std::uint64_t left = bits % total;
  for (const Entry& entry : entries_) {
    if (left < weight_of(entry)) return entry;
    left -= weight_of(entry);
  }
  return entries_.back();
}

}  // namespace plumbline::scenarios
