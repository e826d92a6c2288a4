#include "checker/linear/own_model.h"

#include <algorithm>
#include <map>
#include <unordered_map>
#include <utility>

namespace plumbline::checker {
namespace {

// Action::to is a position in `operations_`.
class StepFunctionModel final : public Model {
 public:
  explicit StepFunctionModel(const ModelOptions& options)
      : own_(*options.own), initial_(options.initial.is_nil() ? own_.initial : options.initial) {}

  // Operations that the step function cannot tell apart get one action, so that the search does not
  // try them in each other's places.
  Action compile(const Operation& op) override {
    const Value results = op.outcome == Outcome::kOk ? list_of(op.results) : Value();
    const auto [known, is_new] = actions_.try_emplace(
        Value::List{op.name(), op.process, op.key.view(), list_of(op.arguments), results},
        static_cast<State>(operations_.size()));
    if (is_new) operations_.push_back(&op);
    return {.to = known->second};
  }

  void prepare(std::vector<Entry>& /*entries*/) override {
    states_.clear();
    numbers_.clear();
    number_of(initial_);
  }

  State initial() const override { return 0; }

  std::optional<State> step(State state, const Action& action) override {
    const Operation& op = operation_of(action);
    Value next = value_of(state);
    const std::vector<Value> results = own_.step(next, op);
    if (op.outcome == Outcome::kOk && !std::ranges::equal(results, op.results)) return std::nullopt;
    return number_of(std::move(next));
  }

  bool is_opaque() const override { return true; }

  std::string text(State state) const override { return to_text(value_of(state)); }

  std::string refusal(State state, const Action& action) override {
    const Operation& op = operation_of(action);
    Value next = value_of(state);
    return "it returned " + words_for(op.results) + ", but the model returns " +
           words_for(own_.step(next, op));
  }

 private:
  struct Hash {
    std::size_t operator()(const Value& value) const { return value.hash(); }
  };

  static Value list_of(const Values& values) { return Value::List(values.begin(), values.end()); }
  static std::string words_for(const Values& results) {
    if (results.empty()) return "nothing";
    return to_text(results.size() == 1 ? results[0] : list_of(results));
  }
  const Value& value_of(State state) const { return *states_[static_cast<std::size_t>(state)]; }
  const Operation& operation_of(const Action& action) const {
    return *operations_[static_cast<std::size_t>(action.to)];
  }
  State number_of(Value value) {
    const auto [known, is_new] =
        numbers_.try_emplace(std::move(value), static_cast<State>(states_.size()));
    if (is_new) states_.push_back(&known->first);
    return known->second;
  }

  const OwnModel& own_;
  Value initial_;
  std::map<Value, State> actions_;
  std::vector<const Operation*> operations_;
  std::unordered_map<Value, State, Hash> numbers_;
  std::vector<const Value*> states_;  // The keys of `numbers_`, by number.
};

constexpr ModelInfo step_function_info(bool keyed) {
  return {.name = "own",
          .handles = [](const Operation&) { return true; },
          .make = [](const ModelOptions& options) -> std::unique_ptr<Model> {
            return std::make_unique<StepFunctionModel>(options);
          },
          .keyed = keyed};
}

}  // namespace

const ModelInfo& model_info_of(const OwnModel& model) {
  static constexpr ModelInfo kPerKey = step_function_info(true);
  static constexpr ModelInfo kWhole = step_function_info(false);
  return model.per_key ? kPerKey : kWhole;
}

}  // namespace plumbline::checker
