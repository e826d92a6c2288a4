#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "scenarios/run/sim_run.h"
#include "scenarios/spec/run_file.h"

namespace plumbline::scenarios {

// The hash of a signature of the cluster, or of a probe.
using Feature = std::uint32_t;
// When a run first showed each feature, rounded up to microseconds.
using Sightings = std::map<Feature, Duration>;

// From now on, and until its final phase, adds the features that the run shows.
// `sightings` outlive the run.
void observe_features(SimRun& run, Sightings& sightings);

// The runs and times from which a guided search continues: one entry for each known feature.
class Corpus {
 public:
  struct Entry {
    Feature feature = 0;
    std::shared_ptr<const RunFile> run;  // the first that showed the feature
    Duration at;
    std::uint64_t runs = 0;     // that showed the feature
    std::uint64_t futures = 0;  // of this entry
    std::uint64_t yields = 0;   // futures that showed a new feature
  };

  bool knows(Feature feature) const { return places_.contains(feature); }
  const std::vector<Entry>& entries() const { return entries_; }

  // Makes entries for the features that are not known. False when all are.
  bool add(const std::shared_ptr<const RunFile>& run, const Sightings& sightings);
  // Both ignore unknown features.
  void count_run(Feature shown);
  void count_future(Feature parent, bool yielded);

  // Prefers features that few runs show, and entries whose futures still yield. `bits` are random.
  // REQUIRES: there is an entry.
  const Entry& choose(std::uint64_t bits) const;

 private:
  std::vector<Entry> entries_;
  std::map<Feature, std::size_t> places_;
};

}  // namespace plumbline::scenarios
