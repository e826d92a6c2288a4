#include "scenarios/programs/unseen_writes.h"

#include <algorithm>
#include <set>
#include <vector>

#include "checker/guarantees/split_polls.h"
#include "scenarios/programs/checks.h"

namespace plumbline::programs {
namespace {

using checker::Function;
using checker::Operation;
using checker::Value;

// The numbers are the offsets of a log, or the values of transactions.
struct Sightings {
  std::set<std::int64_t> written;
  std::set<std::int64_t> seen;
  bool has_register_value = false;
  bool was_read_in_ending = false;
};

void note_txn(const Operation& txn, bool is_final, std::map<Value, Sightings>& keys) {
  std::set<Value> own;
  for (const Value& step : txn.results) {
    Sightings& key = keys[step.list()[1]];
    const Value& value = step.list()[2];
    if (step.list()[0] != "r") {
      own.insert(step.list()[1]);
      if (!is_final) key.written.insert(value.number());
    } else if (!own.contains(step.list()[1])) {
      key.was_read_in_ending |= is_final;
      key.has_register_value |= value.is_int();
      if (!value.is_list()) continue;
      for (const Value& element : value.list()) key.seen.insert(element.number());
    }
  }
}

void note_log(const Operation& op, bool is_final, Sightings& key) {
  if (op.function == Function::kSend && !is_final) key.written.insert(op.results[0].number());
  if (op.function != Function::kPoll) return;
  key.was_read_in_ending |= is_final;
  for (const Value& record : op.results[0].list()) key.seen.insert(record.list()[0].number());
}

}  // namespace

std::map<Value, UnseenWrites> find_unseen_writes(const scenarios::Scenario& scenario,
                                                 const checker::History& history) {
  std::map<Value, Sightings> keys;
  for (const Operation& op : history.operations) {
    if (op.outcome != checker::Outcome::kOk) continue;
    const bool is_final = is_of_ending(op, scenario);
    if (op.function == Function::kTxn) note_txn(op, is_final, keys);
    if (op.function != Function::kSend && op.name() != "poll") continue;
    for (const Operation& part : split_poll(op)) note_log(part, is_final, keys[part.key.view()]);
  }
  std::map<Value, UnseenWrites> unseen;
  for (auto& [name, key] : keys) {
    for (const std::int64_t number : key.seen) key.written.erase(number);
    if (!key.written.empty() && !key.has_register_value)
      unseen[name] = {key.written.size(), *key.written.begin(), key.was_read_in_ending};
  }
  return unseen;
}

}  // namespace plumbline::programs
