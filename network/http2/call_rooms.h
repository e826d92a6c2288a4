#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "nodes/world/memory_budget.h"

namespace plumbline::http2 {

using CallId = std::int32_t;  // HTTP/2's stream identifier

// Accounts for the memory of the messages that the calls of one session receive. A Room is a grant
// of the node's MemoryBudget.
//
// For a long message, the session first reserves memory with ask(), then opens the call's window,
// and finally hands the grant on with take(). But each call begins with an open window, so a peer
// can send some bytes for which no memory is reserved. The session charges those after they have
// arrived. release() frees all that a call still holds.
class CallRooms {
 public:
  virtual ~CallRooms() = default;
  // Sets the charge for the call's unreserved bytes. A small message, which fits into the first
  // window, may also use the share of requests. If this returns false, the budget is used up, and
  // the caller must refuse the call.
  virtual bool charge_unreserved(CallId call, std::size_t bytes, bool is_small_message) = 0;
  // Lowers that charge to `bytes`.
  virtual void shrink_unreserved(CallId call, std::size_t bytes) = 0;
  // Whether the share of the budget for unreserved bytes is running low.
  virtual bool is_unreserved_budget_low() const = 0;
  // Reserves memory for a long message. If this returns false, the caller asks again after
  // SessionMemory::wake.
  virtual bool ask(CallId call, std::size_t bytes) = 0;
  // Returns the grant for the long message, which is now complete. It may be null.
  virtual Room take(CallId call) = 0;
  virtual void release(CallId call) = 0;
};

// Takes the rooms from the budget itself, so only the node's loop may use it.
class BudgetRooms final : public CallRooms {
 public:
  BudgetRooms(std::shared_ptr<MemoryBudget> budget, MemoryUse use, std::function<void()> wake)
      : budget_(std::move(budget)), use_(use), wake_(std::move(wake)) {}

  bool charge_unreserved(CallId call, std::size_t bytes, bool is_small_message) override;
  void shrink_unreserved(CallId call, std::size_t bytes) override;
  bool is_unreserved_budget_low() const override { return budget_->is_short(MemoryUse::kEarly); }
  bool ask(CallId call, std::size_t bytes) override;
  Room take(CallId call) override;
  void release(CallId call) override { held_.erase(call); }

 private:
  struct Held {
    Room unreserved;
    Room reserved;
  };

  const std::shared_ptr<MemoryBudget> budget_;
  const MemoryUse use_;
  const std::function<void()> wake_;
  std::map<CallId, Held> held_;
};

}  // namespace plumbline::http2
