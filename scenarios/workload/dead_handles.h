#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// Leases, tokens, sessions or cursors that have certainly ended. A client keeps them and tries them
// again much later, because a restart, a snapshot or a new leader may have revived one.
//
// `use(handle, server)` sends a request with the handle to that server, and judges the answer.
template <class Handle>
class DeadHandles {
 public:
  // REQUIRES: capacity > 0.
  explicit DeadHandles(const ClientContext& context, std::size_t capacity = 6)
      : context_(context), capacity_(capacity) {}

  bool empty() const { return handles_.empty(); }

  // When there are too many, the oldest and the newest ones stay.
  void keep(Handle handle) {
    if (handles_.size() == capacity_) {
      handles_.erase(handles_.begin() + static_cast<std::ptrdiff_t>(capacity_ / 2));
    }
    handles_.push_back(std::move(handle));
  }

  // Tries one handle at one server, if there is a handle. `key` is that of ClientLoop::key_for().
  void try_one(const Key& key, const auto& use) const {
    if (handles_.empty()) return;
    const std::size_t servers = context_.servers.size();
    const std::size_t pair = context_.random.below(key, handles_.size() * servers);
    use(Handle(handles_[pair / servers]), context_.servers[pair % servers]);
  }

  // Tries each handle at each server. Call it from ClientLoop::end(), after the last fault.
  void try_all(const auto& use) const {
    for (const Handle& handle : std::vector(handles_)) {
      for (const Server& server : context_.servers) use(handle, server);
    }
  }

 private:
  ClientContext context_;
  std::size_t capacity_;
  std::vector<Handle> handles_;
};

}  // namespace plumbline::scenarios
