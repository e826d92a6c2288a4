#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "nodes/controller/cache/cache.h"

namespace plumbline::sdk {

// Passes views from the event loop to other threads, with hazard pointers. The loop never waits for
// a reader. With a lock, a signal handler that interrupts a read could not write.
class PublishedView {
 public:
  explicit PublishedView(const cache::View& first) { publish(first); }

  // Only for the event loop. Frees the earlier views that no thread reads.
  void publish(const cache::View& view);
  // For a child after fork(), where the other threads do not exist.
  static void forget_readers();

  // The latest view, which stays as long as this object.
  class Reader {
   public:
    explicit Reader(const PublishedView& published);
    ~Reader() { slot_->store(nullptr, std::memory_order_release); }
    Reader(const Reader&) = delete;
    Reader& operator=(const Reader&) = delete;

    const cache::View& operator*() const { return *view_; }
    const cache::View* operator->() const { return view_; }

   private:
    const cache::View* view_;
    std::atomic<const cache::View*>* slot_;
  };

 private:
  std::atomic<const cache::View*> latest_ = nullptr;
  std::vector<std::unique_ptr<const cache::View>> views_;
};

}  // namespace plumbline::sdk
