#include "checker/guarantees/final_reads.h"

#include <algorithm>
#include <set>
#include <string>

namespace plumbline::checker {
namespace {

std::optional<FinalKey::Shape> final_shape_of(std::string_view model) {
  if (model.ends_with("register")) return FinalKey::Shape::kRegister;
  if (model == "counter" || model == "bank") return FinalKey::Shape::kSum;
  if (model.starts_with("set") || model == "list-append" || model == "queue" || model == "log")
    return FinalKey::Shape::kElements;
  return std::nullopt;
}

// An absent key has no elements.
Value::List elements_in(const Value& answer) {
  return answer.is_list() ? answer.list() : Value::List();
}

Value::List pairs_in(const Value& answer) {
  Value::List pairs = elements_in(answer);
  std::erase_if(pairs, [](const Value& one) { return !one.is_list() || one.list().size() != 2; });
  return pairs;
}

// Some clients spell the number of an account.
Value account_name(const Value& account) {
  return account.is_int() ? Value(std::to_string(account.number())) : account;
}

class FinalKeyFinder {
 public:
  FinalKeyFinder(std::string_view model, FinalKey::Shape shape, std::int64_t reads_begin)
      : model_(model), shape_(shape), reads_begin_(reads_begin) {}

  std::map<Value, FinalKey> find(const History& history, const Value& initial) && {
    for (const Operation& op : history.operations) {
      if (op.outcome != Outcome::kFail) take_change(op);
      if (is_final_read(op)) take_final_read(op);
    }
    if (model_ == "bank") take_first_balances(history);
    // A removal explains any absence.
    std::erase_if(keys_, [&](const auto& key) {
      return key.second.copies.empty() || with_removals_.contains(key.first);
    });
    for (auto& [name, key] : keys_) {
      key.shape = shape_;
      if (model_ == "counter") key.initial = initial.is_int() ? initial.number() : 0;
      for (auto& [server, copy] : key.copies) complete(name, server, copy.content);
    }
    return std::move(keys_);
  }

 private:
  void add_write(const Operation& op, const Value& key, const Value& value) {
    keys_[key].writes.push_back(
        {&op, value, op.outcome == Outcome::kOk && op.returned_at <= reads_begin_});
  }

  void take_change(const Operation& op) {
    const Value key(op.key.view());
    if (op.function == Function::kTxn) {
      for (const Value& step : op.arguments) {
        if (step.list()[0] != "r") add_write(op, step.list()[1], step.list()[2]);
      }
    } else if (op.function == Function::kTransfer) {
      if (!op.arguments[2].is_int() || op.arguments[2].number() == INT64_MIN) return;
      add_write(op, account_name(op.arguments[0]), -op.arguments[2].number());
      add_write(op, account_name(op.arguments[1]), op.arguments[2]);
    } else if (op.function == Function::kDequeue) {
      if (op.outcome == Outcome::kUnknown) ++keys_[key].perhaps_taken;
      if (op.outcome == Outcome::kOk) dequeued_[key].push_back(op.results[0]);
    } else if (effect_of(op) != Effect::kNone) {
      if (const Value* value = written_value(op)) return add_write(op, key, *value);
      with_removals_.insert(key);
    }
  }

  // The polls of one process give one copy of a log. It counts for the server of the first poll,
  // and replaces what another process has read there.
  std::string_view begin_poll(const Operation& op) {
    const auto [reader, is_new] = polled_at_.try_emplace({op.key.view(), op.process}, op.server());
    if (!is_new && op.arguments[0] != Value(0)) return reader->second;
    reader->second = op.server();
    polled_.erase({op.key.view(), reader->second});
    return reader->second;
  }

  void take_final_read(const Operation& op) {
    const std::string_view server =
        op.function == Function::kPoll ? begin_poll(op) : std::string_view(op.server());
    const auto show = [&](const Value& key, const Value& content) {
      keys_[key].copies[server] = {&op, content};
    };
    if (op.results.empty()) return;
    if (op.function == Function::kTxn) {
      for (const Value& step : op.results) show(step.list()[1], step.list()[2]);
    } else if (model_ == "bank") {
      for (const Value& pair : pairs_in(op.results[0]))
        show(account_name(pair.list()[0]), pair.list()[1]);
    } else {
      show(op.key.view(), op.results[0]);
    }
    if (op.function != Function::kPoll) return;
    for (const Value& record : pairs_in(op.results[0]))
      polled_[{op.key.view(), server}].push_back(record.list()[1]);
  }

  void take_first_balances(const History& history) {
    const auto& all = history.operations;
    const auto transfer = std::ranges::find(all, Function::kTransfer, &Operation::function);
    const auto read = std::find_if(all.begin(), transfer, [&](const Operation& op) {
      return op.function == Function::kRead && op.outcome == Outcome::kOk &&
             (transfer == all.end() || op.returned_at <= transfer->invoked_at);
    });
    if (read == transfer) return;
    for (const Value& pair : pairs_in(read->results[0])) {
      const Value& balance = pair.list()[1];
      if (balance.is_int()) keys_[account_name(pair.list()[0])].initial = balance.number();
    }
  }

  void complete(const Value& key, std::string_view server, Value& content) {
    if (model_ == "counter" && content.is_nil()) content = 0;
    if (shape_ != FinalKey::Shape::kElements) return;
    Value::List elements = elements_in(content);
    if (model_ == "log") elements = polled_[{key, server}];
    // What has left a queue at one server has left it at all.
    if (model_ == "queue") elements = dequeued_[key];
    if (model_.starts_with("set")) std::sort(elements.begin(), elements.end());
    content = std::move(elements);
  }

  const std::string_view model_;
  const FinalKey::Shape shape_;
  const std::int64_t reads_begin_;
  std::map<Value, FinalKey> keys_;
  std::set<Value> with_removals_;
  std::map<Value, Value::List> dequeued_;
  std::map<std::pair<Value, std::string_view>, Value::List> polled_;
  std::map<std::pair<Value, std::int64_t>, std::string_view> polled_at_;  // by key and process
};

}  // namespace

std::map<Value, FinalKey> final_keys(const History& history, std::string_view model,
                                     const Value& initial) {
  const std::optional<FinalKey::Shape> shape = final_shape_of(model);
  if (!shape) return {};
  const auto first = std::ranges::find_if(history.operations, is_final_read);
  if (first == history.operations.end()) return {};
  return FinalKeyFinder(model, *shape, first->invoked_at).find(history, initial);
}

}  // namespace plumbline::checker
