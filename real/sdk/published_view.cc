#include "real/sdk/published_view.h"

#include <algorithm>
#include <array>
#include <thread>

namespace plumbline::sdk {
namespace {

constexpr std::size_t kCacheLineBytes = 64;
constexpr std::size_t kSlots = 128;

// The view that one reader uses, or nullptr.
struct alignas(kCacheLineBytes) Slot {
  std::atomic<const cache::View*> view = nullptr;
};

std::array<Slot, kSlots> slots;

// A thread keeps to the slot that it found free, so threads soon share no cache line.
std::atomic<const cache::View*>& claim_slot(const cache::View* view) {
  thread_local std::size_t preferred = 0;
  for (;;) {
    std::atomic<const cache::View*>& slot = slots[preferred].view;
    const cache::View* unused = nullptr;
    if (slot.compare_exchange_strong(unused, view)) return slot;
    preferred = (preferred + 1) % kSlots;
    if (preferred == 0) std::this_thread::yield();
  }
}

bool has_reader(const cache::View* view) {
  return std::any_of(slots.begin(), slots.end(),
                     [&](const Slot& slot) { return slot.view == view; });
}

}  // namespace

void PublishedView::publish(const cache::View& view) {
  views_.push_back(std::make_unique<const cache::View>(view));
  latest_ = views_.back().get();
  std::erase_if(views_,
                [&](const auto& kept) { return kept.get() != latest_ && !has_reader(kept.get()); });
}

void PublishedView::forget_readers() {
  for (Slot& slot : slots) slot.view = nullptr;
}

PublishedView::Reader::Reader(const PublishedView& published)
    : view_(published.latest_), slot_(&claim_slot(view_)) {
  // The view may have been freed before the slot named it.
  while (view_ != published.latest_) {
    view_ = published.latest_;
    *slot_ = view_;
  }
}

}  // namespace plumbline::sdk
