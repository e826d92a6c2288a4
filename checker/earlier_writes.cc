#include "checker/earlier_writes.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "checker/history/by_key.h"
#include "checker/linear/pieces.h"

namespace plumbline::checker {
namespace {

bool answered_with(const Operation& op, Function function, bool truth) {
  return op.function == function && !op.results.empty() && op.results[0] == Value(truth);
}

class EarlierWrites {
 public:
  EarlierWrites(const History& history, const Subject& subject, const Value& initial)
      : requests_(requests_of(history)), subject_(subject), initial_(initial) {
    for (const Operation& op : history.operations) processes_.insert(op.process);
  }

  std::vector<Operation> find() {
    const std::string& model = subject_.model;
    add_for_transactions();
    const ByKey keys(requests_);
    for (std::size_t i = 0; i < keys.keys() && model != "bank"; ++i) {
      of_key_.clear();
      for (const std::uint32_t at : keys.of(i)) of_key_.push_back(requests_[at].operation);
      if (model.ends_with("queue")) {
        add_elements(Function::kEnqueue);
      } else if (model.starts_with("set")) {
        add_elements(Function::kAdd);
      } else if (model.ends_with("mutex")) {
        add_holder();
      } else {
        add_for_cell();
      }
    }
    return std::move(writes_);
  }

 private:
  Operation& add(Function function, Values arguments) {
    while (processes_.contains(next_process_)) ++next_process_;
    Operation& op = writes_.emplace_back();
    op.process = next_process_++;
    op.function = function;
    op.arguments = std::move(arguments);
    op.returned_at = 0;
    if (!of_key_.empty()) op.key = of_key_[0]->key;
    return op;
  }

  void add_for_transactions() {
    std::set<std::pair<Value, Value>> written;
    std::map<Value, bool> appended;
    for (const Request& request : requests_) {
      if (request.operation->function != Function::kTxn) continue;
      for (const Value& step : request.operation->arguments) {
        if (step.list()[0].text() == "r") continue;
        written.emplace(step.list()[1], step.list()[2]);
        appended[step.list()[1]] = step.list()[0].text() == "append";
      }
    }
    for (const Request& request : requests_) {
      if (request.operation->function != Function::kTxn) continue;
      for (const Value& step : request.operation->results) {
        const Value& key = step.list()[1];
        const Value& value = step.list()[2];
        if (step.list()[0].text() != "r" || value.is_nil() || value == initial_) continue;
        const bool appends = appended.try_emplace(key, value.is_list()).first->second;
        for (const Value& part : appends ? tokens_of(value) : std::span(&value, 1)) {
          if (!written.emplace(key, part).second) continue;
          add(Function::kTxn, {Value(Value::List{appends ? "append" : "w", key, part})});
        }
      }
    }
  }

  // Of a set or queue: the elements that appear before the excerpt has brought them.
  void add_elements(Function brings) {
    std::vector<const Operation*> by_return = of_key_;
    std::ranges::stable_sort(by_return, {}, &Operation::returned_at);
    std::set<Value> brought;
    auto next = of_key_.begin();
    for (const Operation* op : by_return) {
      for (; next != of_key_.end() && (*next)->invoked_at <= op->returned_at; ++next) {
        if ((*next)->function != brings || answered_with(**next, Function::kAdd, false)) continue;
        brought.insert((*next)->arguments[0]);
      }
      for (const Value& element : elements_shown_by(*op)) {
        if (brought.insert(element).second) add(brings, {element});
      }
    }
  }

  static std::span<const Value> elements_shown_by(const Operation& op) {
    if (op.results.empty() || op.results[0].is_nil()) return {};
    if (op.function == Function::kDequeue) return {&op.results[0], 1};
    if (op.arguments.empty()) return tokens_of(op.results[0]);
    const bool found =
        answered_with(op, Function::kAdd, false) || answered_with(op, Function::kRemove, true);
    return {&op.arguments[0], found ? 1U : 0U};
  }

  // A client that begins with a release may have held the lock.
  void add_holder() {
    std::set<std::int64_t> met;
    for (const Operation* op : of_key_) {
      if (op->outcome == Outcome::kFail || !met.insert(op->process).second) continue;
      if (op->function == Function::kRelease) add(Function::kAcquire, {}).process = op->process;
    }
  }

  void add_for_cell() {
    const bool tokens = subject_.model == "kv-append";
    const bool strings = subject_.model == "key-value";
    const Function write = tokens || strings ? Function::kPut : Function::kWrite;
    const auto parts = [&](const Value& value) {
      return tokens ? tokens_of(value) : std::span(&value, 1);
    };
    std::set<Value> known = {Value(), initial_};
    std::set<std::string> appended;
    for (const Operation* op : of_key_) {
      const Value* value = written_value(*op);
      if (value == nullptr) continue;
      for (const Value& part : parts(*value)) known.insert(part);
      if (op->function == Function::kAppend) appended.insert(unquoted_text(*value));
    }
    const bool joins = strings && !appended.empty();
    if (subject_.level == kLinearizable && (strings || appended.empty())) {
      std::set<Value> firsts = first_values(appended);
      // The other values get their writes below.
      std::erase_if(firsts, [&](const Value& value) { return !joins && !known.contains(value); });
      if (has_hidden_first_value()) firsts.insert("an unknown value");
      firsts.insert(initial_);
      for (const Value& value : firsts) {
        if (firsts.size() > 1) add(write, {value}).outcome = Outcome::kOk;
      }
    }
    for (const Operation* op : of_key_) {
      const Value* shown = shown_value(*op);
      if (shown == nullptr || joins) continue;
      for (const Value& part : parts(*shown)) {
        const bool leads = &part == parts(*shown).data();
        if (known.insert(part).second) add(leads ? write : Function::kAppend, {part});
      }
    }
  }

  // The operations that may come before all others that show or replace the value.
  std::span<const Operation* const> first_operations() const {
    std::int64_t settled = kNever;
    std::size_t count = 0;
    for (; count < of_key_.size() && of_key_[count]->invoked_at <= settled; ++count) {
      const Operation& op = *of_key_[count];
      if (op.outcome != Outcome::kOk || op.function == Function::kAppend) continue;
      if (op.function == Function::kCas && shown_value(op) == nullptr) continue;
      // An operation from time 0 may precede writes that the excerpt lacks.
      if (op.invoked_at > 0) settled = std::min(settled, op.returned_at);
    }
    return {of_key_.data(), count};
  }

  bool has_hidden_first_value() const {
    return std::ranges::any_of(first_operations(), [](const Operation* op) {
      return answered_with(*op, Function::kCas, false) ||
             answered_with(*op, Function::kDelete, true);
    });
  }

  // What the first operations show or expect, also without the appended pieces at its end.
  std::set<Value> first_values(const std::set<std::string>& appended) const {
    std::vector<Value> open;
    for (const Operation* op : first_operations()) {
      if (const Value* shown = shown_value(*op)) open.push_back(*shown);
      const bool may_swap = op->function == Function::kCas && op->outcome == Outcome::kUnknown;
      if (may_swap) open.push_back(op->arguments[0]);
    }
    std::set<Value> values;
    for (std::size_t next = 0; next < open.size();) {
      const Value value = open[next++];
      if (!values.insert(value).second) continue;
      const std::string text = unquoted_text(value);
      for (const std::string& piece : appended) {
        if (text.ends_with(piece)) open.emplace_back(text.substr(0, text.size() - piece.size()));
      }
    }
    return values;
  }

  std::vector<Request> requests_;
  const Subject& subject_;
  const Value& initial_;
  std::set<std::int64_t> processes_;
  std::int64_t next_process_ = 0;
  std::vector<const Operation*> of_key_;  // The requests on the current key.
  std::vector<Operation> writes_;
};

}  // namespace

bool allows_excerpts(const Subject& subject) {
  const auto is_about = [&](std::string_view name) {
    return subject.model == name || subject.level == name;
  };
  return subject.family != Subject::Family::kNamespaces && !subject.has_caches &&
         !is_about("mvcc") && !is_about("counter") && !is_about("monotonic-revisions") &&
         std::ranges::count(known_models(), subject.model) > 0;
}

std::vector<Operation> assume_earlier_writes(const History& history, const Subject& subject,
                                             const Value& initial) {
  return EarlierWrites(history, subject, initial).find();
}

}  // namespace plumbline::checker
