#include "nodes/partition/state_store/engine_store.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "nodes/partition/state_store/stores.h"
#include "nodes/world/exists.h"
#include "nodes/world/space.h"

namespace plumbline::state_store {
namespace {

constexpr Duration kRewriteAgainAfter = milliseconds(500);
// Erasures stop waiting for a rewrite that fails this often in a row.
constexpr int kRewriteFailuresMax = 4;
constexpr std::uint64_t kBytesBesideErasedKey = 16;

class EngineView final : public View {
 public:
  EngineView(World& world, const storage::Engine& engine)
      : workers_(world.workers),
        memory_(engine.snapshot(storage::ReadFrom::kMemory)),
        disk_(engine.snapshot(storage::ReadFrom::kDisk)) {}

  Result<std::optional<Bytes>> get(Yield& yield, BytesView key) override {
    std::optional<Bytes> value = memory_->get(key);
    if (value || memory_->status()) return value;
    const Status read = run(yield, ClientWork::kShort, [&] { value = disk_->get(key); });
    if (!read) return read.error();
    return value;
  }

  // Even a short page may need a long walk over erased keys.
  Result<Page> scan(Yield& yield, BytesView from, BytesView to, std::size_t count) override {
    Page page;
    const Status read = run(yield, ClientWork::kScan, [&] {
      std::size_t bytes = 0;
      const auto cursor = disk_->cursor_before(to);
      for (cursor->seek(from); cursor->valid() && cursor->key() < to; cursor->next()) {
        page.emplace_back(cursor->key(), cursor->value());
        bytes += cursor->key().size() + cursor->value().size();
        if (page.size() >= count || bytes >= kPageBytes) break;
      }
    });
    if (!read) return read.error();
    return page;
  }

  std::uint64_t estimate_bytes(Yield& yield, BytesView from, BytesView to) override {
    std::uint64_t bytes = 0;
    workers_.run(yield, [&] { bytes = disk_->estimate_bytes(from, to); });
    return bytes;
  }

  void serve_client(const Cancellation& cancellation) override {
    client_ = cancellation;
    disk_->stop_on(cancellation);
  }

 private:
  Status run(Yield& yield, ClientWork kind, UniqueFunction<void()> read) {
    if (!client_) {
      workers_.run(yield, std::move(read));
    } else if (!workers_.run_for_client(yield, kind, *client_, std::move(read))) {
      return abandoned();
    }
    return disk_->status();
  }

  Workers& workers_;
  std::optional<Cancellation> client_;
  std::unique_ptr<storage::Snapshot> memory_;
  std::unique_ptr<storage::Snapshot> disk_;
};

// Tables that are rewritten beside a view keep its rows. So after a long view, such as that of a
// backup, they need another pass.
struct Rewrites {
  std::uint64_t tables = 0;
  bool have_kept_rows = false;
};

struct TimedView {
  ~TimedView() {
    if (rewrites->tables != tables_before && clock.now() > made + seconds(1))
      rewrites->have_kept_rows = true;
  }

  std::shared_ptr<View> view;
  const Clock& clock;
  std::shared_ptr<Rewrites> rewrites;
  std::uint64_t tables_before = rewrites->tables;
  Instant made = clock.now();
};

class EngineStore final : public StateStore {
 public:
  EngineStore(World& world, const storage::EngineOptions& options)
      : world_(world), options_(with_key_filter(options)) {}

  Status open(Yield& yield) override {
    const Result<bool> has_backup = folder_exists(yield, world_.disk, kBackupFolder);
    if (!has_backup) return has_backup.error();
    if (*has_backup)
      return Error{Errc::kInvalid,
                   "this node keeps its state in memory; start it with --state-store memory"};
    engine_.reset();
    auto engine = storage::Engine::open(yield, world_, kEngineFolder, options_);
    if (!engine) return engine.error();
    engine_ = std::move(*engine);
    return {};
  }

  std::shared_ptr<View> view() override {
    const std::shared_ptr<TimedView> timed(
        new TimedView{view_of(world_, *engine_), world_.clock, rewrites_});
    return {timed, timed->view.get()};
  }
  Status commit(Yield& yield, const Writes& writes) override {
    for (const auto& [key, value] : writes) {
      if (value) continue;
      has_erased_ = true;
      erased_bytes_ += key.size() + kBytesBesideErasedKey;
    }
    return commit_to(yield, *engine_, writes);
  }
  Status flush(Yield& yield) override { return engine_->flush(yield); }
  std::uint64_t flush_bytes() const override {
    return std::max(2 * options_.flush_bytes, engine_ ? engine_->compaction_bytes() : 0);
  }

  std::uint64_t bytes() const override { return engine_ ? engine_->bytes() : 0; }

  void free_space(const std::function<bool()>& is_wanted) override {
    if (std::exchange(rewrites_->have_kept_rows, false)) has_erased_ = true;
    if (!(is_awaited_ || is_wanted()) || std::exchange(is_rewriting_, true)) return;
    world_.tasks.spawn("rewrite tables", [this, is_wanted](Yield& yield) {
      while ((rewrite_from_ || has_erased_) && (is_awaited_ || is_wanted())) {
        failures_ = rewrite_next_table(yield) ? 0 : failures_ + 1;
        if (failures_ == 0 && rewrite_from_) continue;
        if (failures_ % kRewriteFailuresMax == 0) let_erasures_go_on();
        world_.tasks.sleep_until(yield, world_.clock.now() + kRewriteAgainAfter);
      }
      if (is_awaited_) let_erasures_go_on();
      is_rewriting_ = false;
    });
  }

  // The node's reserve has flush_bytes(), and is among the free space once the node is full.
  Rewrite catch_up_with_erasures(Yield& yield) override {
    if (erased_bytes_ < options_.flush_bytes / 4) return Rewrite::kNotNeeded;
    const std::uint64_t free = world_.disk.free_bytes(yield);
    if (free / 2 > flush_bytes()) let_erasures_go_on();
    is_awaited_ = erased_bytes_ > std::max(free, flush_bytes() / 2) / 4;
    if (!is_awaited_) return Rewrite::kNotNeeded;
    free_space([] { return false; });
    return failures_ == 0 ? Rewrite::kRunning : Rewrite::kLacksSpace;
  }

 private:
  void let_erasures_go_on() {
    is_awaited_ = false;
    erased_bytes_ = 0;
  }

  // The next commit or flush reports an error other than a lack of space.
  bool rewrite_next_table(Yield& yield) {
    // This may flush, and a flush that fails would stop all commits.
    if (!check_space(yield, world_.disk, options_.flush_bytes)) return false;
    if (!rewrite_from_) has_erased_ = false;
    const Bytes from = rewrite_from_.value_or(Bytes());
    ++rewrites_->tables;
    const auto next = engine_->rewrite_tables(yield, from);
    rewrite_from_ = next ? *next : from;
    return next.ok();
  }

  World& world_;
  storage::EngineOptions options_;
  std::unique_ptr<storage::Engine> engine_;
  bool has_erased_ = true;  // since the last pass over the tables began
  bool is_rewriting_ = false;
  const std::shared_ptr<Rewrites> rewrites_ = std::make_shared<Rewrites>();
  bool is_awaited_ = false;
  int failures_ = 0;                // in a row
  std::uint64_t erased_bytes_ = 0;  // since the last pass ended
  std::optional<Bytes> rewrite_from_;
};

}  // namespace

storage::EngineOptions with_key_filter(storage::EngineOptions options) {
  options.group_of = [](BytesView key) { return key; };
  return options;
}

std::shared_ptr<View> view_of(World& world, const storage::Engine& engine) {
  return std::make_shared<EngineView>(world, engine);
}

Status commit_to(Yield& yield, storage::Engine& engine, const Writes& writes) {
  for (const auto& [key, value] : writes) {
    if (value) {
      engine.put(key, *value);
    } else {
      engine.erase(key);
    }
  }
  return engine.commit(yield);
}

std::unique_ptr<StateStore> make_engine_store(World& world, const storage::EngineOptions& options) {
  return std::make_unique<EngineStore>(world, options);
}

}  // namespace plumbline::state_store
