#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "nodes/etcd/mvcc/key_index.h"
#include "nodes/storage/engine.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// Keeps a KeyIndex equal to the records of an engine, as long as it fits into its budget.
//
// After a start, a task builds the index from a snapshot while commands go on. An index that
// outgrows the budget is dropped, and built again when compactions have made room. Meanwhile
// requests search the records. So members may differ in this, and no answer shows it.
class LiveIndex {
 public:
  explicit LiveIndex(const storage::Engine& engine) : engine_(engine) {}
  ~LiveIndex();
  LiveIndex(const LiveIndex&) = delete;
  LiveIndex& operator=(const LiveIndex&) = delete;

  // A small store has its index when this returns. REQUIRES: all writes are committed.
  void start(Yield& yield, World& world, std::uint64_t bytes_max);

  // For an attempt of the engine, which may run on a worker.
  void begin_attempt() { attempt_ = {}; }
  // Without a record, the version is erased.
  void note_write(BytesView version_key, std::optional<BytesView> record);
  // These are null if there is no index. The second is cheaper, but good only for this group.
  const mvcc::KeyIndex* with_writes();
  const mvcc::KeyIndex* with_writes_of(BytesView group);
  const std::optional<mvcc::KeyIndex>& before_attempt() const { return kept_; }

  // For the event loop. Attempts run only between enter_batch() and note_commit().
  void enter_batch() { is_in_batch_ = true; }
  // Before keep_attempt(), if the attempt has compacted what readers can still ask for.
  void note_compaction();
  void keep_attempt();
  void note_commit();
  // It has all that the last commit shows, and may have later revisions.
  const std::optional<mvcc::KeyIndex>& for_readers() const {
    return before_compaction_ ? before_compaction_ : kept_;
  }

 private:
  using Edits = std::vector<mvcc::KeyIndex::Edit>;
  struct Build;
  // Most attempts only collect their edits, so that no node is copied.
  struct Attempt {
    std::optional<mvcc::KeyIndex> draft;
    Edits edits;  // that the draft lacks
    std::uint64_t edit_bytes = 0;
    std::int64_t added_records = 0;
    bool is_too_large = false;
  };

  void begin_build();
  void advance_build();
  void give_up(std::uint64_t entries);

  const storage::Engine& engine_;
  World* world_ = nullptr;
  std::uint64_t bytes_max_ = 0;
  std::optional<mvcc::KeyIndex> kept_;
  std::optional<mvcc::KeyIndex> before_compaction_;
  Attempt attempt_;
  std::shared_ptr<Build> build_;
  std::int64_t excess_records_ = 0;  // that must go before the next build
  bool is_in_batch_ = false;
};

}  // namespace plumbline::etcd
