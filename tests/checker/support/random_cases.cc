#include "tests/checker/support/random_cases.h"

#include <algorithm>
#include <vector>

#include "checker/history/workloads.h"
#include "checker/linear/models.h"
#include "checker/txn/txn.h"
#include "tests/checker/support/model_histories.h"
#include "tests/checker/support/mvcc_history.h"
#include "tests/checker/support/random_txns.h"

namespace plumbline::checker {
namespace {

constexpr int kFailingKeysMax = 50;

int from_to(Dice& dice, int least, int most) {
  return least + static_cast<int>(dice.below(most - least + 1));
}

// Each part gets a key and processes of its own, and a time that is unrelated to its key.
History side_by_side(Dice& dice, const std::function<History()>& make_part) {
  History whole;
  for (std::int64_t key = dice.percent(50) ? 0 : dice.below(kFailingKeysMax); key >= 0; --key) {
    const std::int64_t shift = dice.below(1'000);
    for (Operation op : make_part().operations) {
      op.key = "k" + std::to_string(key);
      op.process += 1'000 * key;
      op.invoked_at += shift;
      if (op.returned_at != kNever) op.returned_at += shift;
      if (const auto session = op.session())
        op.set_session(SessionSequence{session->session + 1'000 * key, session->sequence});
      whole.operations.push_back(std::move(op));
    }
  }
  std::ranges::stable_sort(whole.operations, {}, &Operation::invoked_at);
  return whole;
}

Value random_initial(std::string_view model, Dice& dice) {
  if (dice.percent(40) || model.ends_with("queue") || model == "set" || model.ends_with("mutex"))
    return {};
  return model == "key-value" ? Value("a") : Value(from_to(dice, 1, 3));
}

RandomCase case_of_model(const std::string& name, const std::string& level, Dice& dice, bool lies) {
  CheckOptions options{.model = name, .level = level};
  const Value initial = random_initial(name, dice);
  if (!initial.is_nil()) options.params.initial = initial;
  const auto model = plain_model(name, initial);
  const auto make_part = [&] {
    Draw draw{dice, dice.percent(50), dice.percent(50)};
    const ModelShape shape{.operations = from_to(dice, 3, 12), .clients = from_to(dice, 1, 4)};
    const History right = right_history(*model, shape, draw);
    // Most lies are harmless, and most keys should fail.
    for (int attempt = 0; lies && attempt < 5; ++attempt) {
      History wrong = with_lies(*model, right, draw);
      if (check_history(wrong, options).verdict == Verdict::kInvalid) return wrong;
    }
    return right;
  };
  return {model_named(name)->keyed ? side_by_side(dice, make_part) : make_part(), options};
}

// Retries, appends and revisions, which the secondary checks are about. With revisions, values are
// unique: the generator gives cas(2, 2) no new revision, which the rule of revisions forbids.
RandomCase case_of_sessions(Dice& dice, bool lies) {
  const bool revisions = dice.percent(30);
  const RandomShape shape{.map = dice.percent(60),
                          .operations = from_to(dice, 4, 16),
                          .unique_values = revisions || dice.percent(60),
                          .retry_percent = 30,
                          .only_appends = dice.percent(30),
                          .revisions = revisions};
  const auto make_part = [&] {
    const History right = linearizable_history(shape, dice);
    return lies ? tampered(right, dice) : right;
  };
  return {shape.revisions ? make_part() : side_by_side(dice, make_part),
          {.level = dice.percent(30) ? "session" : ""}};
}

// A store with revisions whose keys begin with a value.
RandomCase case_of_revisions(Dice& dice, bool lies) {
  History history =
      linearizable_history({.operations = from_to(dice, 4, 12), .revisions = true}, dice);
  const auto replace_nil = [](Values& values) {
    Value::List all(values.begin(), values.end());
    std::ranges::replace(all, Value(), Value(-7));
    values = all;
  };
  for (Operation& op : history.operations) {
    replace_nil(op.arguments);
    replace_nil(op.results);
  }
  return {lies ? tampered(history, dice) : history, {.params = {.initial = Value(-7)}}};
}

RandomCase case_of_transactions(bool registers, Dice& dice, bool lies) {
  const std::vector<std::string_view> levels = checked_txn_levels();
  const TxnShape shape{.registers = registers,
                       .blind = registers && dice.percent(50),
                       .transactions = from_to(dice, 4, 80),
                       .keys = dice.percent(50) ? 3 : from_to(dice, 1, kFailingKeysMax),
                       .initial = registers && dice.percent(50) ? Value(-1) : Value(),
                       .lie_percent = lies ? 25 : 0};
  CheckOptions options{.model = registers ? "rw-register" : "list-append",
                       .level = std::string(levels[dice.below(std::ssize(levels))])};
  if (!shape.initial.is_nil()) options.params.initial = shape.initial;
  const History history = random_txns(shape, dice);
  return {lies && dice.percent(30) ? with_other_read(history, dice) : history, options};
}

RandomCase case_of_store(Dice& dice, bool lies) {
  History history = mvcc::mvcc_history({.operations = from_to(dice, 5, 30)}, dice);
  for (int left = lies ? 4 : 0; left > 0; --left) history = mvcc::with_a_lie(history, dice);
  CheckOptions options{.model = "mvcc"};
  options.mvcc.drift_thousandths = dice.below(3);
  return {history, options};
}

// Adds and reads that lag, and then a final read at each of three nodes.
RandomCase case_of_lagging_reads(const MaelstromWorkload& workload, Dice& dice, bool lies) {
  History history;
  std::vector<Value::List> nodes(3);
  const auto add_operation = [&](Function function, std::size_t node) -> Operation& {
    Operation& op = history.operations.emplace_back();
    op.function = function;
    op.key = workload.model;
    op.invoked_at = 10 * std::ssize(history.operations);
    op.returned_at = op.invoked_at + 5;
    op.outcome = Outcome::kOk;
    op.set_server("n" + std::to_string(node));
    return op;
  };
  const auto read = [&](std::size_t node, int share_percent) -> Operation& {
    Value::List shown = nodes[node];
    std::erase_if(shown, [&](const Value&) { return !dice.percent(share_percent); });
    std::int64_t sum = 0;
    for (const Value& amount : shown) sum += amount.number();
    Operation& op = add_operation(Function::kRead, node);
    op.results = {workload.model == "set" ? Value(shown) : Value(sum)};
    return op;
  };
  for (int i = 1, adds = from_to(dice, 2, 20); i <= adds; ++i) {
    Operation& add = add_operation(Function::kAdd, dice.below(3));
    add.arguments = {i};
    if (dice.percent(15)) add.outcome = Outcome::kUnknown;
    const bool happens = lies ? dice.percent(95) : add.outcome == Outcome::kOk || dice.percent(50);
    for (Value::List& node : nodes) {
      if (happens && (!lies || dice.percent(95))) node.emplace_back(i);
    }
    if (dice.percent(40)) read(dice.below(3), 60);
  }
  for (std::size_t node = 0; node < nodes.size(); ++node) read(node, 100).set_note("final read");
  return {history, {.workload = std::string(workload.name)}};
}

}  // namespace

std::map<std::string, CaseMaker> case_makers() {
  std::map<std::string, CaseMaker> makers = {
      {"retries", case_of_sessions},
      {"revisions", case_of_revisions},
      {"store", case_of_store},
      {"list-append", std::bind_front(case_of_transactions, false)},
      {"rw-register", std::bind_front(case_of_transactions, true)}};
  const auto add = [&](std::string_view model, const char* level) {
    makers[std::string(model) + " " + level] =
        std::bind_front(case_of_model, std::string(model), level);
  };
  for (const std::string_view model : model_names()) {
    if (model == "mvcc") continue;  // "store" has its histories
    add(model, "linearizable");
    if (model_named(model)->cell) add(model, "session");
  }
  add("cas-register", "no-resurrection");
  add("cas-register", "monotonic-reads");
  add("counter", "counter");
  add("set", "set");
  add("unordered-queue", "queue");
  for (const MaelstromWorkload& workload : kMaelstromWorkloads) {
    if (workload.is_eventual())
      makers[std::string(workload.name)] = std::bind_front(case_of_lagging_reads, workload);
  }
  return makers;
}

}  // namespace plumbline::checker
