#include "scenarios/workload/generators.h"

#include <algorithm>
#include <set>

namespace plumbline::scenarios {
namespace {

using checker::Function;
using checker::Operation;
using checker::Outcome;
using checker::Value;

// What the generators share. Reads are calls of `read`, unless a subclass has others.
class KeyedGenerator : public Generator {
 public:
  explicit KeyedGenerator(const ClientContext& context) : context_(context), slot_(context.slot) {}

  Call draw(const Turn& turn) override {
    const std::string key = draw_key(turn, turn.number);
    return reads(turn, turn.number) ? read(key) : write(key, turn);
  }

  std::vector<Call> final_reads() const override {
    std::vector<Call> calls;
    for (std::int64_t i = 0; i < slot_.spec.keys.low; ++i) calls.push_back(read(key_name(i)));
    return calls;
  }

 protected:
  virtual Call read(const std::string& key) const { return {Function::kRead, key}; }
  virtual Call write(const std::string& key, const Turn& turn) = 0;

  std::int64_t below(const char* purpose, std::uint64_t n, std::int64_t bound) const {
    return static_cast<std::int64_t>(
        context_.random.below(Key(purpose).with(slot_.id).with(n),
                              static_cast<std::uint64_t>(std::max<std::int64_t>(1, bound))));
  }
  std::string key_name(std::int64_t i) const { return slot_.key_prefix + std::to_string(1 + i); }
  std::string draw_key(const Turn& turn, std::uint64_t n) const {
    return key_name(turn.is_trial ? turn.trial_key : below("workload.key", n, slot_.spec.keys.low));
  }
  bool reads(const Turn& turn, std::uint64_t n) const {
    if (turn.intent != Intent::kAny) return turn.intent == Intent::kRead;
    return below("workload.kind", n, 1'000'000) < slot_.spec.read_ppm;
  }
  std::int64_t draw_amount(const Turn& turn) const {
    return 1 + below("workload.amount", turn.number, 5);
  }

  const ClientContext context_;
  ClientSlot& slot_;
};

class RegisterGenerator final : public KeyedGenerator {
  using KeyedGenerator::KeyedGenerator;

  bool overwrites() const override { return true; }
  Call write(const std::string& key, const Turn& turn) override {
    const bool draws_swap =
        below("workload.swap", turn.number, 1'000'000 - slot_.spec.read_ppm) < slot_.spec.cas_ppm;
    if (turn.intent == Intent::kSwap || (turn.intent == Intent::kAny && draws_swap))
      return {Function::kCas, key, {slot_.last_seen[key], turn.value}};
    slot_.last_seen[key] = turn.value;
    return {Function::kWrite, key, {turn.value}};
  }
  void see(const Operation& answer) override {
    if (!answer.results.empty() && answer.results[0].is_int())
      slot_.last_seen[answer.key.str()] = answer.results[0].number();
  }
};

class SetGenerator final : public KeyedGenerator {
  using KeyedGenerator::KeyedGenerator;

  Call write(const std::string& key, const Turn& turn) override {
    return {Function::kAdd, key, {turn.value}};
  }
};

class CounterGenerator final : public KeyedGenerator {
  using KeyedGenerator::KeyedGenerator;

  Call write(const std::string& key, const Turn& turn) override {
    return {Function::kAdd, key, {draw_amount(turn)}};
  }
};

template <bool kAppends>
class TxnGenerator final : public KeyedGenerator {
  using KeyedGenerator::KeyedGenerator;

  static constexpr std::int64_t kStepsMax = 4;
  static constexpr std::size_t kFinalStepsMax = 16;
  // The clients move on to new keys together. Otherwise lists would grow without a limit, and
  // later writes to a register would hide each loss.
  static constexpr std::size_t kOperationsPerRound = kAppends ? 500 : 50;

  Call draw(const Turn& turn) override { return write("", turn); }

  Call write(const std::string& /*key*/, const Turn& turn) override {
    const std::size_t round = context_.recorder.history().operations.size() / kOperationsPerRound +
                              (turn.is_trial && !kAppends ? 1 : 0);
    Call call{Function::kTxn};
    for (std::int64_t i = below("workload.steps", turn.number, kStepsMax); i >= 0; --i) {
      const std::uint64_t step = turn.number * kStepsMax + static_cast<std::uint64_t>(i);
      const std::string key = draw_key(turn, step) + "-" + std::to_string(round);
      call.arguments.emplace_back(reads(turn, step) ? Value::List{"r", key, Value()}
                                                    : Value::List{kAppends ? "append" : "w", key,
                                                                  turn.value * kStepsMax + i});
    }
    return call;
  }

  std::vector<Call> final_reads() const override {
    std::set<Value> keys;
    for (const Operation& op : context_.recorder.history().operations) {
      if (op.function != Function::kTxn) continue;
      for (const Value& step : op.arguments) keys.insert(step.list()[1]);
    }
    std::vector<Call> calls;
    for (const Value& key : keys) {
      if (calls.empty() || calls.back().arguments.size() == kFinalStepsMax)
        calls.push_back({Function::kTxn});
      calls.back().arguments.emplace_back(Value::List{"r", key, Value()});
    }
    return calls;
  }
};

class BankGenerator final : public KeyedGenerator {
  using KeyedGenerator::KeyedGenerator;

  Call read(const std::string& /*key*/) const override { return {Function::kRead}; }
  Call write(const std::string& /*key*/, const Turn& turn) override {
    const std::int64_t accounts = slot_.spec.keys.low;
    const std::int64_t one =
        turn.is_trial ? turn.trial_key : below("workload.from", turn.number, accounts);
    const std::int64_t other =
        (one + 1 + below("workload.to", turn.number, accounts - 1)) % accounts;
    // Trials go in both directions, because either account may be empty.
    const bool receives = turn.is_trial && turn.number % 2 == 0;
    return {Function::kTransfer,
            "",
            {1 + (receives ? other : one), 1 + (receives ? one : other), draw_amount(turn)}};
  }
  std::vector<Call> final_reads() const override { return {read("")}; }
};

class QueueGenerator final : public KeyedGenerator {
  using KeyedGenerator::KeyedGenerator;

  Call read(const std::string& key) const override { return {Function::kDequeue, key}; }
  Call write(const std::string& key, const Turn& turn) override {
    return {Function::kEnqueue, key, {turn.value}};
  }
  std::optional<Call> read_on(const Operation& answer) const override {
    return answer.results[0].is_nil() ? std::nullopt : std::optional(read(answer.key.str()));
  }
};

// The slot has the offset from which the client polls each key next.
class LogGenerator final : public KeyedGenerator {
  using KeyedGenerator::KeyedGenerator;

  Call read(const std::string& key) const override {
    return {Function::kPoll, key, {slot_.last_seen[key]}};
  }
  Call write(const std::string& key, const Turn& turn) override {
    return {Function::kSend, key, {turn.value}};
  }
  void see(const Operation& answer) override {
    if (answer.function != Function::kPoll || answer.outcome != Outcome::kOk) return;
    if (const auto next = read_on(answer)) slot_.last_seen[next->key] = next->arguments[0].number();
  }
  std::vector<Call> final_reads() const override {
    std::vector<Call> calls = KeyedGenerator::final_reads();
    for (Call& call : calls) call.arguments = {0};
    return calls;
  }
  std::optional<Call> read_on(const Operation& answer) const override {
    if (fault_of(answer) || answer.results[0].list().empty()) return std::nullopt;
    const std::int64_t last = answer.results[0].list().back().list()[0].number();
    if (last < answer.arguments[0].number() || last == INT64_MAX) return std::nullopt;
    return Call{Function::kPoll, answer.key.str(), {last + 1}};
  }
};

// The slot has the lock that the client may hold.
class LockGenerator final : public KeyedGenerator {
  using KeyedGenerator::KeyedGenerator;

  Call write(const std::string& key, const Turn& /*turn*/) override {
    slot_.last_seen[key] = 1;
    return {Function::kAcquire, key};
  }
  void see(const Operation& answer) override {
    if (answer.outcome == (answer.function == Function::kAcquire ? Outcome::kFail : Outcome::kOk))
      slot_.last_seen.clear();
  }
  std::optional<Call> owed() const override {
    if (slot_.last_seen.empty()) return std::nullopt;
    return Call{Function::kRelease, slot_.last_seen.begin()->first};
  }
  std::vector<Call> final_reads() const override { return {}; }
};

class IdGenerator final : public KeyedGenerator {
  using KeyedGenerator::KeyedGenerator;

  Call write(const std::string& /*key*/, const Turn& /*turn*/) override {
    return {Function::kGenerate, key_name(0)};
  }
  std::vector<Call> final_reads() const override { return {}; }
};

template <class Kind>
std::unique_ptr<Generator> make_generator(const ClientContext& context) {
  return std::make_unique<Kind>(context);
}

using Reads = GeneratorInfo::Reads;

}  // namespace

std::span<const GeneratorInfo> generators() {
  using enum checker::Function;
  static const GeneratorInfo kAll[] = {
      {"register",
       "cas-register",
       Reads::kAlways,
       make_generator<RegisterGenerator>,
       {kRead, kWrite, kCas}},
      {"set", "set", Reads::kAtTheEnd, make_generator<SetGenerator>, {kRead, kAdd}},
      {"counter", "counter", Reads::kAlways, make_generator<CounterGenerator>, {kRead, kAdd}},
      {"list-append", "list-append", Reads::kAlways, make_generator<TxnGenerator<true>>, {kTxn}},
      {"bank", "bank", Reads::kAlways, make_generator<BankGenerator>, {kRead, kTransfer}},
      {"set-full", "set-full", Reads::kAlways, make_generator<SetGenerator>, {kRead, kAdd}},
      {"rw-register", "rw-register", Reads::kAlways, make_generator<TxnGenerator<false>>, {kTxn}},
      {"queue", "queue", Reads::kAlways, make_generator<QueueGenerator>, {kEnqueue, kDequeue}},
      {"log", "log", Reads::kAlways, make_generator<LogGenerator>, {kSend, kPoll}},
      {"lock", "believed-lock", Reads::kNever, make_generator<LockGenerator>, {kAcquire, kRelease}},
      {"unique-ids", "unique-ids", Reads::kNever, make_generator<IdGenerator>, {kGenerate}},
  };
  return kAll;
}

const GeneratorInfo* generator_named(std::string_view name) {
  for (const GeneratorInfo& info : generators()) {
    if (name == info.name) return &info;
  }
  return nullptr;
}

}  // namespace plumbline::scenarios
