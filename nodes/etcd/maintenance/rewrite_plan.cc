#include "nodes/etcd/maintenance/rewrite_plan.h"

#include <algorithm>
#include <set>

namespace plumbline::etcd {

std::uint64_t worth_of_garbage(std::uint64_t records, std::uint64_t bytes) {
  constexpr std::uint64_t kWrittenPerFreedByte = 4;
  // However short an erased record is, each cursor has to step over it.
  constexpr std::uint64_t kWrittenPerRecord = 1 << 10;
  return kWrittenPerRecord * records + kWrittenPerFreedByte * bytes;
}

ErasedVersions take_dense(ErasedVersions& erased, std::uint64_t worth,
                          const std::vector<storage::Engine::Table>& tables,
                          std::uint64_t bytes_min) {
  const std::vector<Bytes> keys = erased.sorted_samples();
  if (keys.empty()) return {};
  const std::uint64_t of_sample = worth / keys.size();
  std::set<BytesView> sparse;
  for (const storage::Engine::Table& table : tables) {
    const auto begin = std::ranges::lower_bound(keys, table.first);
    const auto end = std::ranges::upper_bound(keys, table.last);
    if (static_cast<std::uint64_t>(end - begin) * of_sample < table.bytes)
      sparse.insert(begin, end);
  }
  ErasedVersions dense{.first = erased.first, .last = erased.last, .samples = erased.samples};
  std::erase_if(dense.samples, [&](const auto& one) { return sparse.contains(one.second); });
  if (dense.samples.size() * of_sample < bytes_min) return {};
  // The samples may have missed some garbage, so `erased` keeps its span and one record.
  dense.count = (erased.count - 1) * dense.samples.size() / keys.size();
  erased.count -= dense.count;
  for (const auto& [hash, key] : dense.samples) erased.samples.erase(hash);
  return dense;
}

}  // namespace plumbline::etcd
