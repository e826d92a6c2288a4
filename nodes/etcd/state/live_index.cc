#include "nodes/etcd/state/live_index.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/fiber/fiber.h"

namespace plumbline::etcd {
namespace {

using mvcc::KeyIndex;

const trace::Probe kIndexBuilt{"mvcc.key_index_built", trace::Probe::Need::kOptional};
const trace::Probe kIndexDropped{"mvcc.key_index_dropped", trace::Probe::Need::kOptional};

// More edits go into a draft, so that a large command applies them on its worker.
constexpr std::size_t kCollectedEditsMax = 1024;
// The event loop applies this many at the end of a build.
constexpr std::size_t kLastEditsMax = 8192;
constexpr std::uint64_t kIndexedBytesPerStep = 2 << 20;

}  // namespace

struct LiveIndex::Build {
  // Each step is one call of a worker.
  void step(Yield& yield, Workers& workers) {
    const std::uint64_t bytes =
        marks::unusual("mvcc.short_index_step") ? 256 : kIndexedBytesPerStep;
    if (snapshot != nullptr) {
      workers.run(yield, [&] { read_records(bytes); });
      // A request reports a damaged table when it needs it.
      has_failed = !snapshot->status();
      if (next.empty()) snapshot.reset();
    } else {
      edit_bytes = 0;
      workers.run(yield, [this, taken = std::exchange(edits, {})] { apply(taken); });
    }
  }

  void read_records(std::uint64_t bytes_max) {
    const std::unique_ptr<storage::Cursor> at = snapshot->cursor();
    std::uint64_t bytes = 0;
    for (at->seek(std::exchange(next, {}));
         at->valid() && at->key().starts_with(mvcc::kVersionRecords); at->next()) {
      if (bytes >= bytes_max) {
        next = at->key();
        return;
      }
      bytes += at->key().size() + at->value().size();
      KeyIndex::Edit edit(at->key(), at->value());
      if (last && last->group == edit.group) edit.entry.until = last->entry.revision;
      if (edit.kind == KeyIndex::Edit::Kind::kPut) index.apply(edit);
      last = std::move(edit);
    }
  }

  void apply(const Edits& some) {
    for (const KeyIndex::Edit& edit : some) index.apply(edit);
  }

  std::unique_ptr<storage::Snapshot> snapshot;  // null when it is read
  Bytes next = Bytes(mvcc::kVersionRecords);
  std::optional<KeyIndex::Edit> last;
  KeyIndex index;
  // Only the event loop uses the rest.
  Edits edits;  // after the snapshot
  std::uint64_t edit_bytes = 0;
  bool is_in_step = false;
  bool has_failed = false;
  bool is_abandoned = false;
};

LiveIndex::~LiveIndex() {
  if (build_) build_->is_abandoned = true;
}

void LiveIndex::start(Yield& yield, World& world, std::uint64_t bytes_max) {
  world_ = &world;
  bytes_max_ = bytes_max;
  if (bytes_max == 0) return;
  begin_build();
  build_->step(yield, world.workers);
  advance_build();
}

void LiveIndex::begin_build() {
  build_ = std::make_shared<Build>();
  build_->snapshot = engine_.snapshot_with_writes();
}

// A build ends only between two batches, when no worker uses this object.
void LiveIndex::advance_build() {
  if (build_->is_in_step) return;
  if (build_->has_failed || build_->index.bytes() > bytes_max_) {
    if (!is_in_batch_) give_up(build_->index.entries());
  } else if (build_->snapshot != nullptr ||
             build_->edits.size() > marks::limit("mvcc.few_last_edits", kLastEditsMax, 0)) {
    build_->is_in_step = true;
    world_->tasks.spawn("index", [this, weak = std::weak_ptr(build_)](Yield& yield) {
      const std::shared_ptr<Build> build = weak.lock();
      if (build == nullptr || build->is_abandoned) return;
      build->step(yield, world_->workers);
      build->is_in_step = false;
      if (!build->is_abandoned) advance_build();
    });
  } else if (!is_in_batch_) {
    build_->apply(build_->edits);
    kept_ = std::exchange(build_, nullptr)->index;
    world_->trace.reached(kIndexBuilt);
  }
}

// The next build waits until the store has shrunk by a quarter of what has fitted. So builds read
// only a few records for each erased one.
void LiveIndex::give_up(std::uint64_t entries) {
  excess_records_ = static_cast<std::int64_t>(entries / 4 + 1);
  if (build_) std::exchange(build_, nullptr)->is_abandoned = true;
  // Freeing millions of entries would stall the event loop.
  if (kept_) world_->workers.post(nullptr, [freed = std::exchange(kept_, std::nullopt)] {});
  world_->trace.reached(kIndexDropped);
}

void LiveIndex::note_write(BytesView version_key, std::optional<BytesView> record) {
  attempt_.added_records += record ? 1 : -1;
  if (attempt_.is_too_large || (!kept_ && !build_)) return;
  attempt_.edits.emplace_back(version_key, record);
  attempt_.edit_bytes += sizeof(KeyIndex::Edit) + version_key.size();
  if (attempt_.edits.size() > marks::limit("mvcc.few_collected_edits", kCollectedEditsMax, 0))
    with_writes();
  if (build_ && attempt_.edit_bytes > bytes_max_) attempt_.is_too_large = true;
}

const KeyIndex* LiveIndex::with_writes() {
  if (!kept_ || attempt_.is_too_large) return nullptr;
  if (!attempt_.draft && attempt_.edits.empty()) return &*kept_;
  if (!attempt_.draft) attempt_.draft = kept_;
  for (const KeyIndex::Edit& edit : attempt_.edits) attempt_.draft->apply(edit);
  attempt_.edits.clear();
  attempt_.is_too_large = attempt_.draft->bytes() > bytes_max_;
  return &*attempt_.draft;
}

const KeyIndex* LiveIndex::with_writes_of(BytesView group) {
  const bool is_unchanged = kept_ && !attempt_.draft &&
                            std::ranges::count(attempt_.edits, group, &KeyIndex::Edit::group) == 0;
  return is_unchanged ? &*kept_ : with_writes();
}

void LiveIndex::note_compaction() {
  if (!before_compaction_) before_compaction_ = kept_;
}

void LiveIndex::keep_attempt() {
  Attempt done = std::exchange(attempt_, {});
  excess_records_ += done.added_records;
  if (kept_) {
    if (done.draft) kept_ = std::move(done.draft);
    for (const KeyIndex::Edit& edit : done.edits) kept_->apply(edit);
    if (done.is_too_large || kept_->bytes() > bytes_max_) give_up(kept_->entries());
  } else if (build_) {
    for (KeyIndex::Edit& edit : done.edits) build_->edits.push_back(std::move(edit));
    build_->edit_bytes += done.edit_bytes;
    if (build_->edit_bytes > bytes_max_) give_up(build_->edits.size());
  }
}

void LiveIndex::note_commit() {
  is_in_batch_ = false;
  before_compaction_.reset();
  if (bytes_max_ != 0 && !kept_ && !build_ && excess_records_ <= 0) begin_build();
  if (build_) advance_build();
}

}  // namespace plumbline::etcd
