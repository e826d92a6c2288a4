#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "nodes/ring/quorum/version.h"

namespace plumbline::quorum {

// One value of a key, as a Merger sees it.
struct PairView {
  BytesView key;
  BytesView value;
  Version modified;
};

// Joins two values of a key wherever they meet: in a write, a read or a repair (R-ring-8). Values
// meet in any order and more than once, so merge() must be commutative, associative and idempotent.
// It must accept any bytes and must not throw. The result gets the later of both versions.
class Merger {
 public:
  virtual ~Merger() = default;
  // The nodes of a ring compare their mergers by this name.
  virtual std::string name() const = 0;
  virtual Bytes merge(const PairView& own, const PairView& incoming) const = 0;
};

// The later version replaces the earlier one. With this merger each key is linearizable.
class LastTsMerger final : public Merger {
 public:
  std::string name() const override { return "last-ts"; }
  Bytes merge(const PairView& own, const PairView& incoming) const override;
};

// A counter that many writers raise. Each writes its own total as "NAME=COUNT", and the key holds
// the greatest count of each name: "a=3,b=1". Parts of another form count as nothing.
class CounterMerger final : public Merger {
 public:
  std::string name() const override { return "counter"; }
  Bytes merge(const PairView& own, const PairView& incoming) const override;
  static std::uint64_t total_of(BytesView value);
};

// The copy that includes both. A delete ends all values with earlier versions.
Copy join(BytesView key, const Copy& own, const Copy& incoming, const Merger& merger);

// A property test for an application's merger: tries all pairs and triples of `samples`, and
// returns a sentence about the first that are not joined as Merger requires.
std::optional<std::string> check_merger(const Merger& merger, const std::vector<Bytes>& samples);

}  // namespace plumbline::quorum
