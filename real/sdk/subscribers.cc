#include "real/sdk/subscribers.h"

#include <cstdio>
#include <exception>
#include <utility>

#include "real/sdk/runtime.h"

namespace plumbline::sdk {
namespace {

plum::kv::Change change_of(cache::Update update) {
  plum::kv::Change change{
      .key = std::move(update.key), .type = "deleted", .revision = update.revision.value};
  if (update.value) {
    change.value = std::move(update.value->text);
    change.type = std::move(update.value->type);
  }
  if (update.previous) change.previous = std::move(update.previous->text);
  return change;
}

}  // namespace

void Subscribers::inherit(const Subscribers& of_parent) {
  callbacks_ = of_parent.callbacks_;
  last_id_ = of_parent.last_id_;
}

std::uint64_t Subscribers::add(Callback callback) {
  ++last_id_;
  if (!stopped_) callbacks_[last_id_] = std::make_shared<const Callback>(std::move(callback));
  return last_id_;
}

// Here and in stop(), callbacks are destroyed without a lock: what they own may use the client.
void Subscribers::remove(std::uint64_t id) {
  decltype(callbacks_)::node_type removed;
  const BlockedSignals blocked;
  {
    const std::lock_guard lock(process_mutex());
    removed = callbacks_.extract(id);
  }
  const std::lock_guard wait(calling_);
}

void Subscribers::stop() {
  decltype(callbacks_) removed;
  const BlockedSignals blocked;
  const std::lock_guard lock(process_mutex());
  removed.swap(callbacks_);
  stopped_ = true;
}

std::shared_ptr<const Subscribers::Callback> Subscribers::next_after(std::uint64_t& id) {
  const std::lock_guard lock(process_mutex());
  const auto next = callbacks_.upper_bound(id);
  if (next == callbacks_.end()) return nullptr;
  id = next->first;
  return next->second;
}

void Subscribers::call(cache::Update update) {
  const plum::kv::Change change = change_of(std::move(update));
  const std::lock_guard lock(calling_);
  std::uint64_t id = 0;
  while (const std::shared_ptr<const Callback> callback = next_after(id)) {
    try {
      (*callback)(change);
    } catch (const std::exception& error) {
      std::fprintf(stderr, "plumkv: a callback for the key %s has thrown: %s\n", change.key.c_str(),
                   error.what());
    }
  }
}

}  // namespace plumbline::sdk
