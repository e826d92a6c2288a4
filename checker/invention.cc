#include "checker/invention.h"

#include <algorithm>
#include <functional>
#include <map>
#include <numeric>
#include <string>
#include <vector>

#include "checker/history/text.h"
#include "checker/linear/pieces.h"
#include "checker/mvcc/request.h"
#include "checker/txn/tables.h"

namespace plumbline::checker {
namespace {

// What an operation writes to its own key, or nullptr.
const Value* value_brought_by(const Operation& op) {
  const bool missed = op.function == Function::kCas && op.outcome == Outcome::kOk;
  return missed && !is_answered_swap(op) ? nullptr : written_value(op);
}

// Each of the following classes notes all writes first. Then fault_in() describes what is wrong
// with an answer, or returns an empty string.

// For objects that return what they were given. Only hashes are kept, because a collision merely
// leaves a violation to the search.
class WrittenValues {
 public:
  explicit WrittenValues(const Value& initial) : initial_(initial) {}

  void note(const Operation& op) {
    if (const Value* value = value_brought_by(op)) add(hash_of(op.key.view()), *value);
    if (op.function == Function::kTxn) {
      for (const Value& step : op.arguments) add(step.list()[1].hash(), step.list()[2]);
    } else if (op.function == Function::kKv) {
      mvcc::for_each_request(mvcc::parse_request(op.arguments[0]), [&](const mvcc::KvRequest& put) {
        if (put.kind == mvcc::RequestKind::kPut) add(hash_of(put.keys.key), put.value);
      });
    }
  }

  std::string fault_in(const Operation& op) const {
    const Function function = op.function;
    const bool takes = function == Function::kDequeue || function == Function::kDrain;
    if (const Value* shown = takes ? &op.results[0] : shown_value(op)) {
      return describe(missing(hash_of(op.key.view()), *shown), {});
    }
    for (const Value& result : op.results) {
      std::string fault;
      if (function == Function::kTxn) {
        const Value::List& step = result.list();
        fault = describe(missing(step[1].hash(), step[2]), step[1]);
      } else if (function == Function::kKv || function == Function::kWatch) {
        fault = fault_in_tree(result);
      }
      if (!fault.empty()) return fault;
    }
    return "";
  }

 private:
  static std::size_t hash_of(std::string_view key) { return std::hash<std::string_view>()(key); }
  static std::size_t hash_of(std::size_t key, const Value& value) {
    return value.hash() + key * 0xd6e8feb86659fd93ULL;
  }

  static std::string describe(const Value* value, const Value& key) {
    if (value == nullptr) return "";
    return to_text(*value) + (key.is_nil() ? "" : " for key " + to_text(key)) +
           ", which no operation had written";
  }

  void add(std::size_t key, const Value& value) {
    if (value.is_list()) {
      for (const Value& part : value.list()) add(key, part);
    } else {
      hashes_.find_or_add(hash_of(key, value), [](std::uint32_t) { return true; }) = 0;
    }
  }

  static bool contains(const Value& whole, const Value& part) {
    if (!whole.is_list()) return whole == part;
    return std::ranges::any_of(whole.list(),
                               [&](const Value& item) { return contains(item, part); });
  }

  const Value* missing(std::size_t key, const Value& value) const {
    if (value.is_list()) {
      for (const Value& part : value.list()) {
        if (const Value* found = missing(key, part)) return found;
      }
      return nullptr;
    }
    const bool written = hashes_.find(hash_of(key, value), [](std::uint32_t) { return true; }) == 0;
    return written || value.is_nil() || contains(initial_, value) ? nullptr : &value;
  }

  // In the answers of an MVCC store, only a key with its value is a string and five more items.
  std::string fault_in_tree(const Value& tree) const {
    if (!tree.is_list()) return "";
    const Value::List& items = tree.list();
    if (items.size() == 6 && items[0].is_string()) {
      if (items[1] == Value("")) return "";  // The request may have asked for keys only.
      return describe(missing(hash_of(items[0].text()), items[1]), items[0]);
    }
    for (const Value& item : items) {
      if (std::string fault = fault_in_tree(item); !fault.empty()) return fault;
    }
    return "";
  }

  const Value& initial_;
  txn::IdTable hashes_;
};

class WrittenStrings {
 public:
  explicit WrittenStrings(const Value& initial) : initial_(initial) {}

  void note(const Operation& op) {
    const auto [at, fresh] = keys_.try_emplace(op.key.view());
    if (fresh) at->second.pieces.add(unquoted_text(initial_));
    if (const Value* value = value_brought_by(op)) at->second.pieces.add(unquoted_text(*value));
    if (op.function == Function::kAppend) at->second.grows = true;
  }

  std::string fault_in(const Operation& op) const {
    const Value* shown = shown_value(op);
    if (shown == nullptr || shown->is_nil()) return "";
    const Key& key = keys_.at(op.key.view());
    const std::string text = unquoted_text(*shown);
    if (text.empty() || key.pieces.find(text) != nullptr) return "";
    if (key.grows && key.pieces.cut(text).ways > 0) return "";
    return to_text(*shown) + ", which no operation had written" +
           (key.grows ? ", in one piece or in several" : "");
  }

 private:
  struct Key {
    Pieces pieces;
    bool grows = false;
  };

  const Value& initial_;
  std::map<std::string_view, Key> keys_;
};

class AddedAmounts {
 public:
  explicit AddedAmounts(const Value& initial) : first_(initial.is_int() ? initial.number() : 0) {}

  void note(const Operation& op) {
    Sums& sums = keys_.try_emplace(op.key.view(), Sums{first_, first_}).first->second;
    if (op.function != Function::kAdd) return;
    const std::int64_t amount = op.arguments[0].number();
    std::int64_t& bound = amount < 0 ? sums.least : sums.most;
    sums.may_wrap = sums.may_wrap || is_huge(amount) || is_huge(bound);
    if (sums.may_wrap) return;
    bound += amount;
    sums.divisor = std::gcd(sums.divisor, amount);
  }

  std::string fault_in(const Operation& op) const {
    const Sums& sums = keys_.at(op.key.view());
    if (op.function != Function::kRead || sums.may_wrap) return "";
    const std::int64_t count = op.results[0].number();
    const bool within = sums.least <= count && count <= sums.most;
    if (within && (count == first_ || (count - first_) % sums.divisor == 0)) return "";
    return std::to_string(count) + ", which no choice of the additions gives";
  }

 private:
  struct Sums {
    std::int64_t least = 0;
    std::int64_t most = 0;
    std::int64_t divisor = 0;  // Of all amounts.
    bool may_wrap = false;
  };

  static bool is_huge(std::int64_t number) { return number / (std::int64_t{1} << 61) != 0; }

  std::int64_t first_;
  std::map<std::string_view, Sums> keys_;
};

template <typename Writes>
std::optional<Report> first_invention(std::span<const Request> requests, Writes writes) {
  for (const Request& request : requests) {
    if (request.outcome != Outcome::kFail) writes.note(*request.operation);
  }
  for (const Request& request : requests) {
    if (request.outcome != Outcome::kOk) continue;
    const std::string fault = writes.fault_in(*request.operation);
    if (fault.empty()) continue;
    Report report;
    report.verdict = Verdict::kInvalid;
    report.key = request.operation->key.str();
    report.topic = "garbage-read";
    report.sentence = "no order explains the answers because " + client_text(*request.operation) +
                      " found " + fault;
    report.witness = {request.index};
    report.from = request.invoked_at;
    report.to = request.returned_at;
    report.steps = requests.size();
    return report;
  }
  return std::nullopt;
}

}  // namespace

std::optional<Report> find_invention(std::span<const Request> requests, std::string_view model,
                                     const Value& initial) {
  if (model == "counter") return first_invention(requests, AddedAmounts(initial));
  if (model == "key-value") return first_invention(requests, WrittenStrings(initial));
  return first_invention(requests, WrittenValues(initial));
}

}  // namespace plumbline::checker
