#pragma once

#include <string_view>
#include <vector>

#include "checker/history/history.h"
#include "checker/mvcc/caches.h"
#include "checker/verdict/verdict.h"

// REQUIRES of all: the history has no fault.
namespace plumbline::checker::namespaces {

// What is known of the run.
struct Bounds {
  mvcc::CacheOptions caches;
  std::int64_t drift_thousandths = 0;  // of the store's clock against the true one
};

// A callback is a read whose server is that of its cache with this ending.
inline constexpr std::string_view kCallbackSuffix = "/callback";
// The callbacks of a key have rising revisions, and the last one has the final state of the cache.
Report check_callbacks(const History& history, const Bounds& bounds);

// Transactions write a value of their own to several keys, or read keys. A cache that shows one
// write of a batch shows no older value of the batch's other keys.
std::vector<Report> check_batches(const History& history, const Bounds& bounds);

// Writes of [unique value, TTL in ms or 0] with their revisions, and reads. A key is absent only
// after a TTL has passed, is absent soon after that, and does not come back without a write.
std::vector<Report> check_expiry(const History& history, const Bounds& bounds);

// A cas from nil to [unique value, TTL in ms or 0] takes a lock, with its revision as the fencing
// token; the cas back releases it. No two clients hold a lock within its TTL, and tokens rise.
// Writes are those of mvcc::check_fencing.
std::vector<Report> check_locks(const History& history, const Bounds& bounds);

// A key stands for one token in one namespace. The administrator grants a list of "read" and
// "write" once by add, revokes it by remove, and uses put and get; the token uses read and write.
// Nothing succeeds without the right, and a refused write has no effect.
std::vector<Report> check_rights(const History& history, const Bounds& bounds);

struct Model {
  std::string_view name;
  std::vector<Report> (*check)(const History&, const Bounds&);
  // If not empty, this model judges the history too, without the reads that `is_special` selects.
  std::string_view base;
  bool (*is_special)(const Operation&, const Bounds&) = nullptr;
};
// nullptr if there is none.
const Model* find_model(std::string_view name);
std::vector<std::string_view> all_model_names();
// The history for `model.base`. Special reads count as failed, so all indexes stay.
History base_history(const Model& model, History history, const Bounds& bounds);

}  // namespace plumbline::checker::namespaces
