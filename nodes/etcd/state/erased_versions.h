#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "nodes/base/bytes.h"

namespace plumbline::etcd {

// Where records of versions were erased from a storage engine, whose tables may still have them.
struct ErasedVersions {
  void add(BytesView key, std::uint64_t records = 1);
  void add(const ErasedVersions& others);
  std::vector<Bytes> sorted_samples() const;

  std::uint64_t count = 0;
  Bytes first;
  Bytes last;
  // The keys with the least hashes. Each stands for an equal share of `count`.
  std::map<std::uint64_t, Bytes> samples = {};
};

}  // namespace plumbline::etcd
