#pragma once

#include <atomic>
#include <exception>
#include <utility>

#include "real/sdk/connection.h"
#include "real/sdk/plumkv/DistributedMemory.hpp"

namespace plumbline::sdk {

// Owns the connection of a DistributedMemory, and replaces it in a child after fork().
class Handle {
 public:
  explicit Handle(const Settings& settings);
  ~Handle();
  Handle(const Handle&) = delete;
  Handle& operator=(const Handle&) = delete;

  Connection& connection() {
    Connection& present = *connection_;
    return present.is_inherited() ? reopen() : present;
  }

 private:
  Connection& reopen();

  std::atomic<Connection*> connection_;
};

plum::kv::Result<> result_of(const client::NamespaceOutcome& outcome);

// Returns the Result of `call`. If that throws, as without memory or threads, it has `outcome`.
template <class Call>
auto catch_as(plum::kv::Outcome outcome, const Call& call) noexcept {
  try {
    return call();
  } catch (const std::exception& error) {
    return decltype(call()){plum::kv::Result<>{outcome, error.what()}};
  }
}

template <class Value>
Value value_or_throw(plum::kv::Result<Value> result) {
  if (!result.ok()) throw plum::kv::Error(result);
  return std::move(result.value);
}

}  // namespace plumbline::sdk
