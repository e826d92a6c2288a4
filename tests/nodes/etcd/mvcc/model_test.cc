// Random requests against the reference implementation.
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "nodes/etcd/mvcc/change_scan.h"
#include "nodes/etcd/mvcc/key_counts.h"
#include "nodes/etcd/mvcc/store.h"
#include "nodes/etcd/mvcc/validate.h"
#include "tests/nodes/etcd/mvcc/backends.h"
#include "tests/nodes/etcd/mvcc/model.h"
#include "tests/nodes/etcd/mvcc/text.h"

namespace plumbline::mvcc::testing {
namespace {

// Few keys, so that requests meet: some have zero bytes, and four begin a segment of KeyCounts.
std::vector<Bytes> make_keys() {
  std::vector<Bytes> keys = {Bytes(1, '\0'), "a", Bytes("a\0", 2), Bytes("a\0b", 3),
                             "ab",           "b", "b\xff",         "k9"};
  for (int i = 0; keys.size() < 12; ++i) {
    const Bytes key = "k" + std::to_string(i);
    if (KeyCounts::begins_segment(key)) keys.push_back(key);
  }
  return keys;
}

const std::vector<Bytes>& keys() {
  static const std::vector<Bytes> all = make_keys();
  return all;
}

rc::Gen<Bytes> key() { return rc::gen::elementOf(keys()); }
rc::Gen<bool> rarely() {
  return rc::gen::map(rc::gen::inRange(0, 8), [](int n) { return n == 0; });
}
rc::Gen<std::int64_t> revision() { return rc::gen::inRange<std::int64_t>(-1, 40); }
// A bound that is mostly absent.
rc::Gen<std::int64_t> bound() {
  return rc::gen::map(rc::gen::inRange<std::int64_t>(-60, 40),
                      [](std::int64_t n) { return std::max<std::int64_t>(n, 0); });
}

rc::Gen<LeaseId> lease() {
  return rc::gen::map(rc::gen::inRange<std::int64_t>(1, 5), [](auto n) { return LeaseId(n); });
}

KeyRange draw_range() {
  const auto kind = *rc::gen::inRange(0, 4);
  if (kind == 0) return {*key(), {}};
  if (kind == 1) return {*key(), Bytes(1, '\0')};
  return {*key(), *key()};
}

Operation draw_get() {
  RangeRequest get{.keys = draw_range()};
  get.limit = *rc::gen::inRange(0, 5);
  get.revision = *rarely() ? *revision() : 0;
  get.order = static_cast<SortOrder>(*rc::gen::inRange(0, 3));
  get.target = static_cast<SortTarget>(*rc::gen::inRange(0, 5));
  get.keys_only = *rarely();
  get.count_only = *rarely();
  get.min_mod_revision = *bound();
  get.max_create_revision = *bound();
  return {get};
}

Operation draw_put() {
  PutRequest put{.key = *key(), .value = std::to_string(*rc::gen::inRange(0, 9))};
  put.prev_kv = *rarely();
  put.ignore_lease = *rarely();
  if (!put.ignore_lease && *rarely()) put.lease = *lease();
  put.ignore_value = *rarely();
  if (put.ignore_value) put.value.clear();
  return {put};
}

Compare draw_compare() {
  return {.keys = draw_range(),
          .relation = static_cast<Relation>(*rc::gen::inRange(0, 4)),
          .target = static_cast<CompareTarget>(*rc::gen::inRange(0, 5)),
          .number = *rc::gen::inRange(0, 5),
          .value = std::to_string(*rc::gen::inRange(0, 9))};
}

Operation draw_operation(int depth);

std::vector<Operation> draw_branch(int depth) {
  std::vector<Operation> branch(*rc::gen::inRange(0, 4));
  for (Operation& operation : branch) operation = draw_operation(depth + 1);
  return branch;
}

Operation draw_operation(int depth) {
  const auto kind = *rc::gen::inRange(0, 10);
  if (kind < 4) return draw_put();
  if (kind < 6) return draw_get();
  if (kind < 7) return {DeleteRequest{.keys = draw_range(), .prev_kv = *rarely()}};
  if (depth > 2) return draw_put();
  TxnRequest txn;
  // A number that does not matter must not tell two compares apart.
  for (int left = *rc::gen::inRange(0, 3); left > 0; --left) {
    Compare compare = draw_compare();
    if (compare.target == CompareTarget::kValue) compare.number = 0;
    if (compare.target != CompareTarget::kValue) compare.value.clear();
    txn.compares.push_back(compare);
  }
  txn.success = draw_branch(depth);
  txn.failure = draw_branch(depth);
  return {txn};
}

void commit(MemoryBackend&) {}
void commit(DiskBackend& backend) { backend.commit(); }

// A store in memory, and another one that is opened anew at times. Both must answer like the model,
// and end with the same records.
template <class OtherBackend>
class Stores {
 public:
  void apply(const Operation& operation) {
    RC_LOG() << text_of(operation) << "\n";
    if (validate(operation)) return;
    expect(text_of(model_.apply(operation)), [&](Store& store) { return store.apply(operation); });
  }
  void compact(std::int64_t revision) {
    RC_LOG() << "compact " << revision << "\n";
    expect(text_of(model_.compact(revision)),
           [&](Store& store) { return store.compact(revision); });
  }
  void grant(LeaseId lease, std::int64_t ttl) {
    RC_LOG() << "grant " << lease.value << "\n";
    expect(text_of(model_.grant(lease, ttl)),
           [&](Store& store) { return store.grant(lease, ttl); });
  }
  void revoke(LeaseId lease) {
    RC_LOG() << "revoke " << lease.value << "\n";
    expect(text_of(model_.revoke(lease)), [&](Store& store) { return store.revoke(lease); });
  }
  // Each lease has the keys that were last put with it.
  void expect_leases() {
    std::map<LeaseId, std::vector<Bytes>> keys;
    for (const auto& [key, kv] : model_.state_at(model_.revision())) keys[kv.lease].push_back(key);
    const auto leases = store_.leases();
    RC_ASSERT((std::map(leases.begin(), leases.end()) == model_.leases()));
    for (const auto& [lease, ttl] : leases) RC_ASSERT(store_.keys_of(lease) == keys[lease]);
  }
  // The changes of each revision lead from the state before to the one after.
  void expect_changes() {
    const Revision first(std::max<std::int64_t>(model_.compacted(), 2));
    Revision at = first.previous();
    Model::State state;
    for (ChangeScan scan(backend_, {first}); scan.next();) {
      const KeyValue kv = scan.key_value();
      if (scan.position().revision != at) {
        RC_ASSERT(scan.position().revision == at.next() && scan.position().sub == 0);
        RC_ASSERT(at < first || state == model_.state_at(at));
        state = model_.state_at(at);
        at = at.next();
      }
      const auto before = model_.state_at(at.previous()).find(Bytes(scan.key()));
      const bool has_before = before != model_.state_at(at.previous()).end() &&
                              number_of(at) > model_.compacted() && kv.create_revision != at;
      RC_ASSERT(scan.before(kv, model_.compacted()) ==
                (has_before ? std::optional(before->second) : std::nullopt));
      state.erase(Bytes(scan.key()));
      if (kv.version != 0) state.emplace(scan.key(), kv);
    }
    RC_ASSERT(at == model_.revision() && (at < first || state == model_.state_at(at)));
  }
  void reopen() {
    reopened_->save();
    commit(other_backend_);
    reopened_.emplace(other_backend_);
  }
  void expect_equal() {
    store_.save();
    reopened_->save();
    RC_ASSERT(store_.digest() == reopened_->digest());
    RC_ASSERT(records_of(backend_) == records_of(other_backend_));
  }

 private:
  template <class Call>
  void expect(const std::string& expected, const Call& call) {
    RC_ASSERT(text_of(call(store_)) == expected);
    RC_ASSERT(text_of(call(*reopened_)) == expected);
  }

  Model model_;
  MemoryBackend backend_;
  Store store_{backend_};
  OtherBackend other_backend_;
  std::optional<Store> reopened_{std::in_place, other_backend_};
};

template <class OtherBackend>
void compare_with_model() {
  Stores<OtherBackend> stores;
  for (int left = *rc::gen::inRange(0, 60); left > 0; --left) {
    if (*rarely()) stores.compact(*revision());
    if (*rarely()) stores.reopen();
    if (*rarely()) stores.grant(*lease(), *rc::gen::inRange(1, 9));
    if (*rarely()) stores.revoke(*lease());
    stores.apply(draw_operation(0));
  }
  stores.expect_leases();
  stores.expect_changes();
  stores.expect_equal();
}

RC_GTEST_PROP(MvccModel, StoreAnswersLikeTheReferenceImplementation, ()) {
  compare_with_model<MemoryBackend>();
}

RC_GTEST_PROP(MvccModel, StoreOnAStorageEngineAnswersAlike, ()) {
  compare_with_model<DiskBackend>();
}

}  // namespace
}  // namespace plumbline::mvcc::testing
