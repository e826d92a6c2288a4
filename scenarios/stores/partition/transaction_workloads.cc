#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/parse_number.h"
#include "nodes/partition/placement/policy.h"
#include "scenarios/stores/partition/recorded_partitions.h"
#include "scenarios/stores/partition/workloads.h"
#include "scenarios/workload/client_loop.h"

namespace plumbline::scenarios {
namespace {

using checker::Function;
using checker::Value;

constexpr std::uint64_t kStepsMax = 4;
constexpr std::int64_t kOpeningBalance = 1'000'000'000;
constexpr std::uint64_t kAmountMax = 100;
// Stands for bytes that no client has written.
constexpr std::int64_t kGarbage = -1;

// Without a function it reads.
void add_operation(mkv::TxnRequest& request, const std::string& key, const char* function = nullptr,
                   const std::string& argument = {}) {
  mkv::Operation& operation = *request.add_operations();
  operation.set_key(key);
  operation.set_kind(function == nullptr ? mkv::Operation::GET : mkv::Operation::CALL);
  if (function != nullptr) operation.set_function(function);
  operation.set_value(argument);
}

Value list_in(BytesView stored) {
  Value::List list;
  while (!stored.empty()) {
    const BytesView element = stored.substr(0, stored.find(','));
    list.emplace_back(parse_number<std::int64_t>(element).value_or(kGarbage));
    stored.remove_prefix(std::min(stored.size(), element.size() + 1));
  }
  return Value(std::move(list));
}

// R-mkv-12, R-mkv-28: strict serializable, with updates that do not commute.
class AppendClient : public ClientLoop {
 public:
  explicit AppendClient(ClientContext context)
      : ClientLoop(context, Pace::kAfterAnswer), store_(context) {}

 private:
  struct Step {
    std::string key;
    std::optional<std::int64_t> appended = {};
  };

  void operate(Yield& yield, std::uint64_t n) override {
    const bool spans = placement::guarantee_of(policy_of(context_.scenario)).votes;
    const std::uint64_t count = 1 + context_.random.below(key_for("partition.steps", n), kStepsMax);
    std::vector<Step> steps;
    for (std::uint64_t i = n * kStepsMax; steps.size() < count; ++i) {
      steps.push_back({spans || steps.empty() ? pick_key(i) : steps.front().key});
      if (!context_.random.chance(key_for("workload.kind", i), context_.slot.spec.read_ppm))
        steps.back().appended = unique_value(i);
    }
    run(yield, steps);
  }

  void read_back(Yield& yield, const std::string& key) override {
    store_.wait_for_service(yield, key);
    run(yield, {{key}});
  }

  void run(Yield& yield, const std::vector<Step>& steps) {
    mkv::TxnRequest request;
    std::vector<Value> called;
    for (const auto& [key, appended] : steps) {
      if (appended) {
        add_operation(request, key, "append", std::to_string(*appended) + ",");
      } else {
        add_operation(request, key);
      }
      called.push_back(appended ? txn_step("append", key, Value(*appended))
                                : txn_step("r", key, Value()));
    }
    store_.transact(yield, Function::kTxn, called, request, [&](const mkv::Response& response) {
      for (int i = 0; i < response.rows_size(); ++i) {
        if (!steps.at(i).appended)
          called[i] = txn_step("r", steps[i].key, list_in(response.rows(i).value()));
      }
      return called;
    });
  }

  RecordedPartitions store_;
};

// An account stores by how much it differs from its opening balance.
class BankClient : public ClientLoop {
 public:
  explicit BankClient(ClientContext context)
      : ClientLoop(context, Pace::kAfterAnswer), store_(context) {
    context.recorder.history().meta.semantics = "bank";
  }

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    if (context_.random.chance(key_for("workload.kind", n), context_.slot.spec.read_ppm))
      return read_all(yield);
    const std::string from = pick_key(2 * n);
    const std::string to = pick_key(2 * n + 1);
    const auto amount = static_cast<std::int64_t>(
        1 + context_.random.below(key_for("partition.amount", n), kAmountMax));
    mkv::TxnRequest request;
    add_operation(request, from, "add", std::to_string(-amount));
    add_operation(request, to, "add", std::to_string(amount));
    store_.transact(yield, Function::kTransfer, {Value(from), Value(to), Value(amount)}, request,
                    [](const mkv::Response&) { return std::vector<Value>(); });
  }

  void end(Yield& yield) override { read_all(yield); }

  void read_all(Yield& yield) {
    mkv::TxnRequest request;
    for (std::int64_t number = 1; number <= context_.slot.spec.keys.low; ++number)
      add_operation(request, key_name(number));
    store_.transact(yield, Function::kRead, {}, request, [](const mkv::Response& response) {
      Value::List accounts;
      for (const mkv::Row& row : response.rows()) {
        const auto moved = parse_number<std::int64_t>(row.absent() ? "0" : row.value());
        accounts.emplace_back(
            Value::List{Value(row.key()), Value(moved ? kOpeningBalance + *moved : kGarbage)});
      }
      return std::vector<Value>(1, Value(std::move(accounts)));
    });
  }

  RecordedPartitions store_;
};

}  // namespace

std::unique_ptr<Node> make_partition_append_client(ClientContext context) {
  return std::make_unique<AppendClient>(context);
}

std::unique_ptr<Node> make_partition_bank_client(ClientContext context) {
  return std::make_unique<BankClient>(context);
}

}  // namespace plumbline::scenarios
