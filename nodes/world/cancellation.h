#pragma once

#include <atomic>
#include <memory>

#include "nodes/base/result.h"

namespace plumbline {

// Shows that a client no longer waits for its request. Copies share their state, and workers may
// read it. An empty one belongs to no client, and is never cancelled.
class Cancellation {
 public:
  static Cancellation make() {
    Cancellation made;
    made.flag_ = std::make_shared<std::atomic<bool>>(false);
    return made;
  }

  bool has_client() const { return flag_ != nullptr; }
  bool is_cancelled() const { return flag_ && flag_->load(std::memory_order_relaxed); }
  void cancel() const {
    if (flag_) flag_->store(true, std::memory_order_relaxed);
  }

 private:
  std::shared_ptr<std::atomic<bool>> flag_;
};

// The error of a read that was cancelled. It is no damage, and no disk reports its code.
inline Error abandoned() { return {Errc::kReset, "the client has left"}; }
inline bool is_abandoned(const Error& error) { return error.code == Errc::kReset; }

}  // namespace plumbline
