#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/etcd/state/erased_versions.h"
#include "nodes/etcd/state/head_index.h"
#include "nodes/etcd/state/hot_values.h"
#include "nodes/etcd/state/indexed_snapshot.h"
#include "nodes/etcd/state/live_index.h"
#include "nodes/etcd/state/read_ahead.h"
#include "nodes/etcd/state/recent_changes.h"

namespace plumbline::etcd {

// The records that commands change. A put needs no search: its head is in the key index, or among
// the heads that are remembered while there is none. The memory that these heads and the segments
// leave goes to hot values.
//
// The engine may take an attempt back, and the reads of such an attempt may be wrong. So the owner
// ends each attempt with keep_attempt() or drop_attempt().
class IndexedBackend final : public BatchBackend {
 public:
  IndexedBackend(storage::Engine& engine, std::uint64_t bytes_max);

  // Gives the key index and the recent changes this much further memory. REQUIRES: note_commit()
  // was the last call, and the owner makes the calls that live_index() needs from now on.
  void start_index(Yield& yield, World& world, std::uint64_t bytes_max);
  LiveIndex& live_index() { return keys_; }
  void forget_changes_before(mvcc::Position dropped) { changes_.forget_before(dropped); }
  Remembered remembered() const { return {keys_.for_readers(), committed_, values_}; }

  void keep_attempt();
  void drop_attempt();
  // The engine has committed all up to this revision, and nothing else.
  void note_commit(Revision revision);
  ErasedVersions take_erased() { return std::exchange(erased_, {}); }
  bool knows_head_of(BytesView key) const;

  // For gets. REQUIRES: all writes are committed.
  // The key of the head's record; empty if that is unknown, or the key is absent.
  Bytes known_version_of(BytesView key) const;
  const Bytes* hot_record(BytesView version_key) const { return values_->find(version_key); }
  void learn_head(BytesView key, const KnownRecord& newest);
  void keep_hot(KnownRecord version);

  std::optional<Bytes> get(BytesView key) const override;
  std::optional<mvcc::Head> head_of(BytesView key) const override;
  mvcc::Segment segment_before(BytesView key) const override;
  std::unique_ptr<mvcc::Cursor> cursor_for_changes(Revision first) const override;
  Index index() const override;
  bool copy_hot(BytesView version_key, Bytes& record) const override;
  void put(BytesView key, BytesView value) override;
  void erase(BytesView key) override;

 private:
  struct KnownSegment {
    std::uint64_t keys = 0;
    std::optional<Bytes> end;  // no other segment begins before it; nothing: none at all
  };
  using Segments = std::map<Bytes, KnownSegment, std::less<>>;  // by their first keys

  std::optional<KnownRecord> find_hot(BytesView group) const override;
  bool do_all_values_fit() const;
  void share_memory();
  void note_version(BytesView key, BytesView record);
  void note_count(BytesView first, std::uint64_t keys);
  Segments::iterator known_segment_before(BytesView key) const;

  storage::Engine& records_;
  const std::uint64_t bytes_max_;
  Revision committed_;
  ErasedVersions erased_;
  mutable LiveIndex keys_;
  RecentChanges changes_;
  HeadIndex heads_;
  std::vector<std::pair<Bytes, mvcc::Head>> heads_of_attempt_;
  const std::uint64_t segment_bytes_max_;
  mutable std::uint64_t segment_bytes_ = 0;  // also of those that were removed
  mutable Segments segments_;
  mutable std::vector<Bytes> segments_of_attempt_;
  const std::shared_ptr<HotValues> values_ = std::make_shared<HotValues>();
  bool is_in_attempt_ = false;
  mutable std::vector<KnownRecord> new_versions_;  // hot after this batch
  std::size_t new_versions_of_attempt_ = 0;
};

}  // namespace plumbline::etcd
