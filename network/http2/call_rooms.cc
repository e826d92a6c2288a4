#include "network/http2/call_rooms.h"

#include <utility>

namespace plumbline::http2 {

bool BudgetRooms::hold_early(CallId call, std::size_t bytes, bool is_short_message) {
  Room& early = held_[call].early;
  early = nullptr;
  if (bytes == 0) return true;
  early = budget_->try_take(MemoryUse::kEarly, bytes);
  if (!early && is_short_message) early = budget_->try_take(use_, bytes);
  return early != nullptr;
}

void BudgetRooms::shrink_early(CallId call, std::size_t bytes) {
  if (const Room& early = held_[call].early) early->resize(bytes);
}

bool BudgetRooms::ask(CallId call, std::size_t bytes) {
  // A relayed message is converted, so it exists twice for a while.
  const std::size_t copies = use_ == MemoryUse::kRelayed ? 2 : 1;
  Room& room = held_[call].of_long_message;
  if (!room) room = budget_->ask(use_, copies * bytes, wake_);
  return room->granted();
}

Room BudgetRooms::take(CallId call) {
  const auto found = held_.find(call);
  return found == held_.end() ? nullptr : std::exchange(found->second.of_long_message, nullptr);
}

}  // namespace plumbline::http2
