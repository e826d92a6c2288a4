#pragma once

#include <span>

#include "nodes/etcd/mvcc/key_scan.h"
#include "nodes/etcd/mvcc/store.h"
#include "real/browse/store.h"

namespace plumbline::browse {

// Has only the keys in `readable`. Those ranges are sorted by their first keys, and may overlap.
class MvccView final : public View {
 public:
  MvccView(const mvcc::Store& store, const mvcc::Backend& backend,
           std::span<const KeyRange> readable)
      : store_(store), backend_(backend), readable_(readable) {}

  Revision revision() const override { return store_.revision(); }
  bool knows(Revision at) const override { return oldest() <= at && at <= revision(); }
  std::uint64_t count(const KeyRange& keys) const override;
  std::vector<Bytes> names(const KeyRange& keys, std::uint64_t skip,
                           std::uint64_t limit) const override;
  bool scan(const Scan& scan, const std::function<bool(Version)>& visit) const override;
  std::optional<Version> find(const Bytes& key) const override;
  std::optional<Version> version_at(const Bytes& key, Revision at) const override;
  Changes changes(watch::Position from, std::size_t bytes) const override;

  // Zero: the key is absent, or has no lease.
  LeaseId lease_of(const Bytes& key) const;
  // Counts the keys of the newest changes, `most` at most.
  controller::HotKeys count_writes(int most) const;

 private:
  bool shows(BytesView key) const;
  // In their order, and without overlaps. REQUIRES: the range has an end, or is endless.
  std::vector<KeyRange> readable_parts(KeyRange keys) const;
  Revision oldest() const;
  Version version_in(const mvcc::KeyScan& scan) const;
  void pass_segments(KeyRange& keys, std::uint64_t& skip) const;

  const mvcc::Store& store_;
  const mvcc::Backend& backend_;
  const std::span<const KeyRange> readable_;
};

}  // namespace plumbline::browse
