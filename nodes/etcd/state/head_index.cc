#include "nodes/etcd/state/head_index.h"

#include <google/protobuf/io/coded_stream.h>

#include <algorithm>
#include <array>
#include <cstddef>

#include "nodes/base/hash.h"
#include "nodes/base/marks.h"

namespace plumbline::etcd {
namespace {

constexpr std::size_t kSizeBytes = 2;
constexpr std::size_t kIndexedKeyBytesMax = UINT8_MAX;
constexpr std::size_t kUsualBucketBytes = 512;  // in a full table
constexpr std::size_t kBucketBytesMax = 4 * kUsualBucketBytes;
constexpr std::size_t kBucketGrowsBy = 64;

using HeadNumbers = std::array<std::uint64_t, 5>;
using PackedHead = std::array<std::uint8_t, 10 * HeadNumbers().size()>;

std::size_t pack_head(const mvcc::Head& head, PackedHead& into) {
  const std::uint64_t revision = head.position.revision.value;
  std::uint8_t* end = into.data();
  for (const std::uint64_t number :
       HeadNumbers{revision, head.position.sub, revision - head.version.create_revision.value,
                   static_cast<std::uint64_t>(head.version.version),
                   static_cast<std::uint64_t>(head.version.lease.value)}) {
    end = google::protobuf::io::CodedOutputStream::WriteVarint64ToArray(number, end);
  }
  return static_cast<std::size_t>(end - into.data());
}

mvcc::Head unpack_head(BytesView packed) {
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(packed.data()),
                                               static_cast<int>(packed.size()));
  HeadNumbers numbers{};
  for (std::uint64_t& number : numbers) input.ReadVarint64(&number);
  const auto [revision, sub, age, version, lease] = numbers;
  return {{Revision(revision), static_cast<std::uint32_t>(sub)},
          {.create_revision = Revision(revision - age),
           .version = static_cast<std::int64_t>(version),
           .lease = LeaseId(static_cast<std::int64_t>(lease))}};
}

BytesView first_entry(const char* entries) {
  return {entries, kSizeBytes + static_cast<std::uint8_t>(entries[0]) +
                       static_cast<std::uint8_t>(entries[1])};
}

// Empty if there is none.
BytesView entry_with(const std::vector<char>& bucket, BytesView key) {
  for (std::size_t at = 0; at < bucket.size();) {
    const BytesView entry = first_entry(&bucket[at]);
    if (entry.substr(kSizeBytes, static_cast<std::uint8_t>(entry[0])) == key) return entry;
    at += entry.size();
  }
  return {};
}

void remove_entry(std::vector<char>& bucket, BytesView entry) {
  if (entry.empty()) return;
  const auto begin = bucket.begin() + (entry.data() - bucket.data());
  bucket.erase(begin, begin + static_cast<std::ptrdiff_t>(entry.size()));
}

}  // namespace

std::size_t HeadIndex::number_of(BytesView key) const { return hash_bytes(key) % buckets_.size(); }

std::optional<mvcc::Head> HeadIndex::find(BytesView key) const {
  if (buckets_.empty()) return std::nullopt;
  const BytesView entry = entry_with(buckets_[number_of(key)], key);
  if (entry.empty()) return std::nullopt;
  return unpack_head(entry.substr(kSizeBytes + key.size()));
}

void HeadIndex::forget(BytesView key) {
  if (buckets_.empty()) return;
  Bucket& bucket = buckets_[number_of(key)];
  remove_entry(bucket, entry_with(bucket, key));
}

void HeadIndex::put(BytesView key, const mvcc::Head& head) {
  if (key.size() > kIndexedKeyBytesMax || bytes_max_ < kUsualBucketBytes) return;
  if (buckets_.empty()) {
    buckets_.resize(bytes_max_ / kUsualBucketBytes);
    bytes_ = buckets_.size() * sizeof(Bucket);
  }
  Bucket& bucket = buckets_[number_of(key)];
  remove_entry(bucket, entry_with(bucket, key));
  PackedHead packed;
  const std::size_t head_bytes = pack_head(head, packed);
  const std::size_t size = kSizeBytes + key.size() + head_bytes;
  const std::size_t wanted =
      (bucket.size() + size + kBucketGrowsBy - 1) / kBucketGrowsBy * kBucketGrowsBy;
  const std::size_t more = wanted - std::min(wanted, bucket.capacity());
  if (wanted <= marks::limit("etcd.full_bucket", kBucketBytesMax, 0) &&
      bytes_ + more <= bytes_max_) {
    bytes_ += more;
    bucket.reserve(wanted);
  }
  if (size > bucket.capacity()) return;
  while (bucket.size() + size > bucket.capacity()) remove_entry(bucket, first_entry(bucket.data()));
  bucket.push_back(static_cast<char>(key.size()));
  bucket.push_back(static_cast<char>(head_bytes));
  bucket.insert(bucket.end(), key.begin(), key.end());
  bucket.insert(bucket.end(), packed.data(), packed.data() + head_bytes);
}

}  // namespace plumbline::etcd
