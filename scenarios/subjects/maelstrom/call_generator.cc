#include "scenarios/subjects/maelstrom/call_generator.h"

#include <set>
#include <utility>

#include "nodes/base/hash.h"

namespace plumbline::programs {
namespace {

using checker::Function;
using checker::Value;

constexpr std::int64_t kDeltaMax = 5;
constexpr std::int64_t kRepeatingValues = 5;
constexpr std::int64_t kPolledKeysMax = 8;

}  // namespace

CallGenerator::CallGenerator(const scenarios::Scenario& scenario, KeyedRandom& random)
    : scenario_(scenario),
      spec_(scenario.workloads.front()),
      workload_(workload_named(spec_.kind)),
      random_(random) {
  while (next_key_ < spec_.keys.low) keys_.push_back({next_key_++});
}

Call CallGenerator::draw(std::uint32_t client, std::uint64_t number, Intent intent) {
  const Key key = Key("workload.kind").with(client).with(number);
  bits_ = random_.bits(key.of("workload.call"));
  if (workload_.name == "echo")
    return {.arguments = {"text " + std::to_string(next_value_++)}, .name = "echo"};
  if (workload_.name == "unique-ids") return {Function::kGenerate};
  if (workload_.has_transactions()) return draw_txn(intent);
  if (intent == Intent::kAny) {
    const auto ppm = static_cast<std::int64_t>(random_.below(key, 1'000'000));
    intent = ppm < spec_.read_ppm + spec_.cas_ppm ? Intent::kSwap : Intent::kWrite;
    if (ppm < spec_.read_ppm) intent = Intent::kRead;
  }
  if (workload_.name == "lin-kv") return draw_for_register(intent);
  if (workload_.name == "kafka") return draw_for_log(intent);
  const std::string object(workload_.model);
  if (intent == Intent::kRead) return {Function::kRead, object};
  if (workload_.model == "set") return {Function::kAdd, object, {next_value_++}};
  const std::int64_t least = workload_.name == "pn-counter" ? -kDeltaMax : 0;
  return {Function::kAdd, object, {least + below(kDeltaMax - least + 1)}};
}

std::int64_t CallGenerator::below(std::int64_t bound) {
  bits_ = mix(bits_ + 1);
  return static_cast<std::int64_t>(bits_ % static_cast<std::uint64_t>(bound));
}

CallGenerator::KeyInUse& CallGenerator::draw_key() {
  const scenarios::ProgramSpec& program = *scenario_.program;
  std::size_t index = 0;
  if (program.as_maelstrom && workload_.name != "lin-kv") {
    // Each key is twice as likely as the next.
    while (below(2) == 0) index = (index + 1) % keys_.size();
  } else {
    index = static_cast<std::size_t>(below(std::ssize(keys_)));
  }
  KeyInUse& key = keys_[index];
  if (key.writes >= program.writes_per_key_max.value_or(workload_.writes_per_key_max))
    key = {next_key_++};
  return key;
}

// Even keys get a few values again and again, as under Maelstrom. Odd keys get each value once, so
// that no stale read is right by chance.
Call CallGenerator::draw_for_register(Intent intent) {
  KeyInUse& key = draw_key();
  const std::string name = std::to_string(key.name);
  if (intent == Intent::kRead) return {Function::kRead, name};
  ++key.writes;
  const bool repeats = key.name % 2 == 0;
  const std::int64_t value = repeats ? below(kRepeatingValues) : kRepeatingValues + next_value_++;
  const std::int64_t before = std::exchange(key.last_value, value);
  if (intent == Intent::kWrite) return {Function::kWrite, name, {value}};
  return {Function::kCas, name, {repeats ? below(kRepeatingValues) : before, value}};
}

// Here and in a log, a value is unique only within its key.
Call CallGenerator::draw_txn(Intent intent) {
  const char* const write = workload_.model == "list-append" ? "append" : "w";
  Call call{Function::kTxn};
  for (std::int64_t left = below(txn_length_max(scenario_)); left >= 0; --left) {
    KeyInUse& key = draw_key();
    const bool reads =
        intent == Intent::kAny ? below(1'000'000) < spec_.read_ppm : intent == Intent::kRead;
    call.arguments.emplace_back(reads ? Value::List{"r", key.name, Value()}
                                      : Value::List{write, key.name, ++key.writes});
  }
  return call;
}

Call CallGenerator::draw_for_log(Intent intent) {
  if (intent != Intent::kRead) {
    KeyInUse& key = draw_key();
    return {Function::kSend, std::to_string(key.name), {++key.writes}};
  }
  std::set<Value> keys;
  for (std::int64_t left = below(kPolledKeysMax + 1); left > 0; --left)
    keys.insert(std::to_string(draw_key().name));
  return {.arguments = Value::List(keys.begin(), keys.end()),
          .name = "poll",
          .is_of_new_consumer = below(8) == 0};
}

}  // namespace plumbline::programs
