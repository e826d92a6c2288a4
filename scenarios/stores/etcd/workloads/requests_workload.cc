// Requests whose fields are all drawn, over a few keys or hundreds. The model `mvcc` judges their
// answers, and the client judges the refusals that the model accepts unseen.

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/etcd/mvcc/key_counts.h"
#include "scenarios/stores/etcd/clients/judging_loop.h"
#include "scenarios/stores/etcd/clients/recorded_watches.h"
#include "scenarios/stores/etcd/workloads/workloads.h"
#include "scenarios/workload/dead_handles.h"

namespace plumbline::scenarios {
namespace {

class RequestsClient : public JudgingLoop {
 public:
  explicit RequestsClient(ClientContext context)
      : JudgingLoop(context),
        watches_(context.world, context.servers, context.recorder, context.slot.id,
                 [] { return Duration(); }),
        dead_revisions_(context) {
    watches_.set_json_style(store_.client().json_style());
    for (std::uint64_t number = 0; number < keys(); ++number) names_.push_back(odd_name(number));
    std::ranges::sort(names_);
  }

 private:
  using Compare = checker::mvcc::Compare;
  using Interval = checker::mvcc::Interval;
  using KvResponse = checker::mvcc::KvResponse;
  using Relation = checker::mvcc::Relation;
  using Target = checker::mvcc::Target;

  static constexpr const char* kRefusal = "mvcc-refusal";
  static constexpr std::string_view kNoEnd{"\0", 1};
  static constexpr std::int64_t kEndlessTtl = 1'000'000;

  // Where a page has ended.
  struct NextPage {
    std::string key;
    std::string end;
    std::int64_t revision = 0;
  };

  // Keys begin with each other, have the bytes that the layout escapes, or divide the counts.
  std::string odd_name(std::uint64_t number) const {
    std::string stem = key(number - number % 4);
    if (number % 4 == 0) return stem;
    if (number % 4 == 2) return stem + '\0';
    if (number % 4 == 3) return stem + '\0' + "\xff\xfe";
    for (int suffix = 0;; ++suffix) {
      std::string name = stem + "-" + std::to_string(suffix);
      if (mvcc::KeyCounts::begins_segment(name)) return name;
    }
  }

  void act(Yield& yield) override {
    puts_ = 0;
    // Later grants may all exceed the quota.
    if (newest() == 0) replace_lease(yield);
    if (one_in(4)) move_to_any_server();
    if (!may_disturb()) watches_.end();
    const std::int64_t kind = roll(24);
    if (kind < 3) return send(yield, any_put());
    if (kind < 6) return send(yield, many_puts());
    if (kind < 7) return send(yield, any_delete());
    if (kind < 8) return ask_whether_unchanged(yield);
    if (kind < 12) return send(yield, likely_valid_txn());
    if (kind < 16) return send(yield, any_range());
    if (kind < 18) return read_next_pages(yield);
    if (kind < 21) return change_watches(yield);
    if (kind < 22) return compact_to(yield, any_revision());
    if (kind < 23) return replace_lease(yield);
    dead_revisions_.try_one(
        key_for("requests.dead", unique_number()),
        [&](std::int64_t revision, const Server& at) { read_around(yield, revision, at); });
  }

  void end(Yield& yield) override {
    watches_.end();
    for (int round = 0; round < 2; ++round) {
      next_operation();
      replace_lease(yield);
    }
    if (compacted_ > 1) {
      for (const Server& at : context_.servers) read_around(yield, compacted_ - 1, at);
    }
    compact_to(yield, std::max<std::int64_t>(compacted_, 1));
    StoreLoop::end(yield);
  }

  // Half of the keys of one operation are neighbours, so that its parts affect each other.
  const std::string& any_key() {
    return names_[(chosen() + roll(one_in(2) ? 4 : keys())) % keys()];
  }

  Interval any_keys(bool may_be_wide) {
    const std::int64_t shape = roll(may_be_wide ? 8 : 5);
    const std::string& first = any_key();
    if (shape < 2) return {first, {}};
    if (shape < 5) return {first, any_key()};
    return shape == 5 ? Interval{first, kNoEnd} : all_keys();
  }

  // Mostly recent, and often next to the first or the last revision that can be read.
  std::int64_t any_revision() {
    const std::int64_t kind = roll(5);
    if (kind >= 2) return past(roll(kind == 2 ? 60 : 12));
    return std::max<std::int64_t>(1, (kind == 0 ? compacted_ : newest() + 1) + roll(3) - 1);
  }

  KvRequest any_range() {
    KvRequest request = range(any_keys(true));
    if (one_in(2)) request.limit = roll(6) - 1;
    if (one_in(4)) request.revision = any_revision();
    if (one_in(3)) request.sort = static_cast<checker::mvcc::SortBy>(roll(5));
    request.descend = one_in(5);
    request.keys_only = one_in(4);
    request.count_only = one_in(6);
    request.serializable = one_in(3) && may_read_locally();
    if (!one_in(3)) return request;
    const checker::mvcc::KeyValue& known = seen_[any_key()];
    if (one_in(3)) request.min_mod = known.mod_revision;
    if (one_in(3)) request.max_mod = known.mod_revision;
    if (one_in(3)) request.min_create = known.create_revision;
    if (one_in(3)) request.max_create = known.create_revision;
    return request;
  }

  KvRequest put_of(const std::string& name) {
    KvRequest request = put(0, puts_++);
    request.keys.key = name;
    if (one_in(3)) request.lease = lease_;
    return request;
  }

  KvRequest any_put() {
    KvRequest request = put_of(any_key());
    request.prev_kv = one_in(2);
    request.ignore_value = one_in(8);
    request.ignore_lease = one_in(6);
    if (request.ignore_value) request.value = "";
    if (request.ignore_lease) request.lease = 0;
    return request;
  }

  KvRequest many_puts() {
    KvRequest txn{.kind = RequestKind::kTxn};
    for (auto left = 1 + roll(std::min<std::uint64_t>(keys(), 16)); left > 0; --left)
      txn.then.push_back(put_of(names_[(chosen() + left) % keys()]));
    return txn;
  }

  KvRequest any_delete() {
    return {.kind = RequestKind::kDelete, .prev_kv = one_in(2), .keys = any_keys(false)};
  }

  Compare any_compare() {
    Compare compare{
        static_cast<Target>(roll(5)), static_cast<Relation>(roll(4)), any_keys(one_in(2)), {}};
    const checker::mvcc::KeyValue& known = seen_[std::string(compare.keys.key)];
    const std::int64_t offset = one_in(3) ? roll(3) - 1 : 0;
    switch (compare.target) {
      case Target::kVersion: compare.operand = known.version + offset; break;
      case Target::kCreate: compare.operand = known.create_revision + offset; break;
      case Target::kMod: compare.operand = known.mod_revision + offset; break;
      case Target::kLease: compare.operand = known.lease + offset; break;
      case Target::kValue:
        compare.operand = known.value.is_nil() ? checker::Value("") : known.value;
        break;
    }
    return compare;
  }

  // A branch has at most one transaction: etcd overlooks some clashes between two.
  std::vector<KvRequest> any_branch(std::int64_t length, int depth, bool writes) {
    std::vector<KvRequest> branch;
    while (std::ssize(branch) < length) {
      const std::int64_t kind = roll(writes ? 8 : 4);
      if (kind == 0 && depth > 0) {
        branch.push_back(any_txn(std::exchange(depth, 0) - 1, writes));
      } else {
        branch.push_back(kind < 4 ? any_range() : kind < 7 ? any_put() : any_delete());
      }
    }
    return branch;
  }

  KvRequest any_txn(int depth, bool writes) {
    KvRequest txn{.kind = RequestKind::kTxn};
    for (auto left = roll(3); left > 0; --left) txn.compares.push_back(any_compare());
    txn.then = any_branch(roll(5), depth, writes);
    txn.otherwise = any_branch(roll(4), depth, writes);
    return txn;
  }

  KvRequest likely_valid_txn() {
    const bool writes = !one_in(4);
    KvRequest txn = any_txn(2, writes);
    return touches_a_key_twice(txn) ? any_txn(1, writes) : txn;
  }

  void send(Yield& yield, const KvRequest& request) {
    if (request.revision != 0 && context_.scenario.option("slices") != 0) {
      store_.ask_past(yield, request);
      return;
    }
    store_.stream_ranges(one_in(3));
    remember(request, ask(yield, request));
    const std::string error = recorded_error();
    bool needs_key = false;
    for_each_request(
        request, [&](const KvRequest& one) { needs_key |= one.ignore_value || one.ignore_lease; });
    const bool is_unfounded =
        error.ends_with("provided") || error.ends_with("sort option") ||
        error.ends_with("lease not found") || error.ends_with("operations in txn request") ||
        (error.ends_with("key not found") && !needs_key) ||
        (error.ends_with("key given in txn request") && !touches_a_key_twice(request));
    expect(!is_unfounded, kRefusal, "has refused a valid request with \"" + error + '"');
    if (request.kind == RequestKind::kPut && needs_key && !error.empty())
      put_if_present(yield, request);
  }

  // The smallest transaction only compares. Another member may not have applied the put yet.
  void ask_whether_unchanged(Yield& yield) {
    const KvRequest written = put_of(any_key());
    send(yield, written);
    move_to_any_server();
    send(yield, {.kind = RequestKind::kTxn,
                 .compares = {{Target::kValue, Relation::kEqual, written.keys, written.value}}});
  }

  void put_if_present(Yield& yield, KvRequest request) {
    if (!request.ignore_value) request.value = put(0, puts_++).value;
    ask(yield, {.kind = RequestKind::kTxn,
                .compares = {{Target::kVersion, Relation::kGreater, request.keys, 0}},
                .then = {request}});
    expect(!recorded_error().ends_with("key not found"), kRefusal,
           "has not found a key that the same transaction has compared");
  }

  void remember(const KvRequest& request, const KvResponse& response) {
    for (checker::mvcc::KeyValue kv : response.kvs) {
      const std::string name(std::exchange(kv.key, {}));
      seen_[name] = std::move(kv);
    }
    if (response.more && !response.kvs.empty()) {
      pages_.push_back({std::string(response.kvs.back().key) + '\0', std::string(request.keys.end),
                        request.revision != 0 ? request.revision : newest()});
    }
    const std::vector<KvRequest>& branch = response.succeeded ? request.then : request.otherwise;
    for (std::size_t i = 0; i < std::min(branch.size(), response.responses.size()); ++i)
      remember(branch[i], response.responses[i]);
  }

  void read_next_pages(Yield& yield) {
    for (int left = 3; left > 0 && !pages_.empty(); --left) {
      const NextPage page = std::move(pages_.back());
      pages_.pop_back();
      send(yield, {.keys = {page.key, page.end},
                   .limit = 1 + roll(3),
                   .revision = one_in(6) ? any_revision() : page.revision});
      if (one_in(2) && !pages_.empty()) std::swap(pages_.front(), pages_.back());
    }
  }

  // Reads the last revision that a compaction has removed, and the first that it has kept.
  void read_around(Yield& yield, std::int64_t dead, const Server& at) {
    store_.client().move_to(&at - context_.servers.data());
    ask(yield, {.count_only = true, .keys = all_keys(), .revision = dead});
    send(yield, {.keys = all_keys(), .revision = dead + 1});
  }

  void compact_to(Yield& yield, std::int64_t revision) {
    const auto& all = context_.recorder.history().operations;
    const std::size_t index =
        context_.recorder.invoked(context_.slot.id, checker::Function::kCompact, "", {revision});
    etcdserverpb::CompactionRequest request;
    request.set_revision(revision);
    request.set_physical(one_in(2));
    const CallResult result =
        store_.client().call(yield, "/etcdserverpb.KV/Compact", request.SerializeAsString(), false);
    etcdserverpb::CompactionResponse response;
    response.ParseFromString(result.message);
    const std::string what = " a compaction at revision " + std::to_string(revision);
    if (store_.record(index, result, {}, response.header().revision())) {
      expect(compacted_ < revision && revision <= response.header().revision(), kRefusal,
             "has accepted" + what + ", which is compacted or in the future");
      compacted_ = revision;
      if (revision == 1) return;
      dead_revisions_.keep(revision - 1);
      // Another member may not have applied the compaction yet.
      read_around(yield, revision - 1, context_.servers[roll(context_.servers.size())]);
    } else if (result.problem.ends_with("future revision")) {
      expect(revision > newest(), kRefusal, "has refused" + what + " as being in the future");
    } else if (result.problem.ends_with("has been compacted")) {
      const auto covers = [&](const checker::Operation& other) {
        return other.function == checker::Function::kCompact && other.results.empty() &&
               other.arguments[0].number() >= revision;
      };
      expect(std::ranges::any_of(all, covers), kRefusal, "has refused" + what + " as done");
    }
  }

  void replace_lease(Yield& yield) {
    if (std::exchange(last_grant_, unique_number()) == unique_number()) return;
    if (lease_ != 0) {
      revoked_ = std::exchange(lease_, 0);
      store_.revoke(yield, revoked_);
    } else if (revoked_ != 0 && context_.faults_over) {
      // A fault may have spoiled the first attempt, and the quota allows no other lease.
      store_.revoke(yield, std::exchange(revoked_, 0));
    }
    if (store_.grant(yield, unique_number(), kEndlessTtl)) lease_ = unique_number();
  }

  // Two watches that differ in one option must not share their pages.
  void change_watches(Yield& yield) {
    if (!may_disturb()) return;
    if (one_in(5)) watches_.move_to(roll(context_.servers.size()));
    if (watches_.count() >= 4) return watches_.cancel(yield, roll(4));
    Interval keys = any_keys(true);
    if (!keys.contains(keys.key)) keys = all_keys();
    WatchWish wish{.key = std::string(keys.key),
                   .end = std::string(keys.end),
                   .start = one_in(5) ? 0 : any_revision()};
    for (auto left = 1 + roll(2); left > 0; --left) {
      wish.prev_kv = one_in(2);
      wish.fragment = one_in(2);
      wish.no_puts = one_in(6);
      wish.no_deletes = one_in(6);
      wish.progress = one_in(3);
      watches_.add(yield, wish);
    }
    if (one_in(2)) watches_.ask_for_progress(yield);
  }

  RecordedWatches watches_;
  DeadHandles<std::int64_t> dead_revisions_;
  std::vector<std::string> names_;
  std::map<std::string, checker::mvcc::KeyValue> seen_;  // without the keys
  std::vector<NextPage> pages_;
  std::int64_t compacted_ = 0;  // by this client
  std::int64_t lease_ = 0;
  std::int64_t revoked_ = 0;
  std::int64_t last_grant_ = 0;  // an operation has only one number for a lease
  int puts_ = 0;                 // of this operation
};

}  // namespace

std::unique_ptr<Node> make_requests_client(ClientContext context) {
  return std::make_unique<RequestsClient>(context);
}

}  // namespace plumbline::scenarios
