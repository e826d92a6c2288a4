#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>

#include "nodes/controller/cache/change.h"
#include "real/sdk/plumkv/DistributedMemory.hpp"

namespace plumbline::sdk {

// The callbacks of one namespace.
class Subscribers {
 public:
  using Callback = plum::kv::DistributedMemory::OnChange;

  // REQUIRES of these three: the caller holds process_mutex().
  void inherit(const Subscribers& of_parent);
  bool empty() const { return callbacks_.empty(); }
  std::uint64_t add(Callback callback);

  // Waits for a callback that runs in another thread.
  void remove(std::uint64_t id);
  // No further callback begins.
  void stop();
  // REQUIRES: the signals of this thread are blocked.
  void call(cache::Update update);

 private:
  // The first callback after `id`, whose id it stores there.
  std::shared_ptr<const Callback> next_after(std::uint64_t& id);

  std::recursive_mutex calling_;
  // Guarded by process_mutex().
  std::map<std::uint64_t, std::shared_ptr<const Callback>> callbacks_;
  std::uint64_t last_id_ = 0;
  bool stopped_ = false;
};

}  // namespace plumbline::sdk
