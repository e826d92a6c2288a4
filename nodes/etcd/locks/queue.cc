// The lock recipe of etcd's client (the package clientv3/concurrency), run by the server.
//
// 1. Create the key NAME/LEASE, attached to the lease, unless it exists.
// 2. If no key of that name has an earlier create revision, the caller has the lock.
// 3. Otherwise wait until the key just before it is deleted, and continue with step 2.
//
// A waiter watches only its predecessor and itself, so a release wakes one waiter and not all.

#include "nodes/etcd/locks/queue.h"

#include <array>
#include <charconv>
#include <string>
#include <utility>

namespace plumbline::locks {
namespace {

namespace pb = etcdserverpb;
using http2::GrpcCode;
using http2::GrpcStatus;

constexpr std::int64_t kDefaultTtlSeconds = 60;  // as in etcd
// For the key of a waiter that has left, while there is no leader. Its lease removes it otherwise.
constexpr Duration kWithdrawWithin = seconds(60);
constexpr Duration kWithdrawAgainAfter = milliseconds(500);

KeyRange keys_of(const Bytes& name) { return {name + '/', name + static_cast<char>('/' + 1)}; }

Bytes key_of(const Bytes& name, std::int64_t lease) {
  std::array<char, 17> digits;  // with a sign
  char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), lease, 16).ptr;
  return name + '/' + Bytes(digits.data(), end);
}

// Zero stands for a key that is absent.
void require_created(pb::TxnRequest& txn, const Bytes& key, std::int64_t revision) {
  pb::Compare& compare = *txn.add_compare();
  compare.set_key(key);
  compare.set_target(pb::Compare::CREATE);
  compare.set_create_revision(revision);
}

// Of the oldest key, or with DESCEND of the newest.
pb::RangeRequest one_of(const Bytes& name, pb::RangeRequest::SortOrder order) {
  const KeyRange keys = keys_of(name);
  pb::RangeRequest range;
  range.set_key(keys.key);
  range.set_range_end(keys.end);
  range.set_sort_target(pb::RangeRequest::CREATE);
  range.set_sort_order(order);
  range.set_limit(1);
  return range;
}

pb::TxnRequest removal_of(const Entry& entry) {
  pb::TxnRequest txn;
  // The same lease may have entered the queue again. A late removal must not delete that entry.
  require_created(txn, entry.key, entry.created);
  txn.add_success()->mutable_request_delete_range()->set_key(entry.key);
  return txn;
}

// Removes the entry unless it is the first: a client may have repeated its call with the same
// lease, and may hold the lock by now.
void withdraw(Yield& yield, Caller& caller, const Bytes& name, const Entry& entry) {
  const KeyRange keys = keys_of(name);
  pb::TxnRequest txn;
  require_created(txn, keys.key, entry.created - 1);
  txn.mutable_compare(0)->set_range_end(keys.end);
  txn.mutable_compare(0)->set_result(pb::Compare::GREATER);
  *txn.add_failure()->mutable_request_txn() = removal_of(entry);
  World& world = caller.world();
  for (const Instant end = world.clock.now() + kWithdrawWithin; world.clock.now() < end;) {
    pb::TxnResponse response;
    const GrpcCode code = caller.call(yield, "KV/Txn", txn, response).code;
    // The last code is that of the alarm CORRUPT, which an operator can clear.
    if (code != GrpcCode::kUnavailable && code != GrpcCode::kResourceExhausted &&
        code != GrpcCode::kDataLoss)
      return;
    world.tasks.sleep_until(yield, world.clock.now() + kWithdrawAgainAfter);
  }
}

// One call of Lock or Campaign.
class Waiter {
 public:
  Waiter(Caller& caller, const Bytes& name, const Bytes* value, Turn& turn)
      : caller_(caller), name_(name), value_(value), entry_(turn.entry), header_(turn.header) {}

  GrpcStatus operator()(Yield& yield) {
    GrpcStatus status = wait(yield);
    if (yield.rests() || state_ != State::kWaiting) return status;
    // The client gets its error at once, and may try another member.
    caller_.world().tasks.spawn(
        "lock.withdraw", [caller = caller_, name = name_, entry = entry_](Yield& own) mutable {
          withdraw(own, caller, name, entry);
        });
    return status;
  }

 private:
  enum class State : std::uint8_t { kOutside, kWaiting, kFirst };

  GrpcStatus wait(Yield& yield) {
    GrpcStatus status = entry_.key.empty() ? begin(yield) : GrpcStatus();
    while (status.ok() && state_ != State::kFirst) {
      caller_.follow_watch(yield, [](const pb::ResponseHeader&, const pb::Event& event) {
        return event.type() != pb::Event::DELETE;
      });
      if (yield.rests()) break;
      if (caller_.has_left()) return {GrpcCode::kCancelled, "context canceled"};
      if (state_ == State::kWaiting) {
        status = look_ahead(yield);
      } else if (!has_created_) {
        // An earlier call with this lease has given up, and has removed its key only now.
        status = enter(yield);
      } else {
        return {GrpcCode::kUnknown,
                value_ == nullptr ? "mutex: session is expired" : "election: session is expired"};
      }
    }
    return status;
  }

  GrpcStatus begin(Yield& yield) {
    if (entry_.lease == 0) {
      pb::LeaseGrantRequest request;
      request.set_ttl(kDefaultTtlSeconds);
      pb::LeaseGrantResponse response;
      GrpcStatus granted = caller_.call(yield, "Lease/LeaseGrant", request, response);
      if (!granted.ok()) return granted;
      entry_.lease = response.id();
    }
    entry_.key = key_of(name_, entry_.lease);
    return enter(yield);
  }

  GrpcStatus enter(Yield& yield) {
    pb::TxnRequest txn;
    // A repeated call finds the key of the first one, and keeps its place in the queue.
    require_created(txn, entry_.key, 0);
    pb::PutRequest& put = *txn.add_success()->mutable_request_put();
    put.set_key(entry_.key);
    put.set_lease(entry_.lease);
    if (value_ != nullptr) put.set_value(*value_);
    txn.add_failure()->mutable_request_range()->set_key(entry_.key);
    for (pb::RequestOp* const last : {txn.add_success(), txn.add_failure()}) {
      *last->mutable_request_range() = one_of(name_, pb::RangeRequest::ASCEND);
    }
    pb::TxnResponse response;
    if (GrpcStatus status = caller_.call(yield, "KV/Txn", txn, response); !status.ok())
      return status;
    header_ = response.header();
    has_created_ = response.succeeded();
    const pb::KeyValue* const found =
        has_created_ ? nullptr : &response.responses(0).response_range().kvs(0);
    entry_.created = has_created_ ? header_.revision() : found->create_revision();
    const bool is_first = response.responses(1).response_range().kvs(0).key() == entry_.key;
    state_ = is_first ? State::kFirst : State::kWaiting;
    if (has_created_ || value_ == nullptr || found->value() == *value_) return {};
    GrpcStatus changed = change_value(yield, caller_, entry_, *value_, response);
    if (changed.ok() && !response.succeeded()) state_ = State::kOutside;
    return changed;
  }

  // If there is a key before the entry, begins to watch the two.
  GrpcStatus look_ahead(Yield& yield) {
    // One transaction checks the own key and looks for an earlier one. If the lease has ended
    // during the wait, the next waiter may hold the lock already, although no earlier key is left.
    pb::TxnRequest txn;
    require_created(txn, entry_.key, entry_.created);  // its lease is still alive
    pb::RangeRequest& range = *txn.add_success()->mutable_request_range();
    range = one_of(name_, pb::RangeRequest::DESCEND);
    range.set_max_create_revision(entry_.created - 1);
    range.set_keys_only(true);
    pb::TxnResponse response;
    if (GrpcStatus status = caller_.call(yield, "KV/Txn", txn, response); !status.ok())
      return status;
    header_ = response.header();
    if (!response.succeeded()) {
      state_ = State::kOutside;
    } else if (const auto& ahead = response.responses(0).response_range().kvs(); ahead.empty()) {
      state_ = State::kFirst;
    } else {
      // The watch continues from the revision of the read, so it misses no delete. A delete does
      // not grant the lock: the predecessor may have been a waiter that has left.
      caller_.begin_watch(yield, {{ahead[0].key(), {}}, {entry_.key, {}}}, header_.revision());
    }
    return {};
  }

  Caller& caller_;
  const Bytes& name_;
  const Bytes* value_;
  Entry& entry_;
  pb::ResponseHeader& header_;
  State state_ = State::kOutside;
  bool has_created_ = false;  // otherwise the entry is that of an earlier call
};

// One call of Observe.
struct Observer {
  GrpcStatus operator()(Yield& yield) {
    for (;;) {
      caller.follow_watch(yield, std::bind_front(&Observer::take, this, std::ref(yield)));
      if (yield.rests() || caller.has_left()) return {};
      pb::RangeResponse now;
      if (GrpcStatus status = read_first(yield, caller, name, now); !status.ok()) return status;
      if (now.kvs().empty()) {
        first.clear();
      } else if (now.kvs(0).key() != first || now.kvs(0).mod_revision() != reported) {
        first = now.kvs(0).key();
        reported = now.kvs(0).mod_revision();
        report(yield, now.header(), now.kvs(0));
      }
      caller.begin_watch(yield, {first.empty() ? keys_of(name) : KeyRange{first, {}}},
                         now.header().revision());
    }
  }

  bool take(Yield& yield, const pb::ResponseHeader& header, const pb::Event& event) {
    const pb::KeyValue& kv = event.kv();
    if (!first.empty() && kv.key() != first) return true;
    if (event.type() == pb::Event::DELETE) return false;
    first = kv.key();
    reported = kv.mod_revision();
    pb::ResponseHeader at_event = header;
    at_event.set_revision(reported);
    report(yield, at_event, kv);
    return true;
  }

  Caller& caller;
  const Bytes& name;
  ReportInStep report;
  Bytes first = {};           // empty: the queue is empty
  std::int64_t reported = 0;  // the mod revision of the last report
};

}  // namespace

Steps wait_in_steps(Caller& caller, const Bytes& name, std::int64_t lease, const Bytes* value,
                    Turn& turn) {
  turn.entry = {.lease = lease};
  return Waiter(caller, name, value, turn);
}

GrpcStatus change_value(Yield& yield, Caller& caller, const Entry& entry, const Bytes& value,
                        pb::TxnResponse& response) {
  pb::TxnRequest txn;
  require_created(txn, entry.key, entry.created);
  pb::PutRequest& put = *txn.add_success()->mutable_request_put();
  put.set_key(entry.key);
  put.set_value(value);
  put.set_ignore_lease(true);
  return caller.call(yield, "KV/Txn", txn, response);
}

GrpcStatus remove_entry(Yield& yield, Caller& caller, const Entry& entry,
                        pb::TxnResponse& response) {
  return caller.call(yield, "KV/Txn", removal_of(entry), response);
}

GrpcStatus read_first(Yield& yield, Caller& caller, const Bytes& name,
                      pb::RangeResponse& response) {
  return caller.call(yield, "KV/Range", one_of(name, pb::RangeRequest::ASCEND), response);
}

Steps follow_in_steps(Caller& caller, const Bytes& name, ReportInStep report) {
  return Observer{caller, name, std::move(report)};
}

}  // namespace plumbline::locks
