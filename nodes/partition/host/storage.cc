#include "nodes/partition/host/storage.h"

#include <cstddef>

#include "nodes/base/hex.h"
#include "nodes/partition/state_store/stores.h"
#include "nodes/replica/lost_files.h"

namespace plumbline::partition {
namespace {

constexpr const char* kLastNumberKey = "n";
constexpr std::size_t kPageRecords = 1000;
// Between two pages of garbage, so that clients come first.
constexpr Duration kCollectPause = milliseconds(10);
constexpr Duration kCollectWhenFullPause = milliseconds(500);
constexpr Duration kLookAtRewriteEvery = milliseconds(50);

}  // namespace

Status for_pages(Yield& yield, state_store::View& view, Span span,
                 const std::function<Status(const state_store::Page&)>& take) {
  for (;;) {
    const auto page = view.scan(yield, span.from, span.to, kPageRecords);
    if (!page) return page.error();
    if (page->empty()) return {};
    if (Status taken = take(*page); !taken) return taken;
    span.from = placement::key_after(page->back().first);
  }
}

Status Storage::open(Yield& yield) {
  if (Status opened = store_->open(yield); !opened) return opened;
  staged_[Bytes(state_store::kCacheVersionKey)].reset();
  const auto found = view();
  const auto last = found->get(yield, kLastNumberKey);
  if (!last) return last.error();
  last_number_ = parse_hex16(last->value_or("")).value_or(0);
  return for_pages(yield, *found, span_of_space(kGarbageSpace),
                   [this](const state_store::Page& page) {
                     for (const auto& [key, to] : page) drop({key.substr(1), to});
                     return Status();
                   });
}

void Storage::stage(state_store::Writes writes) {
  staged_.merge(writes);
  for (auto& [key, value] : writes) staged_[key] = std::move(value);
}

Status Storage::commit(Yield& yield) {
  const fiber::Lock lock(committing_, yield);
  if (staged_.empty()) return {};
  state_store::Writes writes = std::exchange(staged_, {});
  const Status done = store_->commit(yield, writes);
  // After a failure the writes stay staged, except where a newer value was staged meanwhile.
  if (!done) staged_.merge(writes);
  return done;
}

Status Storage::flush(Yield& yield) {
  const Status committed = commit(yield);
  return committed ? store_->flush(yield) : committed;
}

bool Storage::wait_for_rewrite(Yield& yield, Instant deadline) {
  using Rewrite = state_store::StateStore::Rewrite;
  for (std::shared_ptr<void> reserve;;) {
    const Rewrite rewrite = store_->catch_up_with_erasures(yield);
    if (rewrite == Rewrite::kNotNeeded) return true;
    if (world_.clock.now() + kLookAtRewriteEvery >= deadline) return false;
    if (rewrite == Rewrite::kLacksSpace && reserve == nullptr && borrow_) reserve = borrow_();
    world_.tasks.sleep_until(yield, world_.clock.now() + kLookAtRewriteEvery);
  }
}

std::uint64_t Storage::make_number(std::uint64_t count) {
  staged_[kLastNumberKey] = hex16(last_number_ += count);
  return last_number_ - count + 1;
}

void Storage::drop_at_restart(const Span& span) { staged_[kGarbageSpace + span.from] = span.to; }

void Storage::keep(const Span& span) { staged_[kGarbageSpace + span.from].reset(); }

void Storage::drop(Span span) {
  drop_at_restart(span);
  if (garbage_.empty()) world_.tasks.spawn("collect", [this](Yield& yield) { collect(yield); });
  garbage_.push_back(std::move(span));
}

void Storage::collect(Yield& yield) {
  for (; !garbage_.empty(); garbage_.pop_front()) {
    for (Bytes from = garbage_.front().from; !from.empty();) {
      wait_for_rewrite(yield);
      const Status erased = erase_page(yield, from);
      if (!erased && erased.error().code != Errc::kNoSpace) return halt(erased.error());
      world_.tasks.sleep_until(
          yield, world_.clock.now() + (erased ? kCollectPause : kCollectWhenFullPause));
    }
    keep(garbage_.front());
  }
}

// Moves `from` on, and clears it at the end.
Status Storage::erase_page(Yield& yield, Bytes& from) {
  // The record that gives up these rows is committed before the first of them is erased.
  if (Status committed = commit(yield); !committed) return committed;
  const auto page = view()->scan(yield, from, garbage_.front().to, kPageRecords);
  if (!page) return page.error();
  for (const auto& [key, value] : *page) staged_[key].reset();
  from = page->empty() ? Bytes() : placement::key_after(page->back().first);
  return {};
}

void Storage::halt(const Error& error) {
  const char* const advice = error.code == Errc::kCorrupt ? replica::kAnyMemberAdvice : "";
  world_.tasks.halt("the state store has failed: " + error.message() + advice);
}

}  // namespace plumbline::partition
