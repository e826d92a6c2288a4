#include "network/http2/call_rooms.h"

#include <utility>

namespace plumbline::http2 {

bool BudgetRooms::charge_unreserved(CallId call, std::size_t bytes, bool is_small_message) {
  Room& unreserved = held_[call].unreserved;
  unreserved = nullptr;
  if (bytes == 0) return true;
  unreserved = budget_->try_take(MemoryUse::kEarly, bytes);
  if (!unreserved && is_small_message) unreserved = budget_->try_take(use_, bytes);
  return unreserved != nullptr;
}

void BudgetRooms::shrink_unreserved(CallId call, std::size_t bytes) {
  if (const Room& unreserved = held_[call].unreserved) unreserved->resize(bytes);
}

bool BudgetRooms::ask(CallId call, std::size_t bytes) {
  // A relayed message is converted, so it exists twice for a while.
  const std::size_t copies = use_ == MemoryUse::kRelayed ? 2 : 1;
  Room& room = held_[call].reserved;
  if (!room) room = budget_->ask(use_, copies * bytes, wake_);
  return room->granted();
}

Room BudgetRooms::take(CallId call) {
  const auto found = held_.find(call);
  return found == held_.end() ? nullptr : std::exchange(found->second.reserved, nullptr);
}

}  // namespace plumbline::http2
