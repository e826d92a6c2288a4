#include <string>
#include <utility>

#include "scenarios/stores/etcd/clients/recorded_watches.h"
#include "scenarios/stores/etcd/clients/store_loop.h"
#include "scenarios/stores/etcd/workloads/workloads.h"

namespace plumbline::scenarios {
namespace {

// How long clients watch on after the last fault: longer than a server may be late.
constexpr Duration kLastEvents = seconds(5);
constexpr std::uint64_t kWatchPastMax = 20;
constexpr std::uint64_t kWatchesMax = 8;
constexpr std::uint64_t kSlowPpm = 250'000;
constexpr Duration kPauseMax = milliseconds(500);

// R-etcd-9, 15, 16, 17: each client watches many ranges on one stream, from past and future
// revisions on, while all clients write to them. It may read slowly, and go on at other servers.
class WatchClient : public StoreLoop {
 public:
  explicit WatchClient(ClientContext context)
      : StoreLoop(context),
        watches_(context.world, context.servers, context.recorder, context.slot.id,
                 [this] { return pause(); }) {
    watches_.set_json_style(store_.client().json_style());
  }

 private:
  void act(Yield& yield) override {
    past_ = past(draw("watch.past", kWatchPastMax));
    const auto reads = static_cast<std::uint64_t>(context_.slot.spec.read_ppm);
    if (draw("workload.kind", 1'000'000) >= reads) return write(yield);
    switch (draw("watch.kind", 10)) {
      case 0: return watches_.cancel(yield, chosen());
      case 1: return watches_.move_to(draw("watch.server", context_.servers.size()));
      case 2:
      case 3:
        if (context_.scenario.option("progress") != 0) watches_.ask_for_progress(yield);
        return;
      default: break;
    }
    if (watches_.count() >= kWatchesMax) return;
    watches_.add(yield, wish());
    if (context_.scenario.option("progress") == 2) watches_.wait_for_progress(yield, newest());
  }

  void write(Yield& yield) {
    const std::uint64_t a = chosen();
    KvRequest request = put(a);
    switch (draw("watch.write", 10)) {
      case 0: return compact(yield, past_);
      case 1: request.kind = RequestKind::kDelete; break;
      // Many events of one revision.
      case 2: request = {.kind = RequestKind::kDelete, .keys = all_keys()}; break;
      case 3:
      case 4:
        request = {.kind = RequestKind::kTxn};
        request.then = {put(a), put(a + 1, 1), put(a + 2, 2)};
        break;
      default: break;
    }
    ask(yield, request);
  }

  WatchWish wish() const {
    WatchWish wish{.key = key(chosen())};
    switch (draw("watch.range", 4)) {
      case 0: break;
      case 1: wish.end = all_keys().end; break;
      case 2: wish.key = wish.end = std::string(1, '\0'); break;  // every key there is
      default: wish.key = all_keys().key; wish.end = all_keys().end;
    }
    const std::uint64_t start = draw("watch.start", 4);
    if (start == 0) wish.start = past_;
    if (start == 1) wish.start = newest() + 1 + static_cast<std::int64_t>(draw("watch.future", 10));
    wish.prev_kv = draw("watch.prev", 3) == 0;
    wish.fragment = draw("watch.fragment", 3) == 0;
    const std::uint64_t filter = draw("watch.filter", 8);
    wish.no_puts = filter == 0;
    wish.no_deletes = filter == 1;
    wish.progress = context_.scenario.option("limits") != 0 && draw("watch.reports", 2) == 0;
    // etcd does not know this field, and scenarios with drawn limits never run against it.
    if (context_.scenario.option("limits") != 0 && draw("watch.ends", 3) == 0)
      wish.end_revision = past_ + static_cast<std::int64_t>(draw("watch.end", 30));
    return wish;
  }

  // After a response. Of sixteen responses in a row, mostly all or none are read slowly.
  Duration pause() {
    const std::uint64_t incarnation = context_.world.incarnation.value;
    const std::uint64_t number = incarnation << 32 | responses_++;
    if (number % 16 == 0) slow_ = context_.random.chance(key_for("watch.slow", number), kSlowPpm);
    // In peace all must arrive.
    if (!slow_ || context_.faults_over) return {};
    return context_.random.between(key_for("watch.pause", number), Duration(), kPauseMax);
  }

  void end(Yield& yield) override {
    // No compaction may have succeeded during the faults.
    store_.compact(yield, past(kWatchPastMax));
    StoreLoop::end(yield);
    sleep(yield, kLastEvents);
    watches_.end();
  }

  std::int64_t past_ = 1;  // a revision, for this operation
  std::uint64_t responses_ = 0;
  bool slow_ = false;
  RecordedWatches watches_;
};

}  // namespace

std::unique_ptr<Node> make_watch_client(ClientContext context) {
  return std::make_unique<WatchClient>(context);
}

}  // namespace plumbline::scenarios
