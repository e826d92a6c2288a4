#include "nodes/etcd/state/erased_versions.h"

#include <algorithm>
#include <cstddef>
#include <iterator>

#include "nodes/base/hash.h"

namespace plumbline::etcd {
namespace {

constexpr std::size_t kErasedSamplesMax = 1024;
constexpr std::size_t kErasedSampleBytes = 512;

void widen_span(ErasedVersions& erased, BytesView first, BytesView last) {
  if (erased.count == 0 || first < erased.first) erased.first = first;
  if (erased.count == 0 || last > erased.last) erased.last = last;
}

void offer_sample(std::map<std::uint64_t, Bytes>& samples, std::uint64_t hash, BytesView key) {
  if (samples.size() == kErasedSamplesMax && hash > samples.rbegin()->first) return;
  samples.emplace(hash, key.substr(0, kErasedSampleBytes));
  if (samples.size() > kErasedSamplesMax) samples.erase(std::prev(samples.end()));
}

}  // namespace

void ErasedVersions::add(BytesView key, std::uint64_t records) {
  widen_span(*this, key, key);
  count += records;
  offer_sample(samples, hash_bytes(key), key);
}

void ErasedVersions::add(const ErasedVersions& others) {
  if (others.count == 0) return;
  widen_span(*this, others.first, others.last);
  count += others.count;
  for (const auto& [hash, key] : others.samples) offer_sample(samples, hash, key);
}

std::vector<Bytes> ErasedVersions::sorted_samples() const {
  std::vector<Bytes> keys;
  keys.reserve(samples.size());
  for (const auto& [hash, key] : samples) keys.push_back(key);
  std::ranges::sort(keys);
  return keys;
}

}  // namespace plumbline::etcd
