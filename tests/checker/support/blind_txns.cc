#include "tests/checker/support/blind_txns.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

namespace plumbline::checker {
namespace {

// The value of the last step of this kind on the key, or nullptr.
const Value* last_step(const Operation& op, std::string_view what, const Value& key) {
  const Value* value = nullptr;
  for (const Value& step : op.results) {
    if (step.list()[0].text() == what && step.list()[1] == key) value = &step.list()[2];
  }
  return value;
}

// Adds a read of a key that both writers wrote blindly, which returns the older value.
bool miss_write(Operation& reader, const Operation& older, const Operation& newer) {
  for (const Value& step : newer.results) {
    const Value& key = step.list()[1];
    const Value* stale = last_step(older, "w", key);
    if (stale == nullptr || last_step(newer, "r", key) != nullptr) continue;
    if (last_step(reader, "r", key) != nullptr || last_step(reader, "w", key) != nullptr) continue;
    std::vector<Value> arguments(reader.arguments.begin(), reader.arguments.end());
    std::vector<Value> results(reader.results.begin(), reader.results.end());
    arguments.emplace_back(Value::List{"r", key, Value()});
    results.emplace_back(Value::List{"r", key, *stale});
    reader.arguments = arguments;
    reader.results = results;
    return true;
  }
  return false;
}

class BlindStore {
 public:
  BlindStore(const BlindShape& shape, Dice& dice)
      : shape_(shape), dice_(dice), keys_(shape.keys, {{0, Value()}}), last_(shape.clients, 0) {}

  Operation run(int now) {
    Operation op;
    op.function = Function::kTxn;
    op.outcome = Outcome::kOk;
    op.returned_at = 0;
    op.process = below(shape_.clients);
    const int snapshot =
        std::max(std::exchange(last_[op.process], now), now - 1 - below(shape_.snapshot_age + 1));
    const bool only_reads = dice_.percent(shape_.read_percent);
    std::vector<Value> arguments;
    std::vector<Value> results;
    for (int i = 0; i < shape_.steps; ++i) {
      const int key = below(shape_.skewed ? 1 + (shape_.keys - 1) / (1 << below(10)) : shape_.keys);
      std::map<int, Value>& versions = keys_[key];
      const int newest = versions.rbegin()->first;
      const bool reads = (shape_.unmixed ? only_reads : dice_.percent(shape_.read_percent)) ||
                         (newest > snapshot && newest != now);
      // An odd factor permutes the numbers.
      if (!reads) versions[now] = std::int64_t{++writes_ * 2'654'435'761U};
      const Value& value =
          std::prev(versions.upper_bound(versions.contains(now) ? now : snapshot))->second;
      arguments.emplace_back(Value::List{reads ? "r" : "w", key, reads ? Value() : value});
      results.emplace_back(Value::List{reads ? "r" : "w", key, value});
    }
    op.arguments = arguments;
    op.results = results;
    return op;
  }

 private:
  int below(int limit) { return static_cast<int>(dice_.below(limit)); }

  const BlindShape& shape_;
  Dice& dice_;
  std::vector<std::map<int, Value>> keys_;  // The values by their commits.
  std::vector<int> last_;                   // By client: its last commit.
  std::uint32_t writes_ = 0;
};

}  // namespace

History blind_txns(const BlindShape& shape, Dice& dice) {
  History history;
  std::vector<Operation>& ops = history.operations;
  BlindStore store(shape, dice);
  for (int now = 1; now <= shape.transactions; ++now) ops.push_back(store.run(now));
  if (shape.listing == Listing::kByClient) std::ranges::stable_sort(ops, {}, &Operation::process);
  for (int i = 1; i < shape.transactions && shape.listing == Listing::kShuffled; ++i) {
    std::swap(ops[i], ops[dice.below(i + 1)]);
  }
  return history;
}

bool plant_missed_write(History& history) {
  std::vector<Operation>& ops = history.operations;
  std::map<Value, const Operation*> writers;
  for (const Operation& op : ops) {
    for (const Value& step : op.arguments) writers[step.list()[2]] = &op;
  }
  writers[Value()] = nullptr;
  for (std::size_t i = ops.size() / 2; i < ops.size(); ++i) {
    for (const Value& read : ops[i].results) {
      const Operation* newer = writers[read.list()[2]];
      if (newer == nullptr || newer == &ops[i]) continue;
      for (const Value& earlier : newer->results) {
        const Operation* older = writers[earlier.list()[2]];
        if (older != nullptr && older != newer && miss_write(ops[i], *older, *newer)) return true;
      }
    }
  }
  return false;
}

}  // namespace plumbline::checker
