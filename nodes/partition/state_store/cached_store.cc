#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "nodes/base/hex.h"
#include "nodes/base/marks.h"
#include "nodes/fiber/sync.h"
#include "nodes/partition/state_store/engine_store.h"
#include "nodes/partition/state_store/stores.h"
#include "nodes/world/space.h"

namespace plumbline::state_store {
namespace {

const trace::Probe kCacheKept{"partition.cache_kept", trace::Probe::Need::kOptional};
const trace::Probe kCacheHit{"partition.cache_hit", trace::Probe::Need::kOptional};

constexpr Duration kRenewCacheEvery = seconds(1);
constexpr std::uint64_t kEmptyCacheBytes = 64 << 10;  // at most

// Each key of the cache has the value that the durable store had at the cache's version. After an
// error of the cache, the store goes on without it until it can create an empty one.
class CachedStore final : public StateStore {
 public:
  CachedStore(World& world, std::unique_ptr<StateStore> durable, std::uint64_t bytes_max,
              const storage::EngineOptions& options)
      : world_(world),
        durable_(std::move(durable)),
        bytes_max_(bytes_max),
        options_(with_key_filter(options)),
        start_(hex16(world.random.bits(Key("cache.start")))) {}

  Status open(Yield& yield) override {
    if (Status opened = durable_->open(yield); !opened) return opened;
    const auto version = durable_->view()->get(yield, kCacheVersionKey);
    if (!version) return version.error();
    if (auto found = storage::Engine::open(yield, world_, kCacheFolder, options_)) {
      const auto own = view_of(world_, **found)->get(yield, kCacheVersionKey);
      if (own && own->has_value() && *own == *version) cache_ = std::move(*found);
    }
    if (cache_ == nullptr) {
      empty_cache(yield);
    } else {
      world_.trace.reached(kCacheKept);
    }
    return {};
  }

  std::shared_ptr<View> view() override {
    if (cache_ == nullptr || lags_) return durable_->view();
    return std::make_shared<CachedView>(*this);
  }

  Status commit(Yield& yield, const Writes& writes) override {
    const fiber::Lock lock(writing_, yield);
    Writes versioned = writes;
    versioned[Bytes(kCacheVersionKey)] = start_ + hex16(++commits_);
    lags_ = true;
    if (Status done = durable_->commit(yield, versioned); !done) return done;
    marks::may_stall(yield, "partition.cache_lags");
    write_cache(yield, versioned);
    lags_ = false;
    return {};
  }

  Status flush(Yield& yield) override {
    const Status flushed = durable_->flush(yield);
    // A cache that is not flushed has another version at the next start.
    if (const auto cache = cache_; flushed && cache != nullptr) {
      if (!cache->flush(yield) && cache == cache_) give_up_cache();
    }
    return flushed;
  }

  std::uint64_t flush_bytes() const override { return durable_->flush_bytes(); }
  std::uint64_t bytes() const override { return durable_->bytes(); }
  void free_space(const std::function<bool()>& is_wanted) override {
    durable_->free_space(is_wanted);
  }
  Rewrite catch_up_with_erasures(Yield& yield) override {
    return durable_->catch_up_with_erasures(yield);
  }

 private:
  class CachedView final : public View {
   public:
    explicit CachedView(CachedStore& store)
        : store_(store),
          commits_(store.commits_),
          fast_(view_of(store.world_, *store.cache_)),
          slow_(store.durable_->view()) {}

    std::uint64_t estimate_bytes(Yield& yield, BytesView from, BytesView to) override {
      return slow_->estimate_bytes(yield, from, to);
    }

    Result<std::optional<Bytes>> get(Yield& yield, BytesView key) override {
      if (auto cached = fast_->get(yield, key); cached && cached->has_value()) {
        store_.world_.trace.reached(kCacheHit);
        return cached;
      }
      auto value = slow_->get(yield, key);
      if (!value || !value->has_value()) return value;
      marks::may_stall(yield, "partition.cache_missed");
      const fiber::Lock lock(store_.writing_, yield);
      if (store_.commits_ == commits_) store_.write_cache(yield, {{Bytes(key), *value}});
      return value;
    }

    Result<Page> scan(Yield& yield, BytesView from, BytesView to, std::size_t count) override {
      return slow_->scan(yield, from, to, count);
    }

   private:
    CachedStore& store_;
    std::uint64_t commits_;
    std::shared_ptr<View> fast_;
    std::shared_ptr<View> slow_;
  };

  void empty_cache(Yield& yield) {
    cache_ = nullptr;
    if (auto made = storage::Engine::create(yield, world_, kCacheFolder, options_))
      cache_ = std::move(*made);
    if (cache_ == nullptr) give_up_cache();
  }

  // Only a new cache removes the files of a failed one.
  void give_up_cache() {
    cache_ = nullptr;
    if (std::exchange(is_renewing_, true)) return;
    world_.tasks.spawn("renew cache", [this](Yield& yield) {
      while (cache_ == nullptr) {
        world_.tasks.sleep_until(yield, world_.clock.now() + kRenewCacheEvery);
        if (!check_space(yield, world_.disk, kEmptyCacheBytes)) continue;
        const fiber::Lock lock(writing_, yield);
        empty_cache(yield);
      }
      is_renewing_ = false;
    });
  }

  void write_cache(Yield& yield, const Writes& writes) {
    if (cache_ != nullptr && cache_->bytes() >= marks::limit("partition.cache_full", bytes_max_, 0))
      empty_cache(yield);
    if (const auto cache = cache_; cache && !commit_to(yield, *cache, writes)) give_up_cache();
  }

  World& world_;
  std::unique_ptr<StateStore> durable_;
  std::uint64_t bytes_max_;
  storage::EngineOptions options_;
  Bytes start_;  // makes the versions of this start differ from all others
  std::shared_ptr<storage::Engine> cache_;
  fiber::Mutex writing_;
  std::uint64_t commits_ = 0;
  bool is_renewing_ = false;
  bool lags_ = false;  // the durable store may have a commit that the cache lacks
};

}  // namespace

std::unique_ptr<StateStore> make_cached_store(World& world, std::unique_ptr<StateStore> durable,
                                              std::uint64_t bytes_max,
                                              const storage::EngineOptions& options) {
  return std::make_unique<CachedStore>(world, std::move(durable), bytes_max, options);
}

}  // namespace plumbline::state_store
