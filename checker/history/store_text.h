#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "checker/history/contrast.h"
#include "checker/history/operation.h"

// Words for the operations that a history stores as trees or bare numbers: transactions, and the
// requests of an MVCC store. text.h prints whole operations with them.
namespace plumbline::checker {

// The key of a transaction's step: x, or "key 10" if it could be mistaken for a value.
std::string step_key_text(const Value& key);
// Step `i` of a transaction: "append(x, 5)", "read(x) = [5]". REQUIRES: `txn` has no fault.
std::string txn_step_text(const Operation& txn, std::size_t i, const Contrast& contrast = {});
// "put(a, 1, lease 7)", "range(prefix a/)". REQUIRES: it is a request or watch without a fault.
std::string kv_request_text(const Value& request);

// Both return nothing if plain values serve the function, or if the operation has a fault.
std::optional<std::string> store_call_text(const Operation& operation, const Contrast& contrast);
std::optional<std::string> store_results_text(const Operation& operation);

}  // namespace plumbline::checker
