#include "checker/maelstrom/shapes.h"

#include <algorithm>
#include <functional>

#include "checker/guarantees/split_polls.h"
#include "checker/history/text.h"

namespace plumbline::checker {
namespace {

// Sums of such amounts cannot overflow.
constexpr std::int64_t kDeltaMagnitudeMax = std::int64_t{1} << 31;

bool is_key_with_offset(const Value& pair) {
  return pair.is_list() && pair.list().size() == 2 && pair.list()[0].is_string() &&
         pair.list()[1].is_int();
}

bool fits_kafka(const Operation& op) {
  if (op.function != Function::kOwn)
    return op.function == Function::kSend || op.function == Function::kPoll;
  if (op.name() == "list_committed_offsets")
    return std::ranges::all_of(op.results, is_key_with_offset);
  if (!std::ranges::all_of(op.arguments, is_key_with_offset)) return false;
  const auto has_fault = [](const Operation& part) { return fault_of(part).has_value(); };
  return op.name() == "commit_offsets" ||
         (op.name() == "poll" && std::ranges::none_of(split_poll(op), has_fault));
}

bool fits_set(const Operation& op) {
  if (op.function != Function::kRead) return op.function == Function::kAdd;
  return std::ranges::all_of(op.results, [](const Value& set) {
    return set.is_list() &&
           std::ranges::adjacent_find(set.list(), std::greater_equal<>()) == set.list().end();
  });
}

bool fits_counter(const Operation& op) {
  if (op.function == Function::kRead) return std::ranges::all_of(op.results, &Value::is_int);
  return op.function == Function::kAdd && op.arguments[0].is_int() &&
         op.arguments[0].number() > -kDeltaMagnitudeMax &&
         op.arguments[0].number() < kDeltaMagnitudeMax;
}

bool fits_workload(const Operation& op, const MaelstromWorkload& workload) {
  if (workload.model == "set") return fits_set(op);
  if (workload.model == "counter") return fits_counter(op);
  if (workload.name == "kafka") return fits_kafka(op);
  if (workload.name == "echo") return op.name() == "echo" && op.arguments.size() == 1;
  if (workload.name == "unique-ids") return op.function == Function::kGenerate;
  if (workload.has_transactions()) return op.function == Function::kTxn;
  return op.function == Function::kRead || op.function == Function::kWrite ||
         op.function == Function::kCas;
}

}  // namespace

std::optional<std::string> misfit_of_workload(const History& history,
                                              const MaelstromWorkload& workload) {
  const std::string head = "the workload " + std::string(workload.name);
  for (const Operation& op : history.operations) {
    if (!fits_workload(op, workload)) {
      return head + " has no operation like " + client_text(op) + " -> " + answer_text(op) +
             "; name another workload, or none";
    }
    if (workload.is_eventual() && op.key != history.operations.front().key)
      return head +
             " has one object, but the history has several keys; check it without a workload";
  }
  return std::nullopt;
}

}  // namespace plumbline::checker
