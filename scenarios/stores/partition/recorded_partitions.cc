#include "scenarios/stores/partition/recorded_partitions.h"

#include <utility>

#include "nodes/partition/pipeline/operations.h"
#include "nodes/partition/placement/range.h"
#include "scenarios/stores/partition/workloads.h"

namespace plumbline::scenarios {
namespace {

using checker::Function;
using checker::Value;
using partition::Outcome;
using Fate = Outcome::Fate;

Value to_value(std::optional<std::int64_t> number) { return number ? Value(*number) : Value(); }

bool is_done(const Outcome& outcome) {
  return outcome.fate == Fate::kAnswered && outcome.response.status() == mkv::SUCCESS;
}

bool is_conflict(const Outcome& outcome) {
  return outcome.fate == Fate::kAnswered && outcome.response.status() == mkv::CONFLICT;
}

}  // namespace

Value txn_step(const char* what, const std::string& key, Value value) {
  return Value(Value::List{Value(what), Value(key), std::move(value)});
}

RecordedPartitions::RecordedPartitions(const ClientContext& context)
    : world_(context.world),
      client_(context.world, client_options(context)),
      recorder_(context.recorder),
      process_(context.slot.id),
      timeout_(milliseconds(context.slot.spec.timeout_ms)),
      ttl_seconds_(context.scenario.options.contains("ttl_s") ? context.scenario.option("ttl_s")
                                                              : 0),
      numbers_(context.slot.padding()) {}

Instant RecordedPartitions::deadline() const { return world_.clock.now() + timeout_; }

mkv::Item RecordedPartitions::item(const std::string& key, std::int64_t value) const {
  mkv::Item item;
  item.set_key(key);
  item.set_value(numbers_.encode(value));
  item.set_ttl_seconds(static_cast<double>(ttl_seconds_));
  return item;
}

Outcome RecordedPartitions::get(Yield& yield, const std::string& key) {
  Outcome outcome = client_.get(yield, key, deadline());
  if (outcome.fate != Fate::kAnswered) return outcome;
  const bool has_value = outcome.response.status() == mkv::SUCCESS;
  remember(key, has_value ? numbers_.decode(outcome.response.value()) : std::nullopt, outcome);
  return outcome;
}

void RecordedPartitions::remember(const std::string& key, std::optional<std::int64_t> value,
                                  const Outcome& outcome) {
  seen_[key] = {value, outcome.response.etag()};
}

void RecordedPartitions::record(std::size_t index, const Outcome& outcome,
                                const std::vector<Value>& results, std::uint64_t revision) {
  checker::Operation answer;
  answer.outcome = outcome.fate == Fate::kAnswered ? checker::Outcome::kOk
                   : outcome.fate == Fate::kFailed ? checker::Outcome::kFail
                                                   : checker::Outcome::kUnknown;
  if (answer.outcome == checker::Outcome::kOk) {
    answer.results = results;
    if (revision != 0) answer.revision = static_cast<std::int64_t>(revision);
  }
  answer.set_server(outcome.server.host);
  answer.set_note(outcome.detail);
  recorder_.answered(index, std::move(answer));
}

void RecordedPartitions::read(Yield& yield, const std::string& key) {
  const std::size_t index = recorder_.invoked(process_, Function::kRead, key, {});
  const Outcome outcome = get(yield, key);
  record(index, outcome, {to_value(seen_[key].value)});
}

void RecordedPartitions::scan(Yield& yield, const std::string& key) {
  const std::size_t index = recorder_.invoked(process_, Function::kRead, key, {});
  mkv::ScanRequest request;
  request.set_start(key);
  request.set_max_count(2);
  const Outcome outcome = client_.scan(yield, request, deadline());
  const auto& rows = outcome.response.rows();
  const bool found = !rows.empty() && rows[0].key() == key;
  record(index, outcome, {to_value(found ? numbers_.decode(rows[0].value()) : std::nullopt)});
}

void RecordedPartitions::read_binlog(Yield& yield, const std::string& key) {
  const std::size_t index = recorder_.invoked(process_, Function::kRead, key, {});
  const Instant limit = deadline();
  mkv::BinlogRequest request;
  request.set_key(key);
  for (const mkv::Partition& one : client_.list(yield, limit)) {
    if (placement::range_of(one).contains(key)) request.set_partition(one.id());
  }
  Outcome outcome = client_.binlog(yield, request, limit);
  const mkv::Row* last = nullptr;
  std::uint64_t position = 0;
  for (const mkv::Change& change : outcome.response.changes()) {
    // Between a split and a merge, another partition may have had the key.
    if (change.has_end()) last = nullptr;
    for (const mkv::Row& row : change.rows()) last = row.key() == key ? &row : last;
    position = change.position();
  }
  if (last == nullptr || position != outcome.response.position()) outcome.fate = Fate::kFailed;
  record(index, outcome,
         {to_value(last == nullptr || last->absent() ? std::nullopt
                                                     : numbers_.decode(last->value()))});
}

void RecordedPartitions::transact(Yield& yield, Function function, std::vector<Value> arguments,
                                  const mkv::TxnRequest& request, const Results& results) {
  const std::size_t index = recorder_.invoked(process_, function, "", std::move(arguments));
  Outcome outcome = client_.txn(yield, request, deadline());
  if (is_conflict(outcome)) outcome.fate = Fate::kFailed;
  record(index, outcome, results(outcome.response));
}

void RecordedPartitions::write(Yield& yield, const std::string& key, std::int64_t value) {
  const std::size_t index = recorder_.invoked(process_, Function::kWrite, key, {Value(value)});
  mkv::UpsertRequest request;
  *request.add_items() = item(key, value);
  const Outcome outcome = client_.upsert(yield, request, deadline());
  if (is_done(outcome)) remember(key, value, outcome);
  record(index, outcome, {});
}

// Time that passes between a step back of the clocks and the next request does not count. So the
// client waits twice, with a request in between.
void RecordedPartitions::write_and_outlive(Yield& yield, const std::string& key,
                                           std::int64_t value) {
  constexpr double kTtlSeconds = 0.1;
  constexpr Duration kWait = milliseconds(600);
  const std::size_t index = recorder_.invoked(process_, Function::kWrite, key, {Value(value)});
  mkv::UpsertRequest request;
  (*request.add_items() = item(key, value)).set_ttl_seconds(kTtlSeconds);
  const Outcome outcome = client_.upsert(yield, request, deadline());
  record(index, outcome, {});
  if (!is_done(outcome)) return;
  const std::size_t expiry = recorder_.invoked(process_, Function::kDelete, key, {});
  world_.tasks.sleep_until(yield, world_.clock.now() + kWait);
  wait_for_service(yield, key);
  world_.tasks.sleep_until(yield, world_.clock.now() + kWait);
  record(expiry, outcome, {Value(true)});
  // Operations that touch in time count as concurrent.
  world_.tasks.sleep_until(yield, world_.clock.now() + milliseconds(1));
  read(yield, key);
}

void RecordedPartitions::write_too_much(Yield& yield, const std::string& key, std::int64_t value) {
  const std::size_t index = recorder_.invoked(process_, Function::kWrite, key, {Value(value)});
  mkv::UpsertRequest request;
  *request.add_items() = item(key, value);
  mkv::Item& padding = *request.add_items();
  padding.set_key(placement::key_after(key));
  padding.mutable_value()->resize(pipeline::kRequestBytesMax);
  padding.mutable_value()->resize(2 * pipeline::kRequestBytesMax + 1 - request.ByteSizeLong());
  Outcome outcome = client_.upsert(yield, request, deadline());
  outcome.fate = Fate::kFailed;
  record(index, outcome, {});
}

void RecordedPartitions::wait_for_service(Yield& yield, const std::string& key) {
  for (;;) {
    const Outcome outcome = client_.get(yield, key, deadline());
    if (outcome.fate == Fate::kAnswered ||
        (outcome.response.has_partition() && outcome.response.partition().id() == 0))
      return;
  }
}

void RecordedPartitions::remove(Yield& yield, const std::string& key) {
  const std::size_t index = recorder_.invoked(process_, Function::kDelete, key, {});
  mkv::RemoveRequest request;
  request.set_key(key);
  const Outcome outcome = client_.remove(yield, request, deadline());
  record(index, outcome, {Value(is_done(outcome))});
}

void RecordedPartitions::swap(Yield& yield, const std::string& key, std::int64_t value) {
  const Seen& seen = seen_[key];
  const std::size_t index =
      recorder_.invoked(process_, Function::kCas, key, {to_value(seen.value), Value(value)});
  mkv::UpsertRequest request;
  *request.add_items() = item(key, value);
  request.mutable_items(0)->set_etag(seen.etag);
  const Outcome outcome = client_.upsert(yield, request, deadline());
  if (is_done(outcome)) remember(key, value, outcome);
  record(index, outcome, {Value(is_done(outcome))});
}

// The etag of a value is the revision that has made it, which gives the order of versions.
void RecordedPartitions::read_in_transaction(Yield& yield, const std::string& key) {
  const std::size_t index =
      recorder_.invoked(process_, Function::kTxn, "", {txn_step("r", key, Value())});
  const Outcome outcome = get(yield, key);
  record(index, outcome, {txn_step("r", key, to_value(seen_[key].value))}, outcome.response.etag());
}

void RecordedPartitions::write_batch(Yield& yield, const std::vector<std::string>& keys,
                                     std::int64_t value, bool if_unchanged) {
  const Seen seen = seen_[keys.front()];
  std::vector<Value> steps;
  std::vector<Value> results;
  if (if_unchanged) {
    steps.push_back(txn_step("r", keys.front(), Value()));
    results.push_back(txn_step("r", keys.front(), to_value(seen.value)));
  }
  mkv::UpsertRequest request;
  for (const std::string& key : keys) {
    *request.add_items() = item(key, value);
    steps.push_back(txn_step("w", key, Value(value)));
    results.push_back(steps.back());
  }
  if (if_unchanged) request.mutable_items(0)->set_etag(seen.etag);
  const std::size_t index = recorder_.invoked(process_, Function::kTxn, "", std::move(steps));
  Outcome outcome = client_.upsert(yield, request, deadline());
  if (is_done(outcome)) {
    for (const std::string& key : keys) remember(key, value, outcome);
  }
  // It has changed nothing, and does not say what the key has.
  if (is_conflict(outcome)) outcome.fate = Fate::kFailed;
  record(index, outcome, results, outcome.response.etag());
}

}  // namespace plumbline::scenarios
