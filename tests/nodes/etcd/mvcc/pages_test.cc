// Ranges that are read in pages, and how much of the backend that takes.
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "network/etcd/messages.pb.h"
#include "nodes/base/hash.h"
#include "nodes/etcd/auth/permissions.h"
#include "nodes/etcd/mvcc/key_scan.h"
#include "nodes/etcd/mvcc/memory_backend.h"
#include "nodes/etcd/mvcc/store.h"
#include "nodes/etcd/state/live_state.h"
#include "nodes/etcd/watch/events.h"

namespace plumbline::mvcc {
namespace {

// Counts the records that are visited, and the erased ones that RocksDB would have to pass.
class CountingBackend final : public Backend {
 public:
  std::optional<Bytes> get(BytesView key) const override { return backend_.get(key); }
  std::unique_ptr<Cursor> cursor() const override {
    return std::make_unique<CountingCursor>(*this);
  }
  void put(BytesView key, BytesView value) override { backend_.put(key, value); }
  void erase(BytesView key) override { backend_.erase(key), erased_.emplace(key); }

  std::uint64_t take_visited() const { return std::exchange(visited_, 0); }
  void begin_to_count_erased() { erased_passed_ = 0; }  // which is slow
  std::int64_t erased_passed() const { return erased_passed_.value(); }

 private:
  class CountingCursor final : public Cursor {
   public:
    explicit CountingCursor(const CountingBackend& owner)
        : owner_(owner), cursor_(owner.backend_.cursor()) {}
    void seek(BytesView key) override { cursor_->seek(key), came_from(key); }
    void seek_before(BytesView key) override { cursor_->seek_before(key), ++owner_.visited_; }
    void next() override {
      const Bytes from(key());
      cursor_->next();
      came_from(from);
    }
    bool valid() const override { return cursor_->valid(); }
    BytesView key() const override { return cursor_->key(); }
    BytesView value() const override { return cursor_->value(); }

   private:
    void came_from(BytesView from) {
      ++owner_.visited_;
      if (!owner_.erased_passed_) return;
      const auto& erased = owner_.erased_;
      *owner_.erased_passed_ += std::distance(erased.lower_bound(from),
                                              valid() ? erased.lower_bound(key()) : erased.end());
    }

    const CountingBackend& owner_;
    std::unique_ptr<Cursor> cursor_;
  };

  MemoryBackend backend_;
  std::set<Bytes, std::less<>> erased_;
  mutable std::uint64_t visited_ = 0;
  mutable std::optional<std::int64_t> erased_passed_;
};

class Pages : public ::testing::Test {
 protected:
  static constexpr int kKeys = 50'000;
  static constexpr int kLimit = 1000;

  Pages() {
    for (int i = 0; i < kKeys; ++i) put(i, "old");
    backend_.take_visited();
  }

  void put(int key, const char* value) {
    store_.apply({PutRequest{.key = std::to_string(key), .value = value}});
  }
  void erase(int key) { store_.apply({DeleteRequest{.keys = {std::to_string(key), {}}}}); }
  RangeResponse get(const RangeRequest& request) {
    return std::get<RangeResponse>(std::get<OperationResponse>(store_.apply({request})).response);
  }

  CountingBackend backend_;
  Store store_{backend_};
};

// R-etcd-3, R-etcd-4: all pages at one revision are one state, whatever is written meanwhile.
TEST_F(Pages, ShowOneStateAndCostWhatTheyReturn) {
  RangeRequest next{.keys = {"0", ":"}, .limit = kLimit};
  for (int read = 0; read < kKeys; read += kLimit) {
    backend_.take_visited();
    const RangeResponse page = get(next);
    EXPECT_LT(backend_.take_visited(), 8 * kLimit) << "at key " << read;
    ASSERT_EQ(page.kvs.size(), kLimit);
    EXPECT_EQ(page.count, kKeys - read);
    EXPECT_EQ(page.more, read + kLimit < kKeys);
    for (const KeyValue& kv : page.kvs) ASSERT_EQ(kv.value, "old") << kv.key;
    if (read == 0) next.revision = number_of(page.revision);
    next.keys.key = page.kvs.back().key + '\0';
    for (int i = read; i < read + 100; ++i) {
      put(kKeys - 1 - i, "new");
      erase(i);
      put(kKeys + i, "new");
    }
  }
}

TEST(PageInTransaction, NextPageCountsTheLaterWrites) {
  MemoryBackend backend;
  Store store(backend);
  const auto put = [](const char* key) { return Operation{PutRequest{.key = key}}; };
  const Operation first{RangeRequest{.keys = {"a", "z"}, .limit = 1}};
  store.apply({TxnRequest{.success = {put("a"), put("b"), first, put("c")}}});
  const RangeRequest next{
      .keys = {Bytes("a") + '\0', "z"}, .limit = 1, .revision = number_of(store.revision())};
  store.apply(put("d"));
  const auto answer = std::get<OperationResponse>(store.apply({next}));
  EXPECT_EQ(std::get<RangeResponse>(answer.response).count, 2U);
}

TEST_F(Pages, OfThePresentCostLittleAnywhere) {
  for (int i = 0; i < 10; ++i) {
    const RangeResponse page = get({.keys = {std::to_string(i), ":"}, .limit = 1});
    EXPECT_EQ(page.count,
              kKeys - get({.keys = {"0", std::to_string(i)}, .count_only = true}).count);
    EXPECT_LT(backend_.take_visited(), kKeys / 5) << i;
    erase(i);
    put(i, "new");
  }
}

TEST_F(Pages, OfARecentRevisionCostLittle) {
  const std::int64_t before = number_of(store_.revision());
  erase(1), erase(2), put(2, "new"), put(3, "new"), put(kKeys, "new"), erase(4), put(-1, "other");
  backend_.take_visited();
  EXPECT_EQ(get({.keys = {"0", ":"}, .limit = 1, .revision = before}).count, kKeys);
  EXPECT_LT(backend_.take_visited(), kKeys / 10);
}

TEST_F(Pages, OfEventsPassFewChangesOfOtherKeys) {
  store_.apply({DeleteRequest{.keys = {"0", ":"}}});
  put(30'001, "new");
  for (const auto& [keys, count] :
       {std::pair(KeyRange{"30001", {}}, 3U), std::pair(KeyRange{"3000", "3001"}, 23U),
        std::pair(KeyRange{"none", {}}, 0U)}) {
    backend_.take_visited();
    watch::Reading reading{{keys}, {Revision(2)}, store_.revision(), 1 << 20};
    std::size_t events = 0;
    while (reading.from.revision <= reading.until) {
      etcd::ChangeIndex index;
      const watch::Page page = etcd::read_events(backend_, -1, reading, index);
      EXPECT_FALSE(page.ends_within_revision());
      events += page.events.size();
      reading.from = page.next;
    }
    EXPECT_EQ(events, count) << keys.key;
    EXPECT_LT(backend_.take_visited(), kKeys / 20) << keys.key;
  }
}

TEST_F(Pages, ALargeDeleteLeavesOtherWatchersUpToDate) {
  const Revision before = store_.revision();
  store_.apply({DeleteRequest{.keys = {"1", "3"}}});
  const auto change = etcd::LiveState::read_change(store_, backend_, before, {}, true);
  ASSERT_TRUE(change.is_in_history);
  const auto lags = [&](const KeyRange& keys) {
    watch::Watches watches({}, before);
    watches.create(watches.open(), {.selection = {keys}});
    watches.changed_up_to(change.revision, change.keys_in_history);
    return watches.count_lagging() != 0;
  };
  EXPECT_FALSE(lags({"0", "1"}) || lags({"3", ""}) || lags({"3", Bytes(1, '\0')}));
  EXPECT_TRUE(lags({"1", ""}) && lags({"29999", ""}) && lags({"0", ":"}) && lags({"2", "4"}));
}

TEST_F(Pages, WatchersBetweenTheKeysOfALargeRevisionStayUpToDate) {
  const Revision before = store_.revision();
  store_.apply({TxnRequest{
      .success = {{DeleteRequest{.keys = {"3", "4"}}}, {DeleteRequest{.keys = {"1", "2"}}}}}});
  const auto change = etcd::LiveState::read_change(store_, backend_, before, {}, true);
  ASSERT_TRUE(change.is_in_history);
  watch::Watches watches({}, before);
  for (int i = 0; i < kKeys; ++i)
    watches.create(watches.open(), {.selection = {{std::to_string(i), {}}}});
  watches.changed_up_to(change.revision, change.keys_in_history);
  EXPECT_EQ(watches.count_lagging(), 22'222U);
}

TEST_F(Pages, OnePassServesAllWatchersThatLag) {
  etcd::ChangeIndex index;
  for (int prefix = 100; prefix < 400; ++prefix) {
    const KeyRange keys{std::to_string(prefix), std::to_string(prefix) + ":"};
    watch::Reading reading{{keys}, {Revision(2)}, store_.revision(), 1 << 20};
    std::size_t events = 0;
    while (reading.from.revision <= reading.until) {
      const watch::Page page = etcd::read_events(backend_, -1, reading, index);
      events += page.events.size();
      reading.from = page.next;
    }
    ASSERT_EQ(events, 111U) << prefix;
  }
  EXPECT_LT(backend_.take_visited(), 3 * kKeys);
}

TEST_F(Pages, ALockPassesTheKeysOfEarlierHoldersOnce) {
  store_.apply({DeleteRequest{.keys = {"0", ":"}}});
  const RangeRequest oldest{.keys = {"0", ":"}, .limit = 1, .target = SortTarget::kCreate};
  get(oldest);
  for (int holder = 0; holder < 100; ++holder) {
    const int key = holder * 7919;
    put(key, "holder");
    backend_.take_visited();
    EXPECT_EQ(get(oldest).kvs.at(0).key, std::to_string(key));
    EXPECT_EQ(get({.keys = {"0", ":"}, .count_only = true}).count, 1U);
    EXPECT_LT(backend_.take_visited(), 200U) << holder;
    erase(key);
  }
}

TEST_F(Pages, ARepeatedCountReadsOnlyTheChangesSinceTheLastOne) {
  const RangeRequest count{.keys = {"2", "3"}, .count_only = true};
  const auto before = get(count).count;
  erase(2), erase(20), put(20, "new"), put(21, "new"), erase(3);
  backend_.take_visited();
  EXPECT_EQ(get(count).count, before - 1);
  EXPECT_LT(backend_.take_visited(), 10U);
}

TEST(Gaps, NeverHideAKeyOfAnyRevision) {
  MemoryBackend backend;
  Store store(backend);
  std::uint64_t draws = 0;
  const auto draw = [&](std::int64_t below) {
    return static_cast<std::int64_t>(mix(++draws) >> 1) % below;
  };
  const auto key = [&] { return std::to_string(1000 + draw(1000)); };
  for (int step = 0; step < 4000; ++step) {
    const std::int64_t now = number_of(store.revision());
    if (draw(1000) == 0) store.compact(now - draw(10));
    RangeRequest range{.keys = draw(2) ? KeyRange{"1", "2"} : KeyRange{key(), key()},
                       .limit = draw(3)};
    if (draw(2)) range.revision = std::max<std::int64_t>({now - draw(30), store.compacted(), 1});
    const Operation change = draw(5) ? Operation{PutRequest{.key = key()}}
                                     : Operation{DeleteRequest{.keys = {key(), key()}}};
    // The first range sees a revision that is not complete.
    const auto answer =
        store.apply({TxnRequest{.success = {{PutRequest{.key = "0"}}, {range}, change, {range}}}});
    const auto& txn = std::get<TxnResponse>(std::get<OperationResponse>(answer).response);
    const auto& got = std::get<RangeResponse>(txn.responses.back().response);
    KeyScan walk(backend, range.keys, range.revision ? Revision(range.revision) : store.revision());
    for (const KeyValue& kv : got.kvs) ASSERT_TRUE(walk.next() && walk.key() == kv.key) << step;
    ASSERT_EQ(got.count, got.kvs.size() + walk.count()) << step;
  }
  EXPECT_NE(store.gaps(), nullptr);
}

TEST_F(Pages, TheRightsForALeaseCostOneSearchForEachPermission) {
  store_.grant(LeaseId(7), 60);
  for (int i = 10'000; i < 30'000; ++i)
    store_.apply({PutRequest{.key = std::to_string(i), .lease = LeaseId(7)}});
  access::Accounts accounts(
      {.key = "key", .users = {{"user", {.roles = {"role"}}}}, .roles = {{"role", {}}}});
  etcdserverpb::LeaseRevokeRequest revoke;
  revoke.set_id(7);
  const auto may_revoke = [&](const KeyRange& permitted) {
    accounts.grant_permission("role", {.keys = permitted, .write = true});
    return !etcd::check_permissions(accounts, {.user = "user"},
                                    {etcd::Method::kLeaseRevoke, revoke.SerializeAsString()},
                                    &store_);
  };
  backend_.take_visited();
  EXPECT_FALSE(may_revoke({"1", "20000"}));
  EXPECT_FALSE(may_revoke({"20001", "3"}));
  EXPECT_TRUE(may_revoke({"20000", {}}));
  EXPECT_LT(backend_.take_visited(), 20U);
}

// R-etcd-19: what a compaction has made unreadable disappears as requests go on.
TEST_F(Pages, AfterACompactionLeaveNoOldVersionsBehind) {
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < kKeys; i += 2) erase(i), put(i, "new");
    store_.compact(number_of(store_.revision()));
  }
  for (int i = 0; i < kKeys; i += 2) put(i, "newer");
  backend_.take_visited();
  EXPECT_EQ(get({.keys = {"0", ":"}}).kvs.size(), kKeys);
  EXPECT_LT(backend_.take_visited(), 2 * kKeys);
}

TEST_F(Pages, DoNotPassTheErasedVersionsOfBusyKeys) {
  constexpr int kRecreated = 1;  // among the first keys
  constexpr int kChanged = 7;    // far behind them
  constexpr int kRounds = 1000;
  for (int round = 0; round < kRounds; ++round) {
    erase(kRecreated), put(kRecreated, "new");
    put(kChanged, "new");
  }
  store_.compact(number_of(store_.revision()));
  for (std::optional<Position> from = Position(); from;) from = store_.sweep(*from, kLimit);
  backend_.begin_to_count_erased();
  EXPECT_EQ(get({.keys = {"0", ":"}}).kvs.size(), kKeys);
  EXPECT_LT(backend_.erased_passed(), kRounds / 10);
}

// The keys of one request share the search for their count.
TEST_F(Pages, ADeleteOfAllKeysCostsWhatItDeletes) {
  backend_.begin_to_count_erased();
  store_.apply({DeleteRequest{.keys = {"0", ":"}}});
  EXPECT_LT(backend_.take_visited(), kKeys + kKeys / 10);
  EXPECT_LT(backend_.erased_passed(), kKeys / 100);
}

}  // namespace
}  // namespace plumbline::mvcc
