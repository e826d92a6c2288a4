#include <optional>

#include "checker/namespaces/checks.h"
#include "checker/namespaces/operations.h"

namespace plumbline::checker::namespaces {
namespace {

constexpr std::string_view kBatchIsWhole = "batch-is-whole";

using Batches = std::map<Value, const Operation*>;  // by the value that they write

// Of the steps [what, key, value], the values by key.
std::map<Value, Value> steps_of(const Values& steps, const char* what) {
  std::map<Value, Value> values;
  for (const Value& step : steps) {
    if (step.list()[0] == Value(what)) values[step.list()[1]] = step.list()[2];
  }
  return values;
}

bool is_older(const Value& value, const Operation& batch, const Batches& batches) {
  const auto writer = batches.find(value);
  if (writer == batches.end()) return value.is_nil();
  return writer->second->revision && revision_of(*writer->second) < revision_of(batch);
}

std::optional<Report> check_list(const History& history, const Operation& list,
                                 const Batches& batches) {
  const std::map<Value, Value> shown = steps_of(list.results, "r");
  for (const auto& [key, value] : shown) {
    if (value.is_nil()) continue;
    const auto batch = batches.find(value);
    if (batch == batches.end()) {
      return finding(history, kBatchIsWhole, "never-written", {&list},
                     "a cache shows " + to_text(value) + ", which no batch has committed");
    }
    for (const auto& [other, written] : steps_of(batch->second->arguments, "w")) {
      const auto seen = shown.find(other);
      if (seen == shown.end() || !is_older(seen->second, *batch->second, batches)) continue;
      return finding(history, kBatchIsWhole, "fractured-read", {batch->second, &list},
                     "a cache shows a batch in " + to_text(key) + " but not in " + to_text(other));
    }
  }
  return std::nullopt;
}

}  // namespace

std::vector<Report> check_batches(const History& history, const Bounds& bounds) {
  Batches batches;
  for (const Operation& op : history.operations) {
    if (!may_have_succeeded(op, Function::kTxn)) continue;
    for (const auto& [key, value] : steps_of(op.arguments, "w")) batches[value] = &op;
  }
  for (const Operation& op : history.operations) {
    if (op.function != Function::kTxn || !is_by_cache(op, bounds)) continue;
    if (const auto report = check_list(history, op, batches)) return {*report};
  }
  return {mvcc::valid(kBatchIsWhole)};
}

}  // namespace plumbline::checker::namespaces
