#include "nodes/etcd/maintenance/sweeper.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/base/marks.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/maintenance/maintenance_requests.h"
#include "nodes/etcd/maintenance/rewrite_plan.h"
#include "nodes/etcd/maintenance/rewrite_tables.h"
#include "nodes/etcd/maintenance/sweep_step.h"

namespace plumbline::etcd {
namespace {

constexpr Duration kLookForGarbageEvery = seconds(1);
constexpr Duration kPhysicalWaitMax = seconds(300);
// A read passes fewer within a millisecond.
constexpr std::uint64_t kErasedForRewrite = 1'000;
constexpr std::uint64_t kUnusedBytesForRewrite = 1 << 20;
// Rewrites take at most about 5 % of the time.
constexpr std::int64_t kRestPerRewrite = 20;

}  // namespace

Sweeper::Sweeper(World& world, replica::Group& group, LiveState& live, Executor& executor,
                 Space& space)
    : world_(world), group_(group), live_(live), executor_(executor), space_(space) {
  world.tasks.spawn("sweep", [this](Yield& yield) { run(yield); });
}

replica::Reply Sweeper::sweep(Yield& yield, const Bytes& origin) {
  const std::int64_t compacted = machine_of(group_).compacted();
  replica::Reply reply;
  std::uint32_t changes_max = SweepStep::kChangesMax;
  for (std::optional<mvcc::Position> from(resumes_at_); from;) {
    const Blob command(origin + sweep_command(SweepStep{*from, changes_max}));
    reply = executor_.execute(yield, command, Instant::never());
    if (reply.how == replica::Ended::kNoSpace) {
      resumes_at_ = *from;
      // The erasures of very long keys may never fit in a whole step.
      changes_max /= 4;
      if (changes_max > 0 && executor_.leads() && group_.requests().takes_deletes() &&
          group_.requests().have_all_reported_room()) {
        continue;
      }
    }
    if (reply.how != replica::Ended::kDone || denial_in(reply.answer)) return reply;
    marks::may_stall(yield, "etcd.swept");
    from = rest_of_sweep(reply.answer);
  }
  resumes_at_ = {};
  swept_ = std::max(swept_, compacted);
  return reply;
}

std::pair<mvcc::Position, mvcc::Position> Sweeper::progress() const {
  return {machine_of(group_).store().dropped(), resumes_at_};
}

Status Sweeper::rewrite_all(Yield& yield) {
  const fiber::Lock lock(rewriting_all_, yield);
  space_.await_measurement(yield);
  const mvcc::Position dropped = machine_of(group_).store().dropped();
  const ErasedVersions erased = std::exchange(live_.erased, {});
  if (Status done = rewrite_all_tables(yield, world_, group_); !done) {
    live_.erased.add(erased);
    return done;
  }
  rewritten_to_ = dropped;
  return {};
}

// All members must do this by themselves, because a sweep goes on only while a quorum has room.
void Sweeper::free_full_disk(Yield& yield, bool is_asked) {
  if (!group_.requests().takes_deletes()) return;
  if (machine_of(group_).compacted() > swept_ && (is_asked || executor_.leads())) sweep(yield, {});
  const Machine& machine = machine_of(group_);
  const bool has_erased = live_.erased.count != 0 || machine.store().dropped() != rewritten_to_;
  const Instant begun = world_.clock.now();
  if (machine.engine() == nullptr || !has_erased || begun < full_rests_until_) return;
  is_rewriting_ = true;
  const Status done = rewrite_all(yield);
  is_rewriting_ = false;
  if (!done && done.error().code == Errc::kCorrupt) group_.report_damage(done.error());
  const Instant now = world_.clock.now();
  if (!done) full_rests_until_ = now + (now - begun) * kRestPerRewrite;
}

void Sweeper::finish(Yield& yield, Instant deadline) {
  const Instant now = world_.clock.now();
  const Instant limit = now + (std::min(deadline, now + kPhysicalWaitMax) - now) / 2;
  const std::uint64_t own = ++asked_;
  was_asked_.set();
  while (finished_ < own) {
    has_finished_.clear();
    if (!has_finished_.wait_until(yield, world_.tasks, limit)) return;
  }
}

bool Sweeper::free_garbage(Yield& yield, Instant deadline) {
  if (machine_of(group_).compacted() <= swept_ && live_.erased.count == 0 && !is_rewriting_)
    return true;
  const std::uint64_t earlier = asked_;
  asked_for_all_ = earlier + 1;
  finish(yield, deadline);
  return finished_ > earlier;
}

void Sweeper::run(Yield& yield) {
  for (;;) {
    const bool is_asked =
        was_asked_.wait_until(yield, world_.tasks, world_.clock.now() + kLookForGarbageEvery);
    was_asked_.clear();
    const std::uint64_t asked = asked_;
    if (group_.core() != nullptr && group_.disk_is_full()) {
      free_full_disk(yield, is_asked);
    } else if (group_.core() != nullptr) {
      const bool has_garbage = machine_of(group_).compacted() > swept_;
      if (has_garbage && (is_asked || executor_.leads())) sweep(yield, {});
      // A measurement that is under way may have begun before the sweep.
      for (int i = 0; i < 2 && is_asked; ++i) space_.refresh(yield, Instant::never());
      is_rewriting_ = is_rewrite_due() || is_asked;
      if (is_rewriting_) rewrite(yield, asked_for_all_ > finished_);
      is_rewriting_ = false;
    }
    finished_ = asked;
    has_finished_.set();
  }
}

bool Sweeper::is_rewrite_due() {
  const std::uint64_t erased = live_.erased.count;
  // While versions are still being erased, RocksDB's own compactions are at work too.
  const bool has_ended = std::exchange(erased_before_, erased) == erased;
  if (erased == 0 || world_.clock.now() < rests_until_) return false;
  if (has_ended && (erased >= kErasedForRewrite || marks::unusual("etcd.early_rewrite")))
    return true;
  // Such a rewrite frees at least as much as it writes.
  const Space::Sizes sizes = space_.sizes();
  return sizes.all - sizes.in_use >= std::max(sizes.in_use, kUnusedBytesForRewrite);
}

std::uint64_t Sweeper::worth_of_rewrite() {
  const Space::Sizes sizes = space_.sizes();
  return worth_of_garbage(live_.erased.count, sizes.all - sizes.in_use);
}

Status Sweeper::rewrite_tables(Yield& yield, const ErasedVersions& erased, bool is_whole_span) {
  if (Status flushed = machine_of(group_).engine()->flush(yield); !flushed) return flushed;
  const std::vector<Bytes> samples = erased.sorted_samples();
  for (std::optional<Bytes> from = is_whole_span ? erased.first : Bytes();
       from && *from <= erased.last;) {
    const auto sample = std::ranges::lower_bound(samples, *from);
    if (!is_whole_span && sample == samples.end()) break;
    auto next = machine_of(group_).engine()->rewrite_tables(yield, is_whole_span ? *from : *sample);
    group_.renew_snapshot();  // the last one keeps the old tables
    if (!next) return next.error();
    from = std::move(*next);
  }
  return {};
}

void Sweeper::rewrite(Yield& yield, bool frees_all) {
  space_.await_measurement(yield);
  if (live_.erased.count == 0) return;
  const storage::Engine& engine = *machine_of(group_).engine();
  const std::uint64_t worth = worth_of_rewrite();
  const bool is_whole_span = frees_all || worth >= engine.bytes();
  // Any rewrite first merges the new tables, because these have the erasures.
  const std::uint64_t bytes_min = engine.compaction_bytes();
  if (!is_whole_span && worth < bytes_min) return;
  const ErasedVersions erased = is_whole_span
                                    ? std::exchange(live_.erased, {})
                                    : take_dense(live_.erased, worth, engine.tables(), bytes_min);
  if (erased.samples.empty() && !is_whole_span) return;
  const Instant begun = world_.clock.now();
  const Status done = rewrite_tables(yield, erased, is_whole_span);
  // After a failed sync, the engine stays stopped until the next start.
  if (!done && (done.error().code == Errc::kCorrupt || done.error().code == Errc::kIo))
    group_.report_damage(done.error());
  if (!done) live_.erased.add(erased);
  const Instant now = world_.clock.now();
  rests_until_ = now + (now - begun) * kRestPerRewrite;
}

}  // namespace plumbline::etcd
