#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "nodes/world/memory_budget.h"

namespace plumbline::http2 {

using CallId = std::int32_t;  // HTTP/2's stream identifier

// What the calls of one session hold of the node's budget for the messages that they receive.
class CallRooms {
 public:
  virtual ~CallRooms() = default;
  // For bytes that have arrived outside a long message. False when there is no room.
  virtual bool hold_early(CallId call, std::size_t bytes, bool is_short_message) = 0;
  virtual void shrink_early(CallId call, std::size_t bytes) = 0;
  virtual bool is_early_short() const = 0;
  // For a long message. False while it has to wait; SessionMemory::wake follows.
  virtual bool ask(CallId call, std::size_t bytes) = 0;
  // The room of the long message, which is complete. May be null.
  virtual Room take(CallId call) = 0;
  virtual void release(CallId call) = 0;
};

// Takes the rooms from the budget itself, so only the node's loop may use it.
class BudgetRooms final : public CallRooms {
 public:
  BudgetRooms(std::shared_ptr<MemoryBudget> budget, MemoryUse use, std::function<void()> wake)
      : budget_(std::move(budget)), use_(use), wake_(std::move(wake)) {}

  bool hold_early(CallId call, std::size_t bytes, bool is_short_message) override;
  void shrink_early(CallId call, std::size_t bytes) override;
  bool is_early_short() const override { return budget_->is_short(MemoryUse::kEarly); }
  bool ask(CallId call, std::size_t bytes) override;
  Room take(CallId call) override;
  void release(CallId call) override { held_.erase(call); }

 private:
  struct Held {
    Room early;
    Room of_long_message;
  };

  const std::shared_ptr<MemoryBudget> budget_;
  const MemoryUse use_;
  const std::function<void()> wake_;
  std::map<CallId, Held> held_;
};

}  // namespace plumbline::http2
