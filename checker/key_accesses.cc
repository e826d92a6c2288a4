#include "checker/key_accesses.h"

#include <set>
#include <tuple>
#include <utility>

#include "checker/mvcc/request.h"
#include "checker/mvcc/response.h"

namespace plumbline::checker {
namespace {

// Each range and each delete concerns all keys of its interval, so memory needs a limit.
constexpr std::size_t kIntervalKeysMax = 2'000'000;

class AccessCollector {
 public:
  std::map<Value, KeyAccesses> collect(std::span<const Request> requests) && {
    for (const Request& request : requests) note_keys(*request.operation);
    for (const Request& request : requests) {
      request_ = &request;
      if (request.outcome != Outcome::kFail) add(*request.operation);
      if (interval_keys_ > kIntervalKeysMax) return {};
    }
    add_creations();
    return std::move(keys_);
  }

 private:
  bool is_answered() const { return request_->outcome == Outcome::kOk; }
  void write(const Value& key, const Value& value, bool appends = false) {
    keys_[key].writes.push_back({request_, value, appends});
  }
  void read(const Value& key, const Value& value, bool may_be_old = false) {
    keys_[key].reads.push_back({request_, value, may_be_old});
  }

  void note_keys(const Operation& op) {
    if (op.function != Function::kKv) return;
    mvcc::for_each_request(mvcc::parse_request(op.arguments[0]), [&](const mvcc::KvRequest& one) {
      if (one.kind == mvcc::RequestKind::kPut) put_keys_.insert(one.keys.key);
    });
  }

  std::set<std::string_view> keys_in(const mvcc::Interval& interval) {
    std::set<std::string_view> keys;
    auto key = put_keys_.lower_bound(interval.key);
    for (; key != put_keys_.end() && interval.contains(*key); ++key) keys.insert(*key);
    interval_keys_ += keys.size();
    return keys;
  }

  void add(const Operation& op) {
    if (op.function == Function::kKv) return add_kv(op);
    if (op.function == Function::kTxn) return add_steps(op);
    if (op.function > Function::kAppend) return;
    const Value key(op.key.str());
    if (const Value* shown = shown_value(op)) read(key, *shown);
    if (op.function == Function::kDelete) return write(key, Value());
    const Value* written = written_value(op);
    if (written == nullptr || (is_answered() && effect_of(op) == Effect::kNone)) return;
    write(key, *written, op.function == Function::kAppend);
  }

  void add_steps(const Operation& op) {
    for (const Value& step : is_answered() ? op.results : op.arguments) {
      const Value::List& parts = step.list();
      if (parts[0].text() != "r") {
        write(parts[1], parts[2], parts[0].text() == "append");
      } else if (is_answered()) {
        read(parts[1], parts[2]);
      }
    }
  }

  void add_kv(const Operation& op) {
    const mvcc::KvRequest asked = mvcc::parse_request(op.arguments[0]);
    if (is_answered()) return add_answer(asked, mvcc::parse_response(op.results[0]));
    mvcc::for_each_request(asked, [this](const mvcc::KvRequest& one) { add_change(one); });
  }

  void add_change(const mvcc::KvRequest& asked) {
    const bool puts = asked.kind == mvcc::RequestKind::kPut;
    if (puts) write(asked.keys.key, asked.value);
    const bool may_have_lease = asked.lease != 0 || asked.ignore_lease;
    if (puts ? !may_have_lease : asked.kind != mvcc::RequestKind::kDelete) return;
    for (const std::string_view key : keys_in(asked.keys)) write(key, Value());
  }

  void add_answer(const mvcc::KvRequest& asked, const mvcc::KvResponse& answer) {
    if (!answer.error.empty()) return;
    if (asked.kind == mvcc::RequestKind::kTxn) {
      const auto& branch = answer.succeeded ? asked.then : asked.otherwise;
      for (std::size_t i = 0; i < branch.size(); ++i) add_answer(branch[i], answer.responses[i]);
      return;
    }
    if (mvcc::wrote(answer)) add_change(asked);
    if (asked.kind != mvcc::RequestKind::kPut) return add_listing(asked, answer);
    if (asked.prev_kv) read(asked.keys.key, answer.prev_kv ? answer.prev_kv->value : Value());
  }

  void add_listing(const mvcc::KvRequest& asked, const mvcc::KvResponse& answer) {
    const bool may_be_old = asked.revision != 0 || asked.serializable;
    for (const mvcc::KeyValue& kv : answer.kvs) {
      if (!asked.keys_only) read(kv.key, kv.value, may_be_old);
      if (kv.version == 1) first_versions_.emplace(kv.key, kv.value, kv.mod_revision);
    }
    const bool filters =
        asked.min_mod != 0 || asked.max_mod != 0 || asked.min_create != 0 || asked.max_create != 0;
    if (may_be_old || filters || answer.more || answer.count != std::ssize(answer.kvs)) return;
    std::set<std::string_view> absent = keys_in(asked.keys);
    for (const mvcc::KeyValue& kv : answer.kvs) absent.erase(kv.key);
    for (const std::string_view key : absent) read(key, Value());
  }

  // A put that made version 1 of its key has found the key absent.
  void add_creations() {
    for (auto& [key, accesses] : keys_) {
      for (const KeyAccesses::Write& put : accesses.writes) {
        const OptionalInt& revision = put.request->operation->revision;
        if (!revision || !first_versions_.contains({key, put.value, *revision})) continue;
        accesses.reads.push_back({put.request, Value()});
      }
    }
  }

  const Request* request_ = nullptr;
  std::map<Value, KeyAccesses> keys_;
  std::set<std::string_view> put_keys_;
  std::set<std::tuple<Value, Value, std::int64_t>> first_versions_;  // Key, value and revision.
  std::size_t interval_keys_ = 0;
};

}  // namespace

std::map<Value, KeyAccesses> accesses_by_key(std::span<const Request> requests) {
  return AccessCollector().collect(requests);
}

}  // namespace plumbline::checker
