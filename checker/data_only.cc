#include "checker/data_only.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "checker/linear/linear.h"
#include "checker/linear/models.h"
#include "checker/mvcc/request.h"
#include "checker/mvcc/response.h"
#include "checker/txn/txn.h"

namespace plumbline::checker {
namespace {

using mvcc::KeyValue;
using mvcc::KvRequest;
using mvcc::KvResponse;
using mvcc::RequestKind;

// One access to one key. Deletes, and reads that found nothing, are left out: a lease may have
// deleted the key, and what remains has an order if the whole has one.
struct Step {
  bool writes = false;
  std::string_view key;
  Value value;
};
using Steps = std::vector<Step>;

void add_reads(const std::vector<KeyValue>& kvs, Steps& steps) {
  for (const KeyValue& kv : kvs) {
    if (!kv.value.is_nil()) steps.push_back({false, kv.key, kv.value});
  }
}

// What the present held, as far as the answer tells.
void add_answered(const KvRequest& request, const KvResponse& response, Steps& steps) {
  if (!response.error.empty()) return;
  switch (request.kind) {
    case RequestKind::kPut:
      if (response.prev_kv) add_reads({*response.prev_kv}, steps);
      return steps.push_back({true, request.keys.key, request.value});
    case RequestKind::kRange:
      if (request.revision == 0 && !request.serializable) add_reads(response.kvs, steps);
      return;
    case RequestKind::kDelete: return add_reads(response.kvs, steps);
    case RequestKind::kTxn: break;
  }
  const std::vector<KvRequest>& branch = response.succeeded ? request.then : request.otherwise;
  for (std::size_t i = 0; i < branch.size(); ++i) {
    add_answered(branch[i], response.responses[i], steps);
  }
}

class Projection {
 public:
  explicit Projection(const History& history) {
    for (const Operation& op : history.operations) {
      if (op.function == Function::kKv && op.outcome != Outcome::kFail) add(op);
    }
  }

  // Reads and writes of registers, each an operation of its own.
  const History& registers() const { return registers_; }
  const History& transactions() const { return transactions_; }

 private:
  void add(const Operation& op) {
    const KvRequest request = mvcc::parse_request(op.arguments[0]);
    if (op.outcome == Outcome::kOk) {
      Steps steps;
      const KvResponse response = mvcc::parse_response(op.results[0]);
      add_answered(request, response, steps);
      return add(op, steps);
    }
    // Of an unknown transaction, either branch may have been taken.
    mvcc::for_each_request(request, [&](const KvRequest& inner) {
      if (inner.kind == RequestKind::kPut) add(op, {{true, inner.keys.key, inner.value}});
    });
  }

  void add(const Operation& op, const Steps& steps) {
    if (steps.empty()) return;
    Operation transaction = begin(op, Function::kTxn);
    Value::List asked;
    Value::List answered;
    for (const Step& step : steps) {
      Operation access = begin(op, step.writes ? Function::kWrite : Function::kRead);
      access.key = step.key;
      if (step.writes) access.arguments = {step.value};
      if (!step.writes) access.results = {step.value};
      registers_.operations.push_back(std::move(access));
      const Value what(step.writes ? "w" : "r");
      const Value key(step.key);
      asked.emplace_back(Value::List{what, key, step.writes ? step.value : Value()});
      answered.emplace_back(Value::List{what, key, step.value});
    }
    transaction.arguments = asked;
    if (op.outcome == Outcome::kOk) transaction.results = answered;
    transactions_.operations.push_back(std::move(transaction));
  }

  // Each of a process of its own, because those of one operation overlap.
  Operation begin(const Operation& op, Function function) {
    Operation access;
    access.process = ++processes_;
    access.invoked_at = op.invoked_at;
    access.returned_at = op.returned_at;
    access.function = function;
    access.outcome = op.outcome;
    return access;
  }

  std::int64_t processes_ = 0;
  History registers_;
  History transactions_;
};

// The same operation on a register, if nothing but its revisions is lost that way.
std::optional<Operation> on_register(Operation op) {
  if (op.function != Function::kKv) return std::nullopt;
  const Value tree = op.arguments[0];
  // Options follow the first three items.
  if (tree.list().size() != 3) return std::nullopt;
  const KvRequest request = mvcc::parse_request(tree);
  const bool puts = request.kind == RequestKind::kPut;
  if (!puts && (request.kind != RequestKind::kRange || !request.keys.single())) return std::nullopt;
  op.function = puts ? Function::kWrite : Function::kRead;
  op.key = request.keys.key;
  op.arguments = puts ? Value::List{request.value} : Value::List();
  if (op.outcome != Outcome::kOk) return op;
  const KvResponse response = mvcc::parse_response(op.results[0]);
  const bool found = response.kvs.size() == 1 && response.kvs[0].key == request.keys.key;
  if (!response.error.empty() || response.prev_kv || response.more ||
      response.count != (found ? 1 : 0) || response.count != std::ssize(response.kvs)) {
    return std::nullopt;
  }
  op.results = puts ? Value::List() : Value::List{found ? response.kvs[0].value : Value()};
  return op;
}

}  // namespace

Verdict judge_without_revisions(const History& history) {
  History registers;
  for (const Operation& op : history.operations) {
    if (op.outcome == Outcome::kFail) continue;
    std::optional<Operation> access = on_register(op);
    if (!access) return merge(Verdict::kUnknown, judge_data_only(history));
    registers.operations.push_back(std::move(*access));
  }
  return worst_of(check_linearizability(requests_of(registers), *model_named("register")));
}

Verdict judge_data_only(const History& history) {
  const Projection projection(history);
  const ModelInfo& model = *model_named("register");
  const Verdict keys = worst_of(check_linearizability(requests_of(projection.registers()), model));
  const Verdict transactions = worst_of(check_transactions(projection.transactions()));
  return transactions == Verdict::kInvalid ? transactions : keys;
}

}  // namespace plumbline::checker
