#pragma once

#include <cstdint>

#include "nodes/base/bytes.h"

namespace plumbline::etcd {

// Where records of versions were erased from a storage engine, whose tables may still have them.
struct ErasedVersions {
  void add(BytesView key, std::uint64_t records = 1) {
    if (count == 0 || key < first) first = key;
    if (count == 0 || key > last) last = key;
    count += records;
  }
  void add(const ErasedVersions& others) {
    if (others.count == 0) return;
    add(others.first, others.count);
    add(others.last, 0);
  }

  std::uint64_t count = 0;
  Bytes first;
  Bytes last;
};

}  // namespace plumbline::etcd
