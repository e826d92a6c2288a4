// Requests that change more keys than a slice has.
#include <gtest/gtest.h>

#include <cstddef>
#include <string>

#include "nodes/etcd/mvcc/store.h"
#include "nodes/etcd/mvcc/unfinished.h"
#include "tests/nodes/etcd/mvcc/backends.h"

namespace plumbline::mvcc {
namespace {

// Long keys, so that few of them fill many slices.
struct ManyKeys {
  static constexpr int kKeys = 2400;
  static constexpr LeaseId kLease{7};
  static Bytes key(int number) { return std::to_string(10'000 + number) + Bytes(1000, 'k'); }

  explicit ManyKeys(int leased_every = 1) {
    request.begin(store.revision(), [](std::size_t) {});
    (void)store.grant(kLease, 60);
    for (int i = 0; i < kKeys; ++i) {
      const LeaseId lease = i % leased_every == 0 ? kLease : LeaseId();
      (void)store.apply({PutRequest{.key = key(i), .value = "v", .lease = lease}});
    }
    request.finish();
    request.begin(store.revision(), [this](std::size_t) { ++steps; });
  }
  std::uint64_t delete_all() {
    const auto answer = store.apply({DeleteRequest{.keys = {"1", "2"}}});
    return std::get<DeleteResponse>(std::get<OperationResponse>(answer).response).deleted;
  }
  std::uint64_t count() {
    const auto answer = store.apply({RangeRequest{.keys = {"1", "2"}, .count_only = true}});
    return std::get<RangeResponse>(std::get<OperationResponse>(answer).response).count;
  }

  MemoryBackend records;
  Unfinished request{records};
  Store store{request};
  std::size_t steps = 0;
};

TEST(LargeRequests, RevocationHasTheRecordsOfARangeDeleteAndOneMoreStepForEachKey) {
  ManyKeys deleted;
  ManyKeys revoked;
  const Revision before = revoked.store.revision();
  EXPECT_EQ(deleted.delete_all(), std::uint64_t{ManyKeys::kKeys});
  (void)revoked.store.revoke(ManyKeys::kLease);
  EXPECT_LT(revoked.steps, deleted.steps + ManyKeys::kKeys + 50);
  (void)deleted.store.revoke(ManyKeys::kLease);
  EXPECT_EQ(revoked.store.revision(), before.next());
  EXPECT_EQ(revoked.store.digest(), deleted.store.digest());
  EXPECT_TRUE(revoked.records.values() == deleted.records.values());
  EXPECT_EQ(revoked.count(), 0U);
}

TEST(LargeRequests, RevocationLeavesTheKeysBetweenItsOwn) {
  ManyKeys keys(3);
  (void)keys.store.revoke(ManyKeys::kLease);
  EXPECT_EQ(keys.count(), 1600U);
  EXPECT_EQ(keys.delete_all(), 1600U);
}

// Members of different releases must stop at the same change.
TEST(LargeRequests, RemoveFourCompactedChangesForEachOfTheirOwn) {
  ManyKeys keys;
  (void)keys.store.compact(number_of(keys.store.revision()));
  (void)keys.store.apply({DeleteRequest{.keys = {"1", ManyKeys::key(500)}}});
  const auto first = keys.records.cursor();
  first->seek(kChanges);
  EXPECT_EQ(position_of_change(first->key()).revision, Revision(2 + 4 * 500));
}

TEST(LargeRequests, AreHiddenFromReadersUntilTheyFinish) {
  ManyKeys keys;
  const Backend& before = keys.request.before();
  const auto records = testing::records_of(before);
  keys.request.begin(keys.store.revision(), [&](std::size_t) {
    EXPECT_TRUE(++keys.steps % 2000 != 0 || testing::records_of(before) == records);
  });
  (void)keys.store.revoke(ManyKeys::kLease);
  (void)keys.store.grant(LeaseId(8), 60);
  EXPECT_TRUE(testing::records_of(before) == records);
  EXPECT_TRUE(before.get(lease_key(ManyKeys::kLease)));
  EXPECT_FALSE(before.get(lease_key(LeaseId(8))));
  EXPECT_FALSE(before.get(change_key({keys.store.revision(), 0})));
  keys.request.finish();
  EXPECT_TRUE(testing::records_of(before) == testing::records_of(keys.records));
}

}  // namespace
}  // namespace plumbline::mvcc
