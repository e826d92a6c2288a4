#include "nodes/etcd/mvcc/growth.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>

#include "nodes/etcd/mvcc/memory_backend.h"

namespace plumbline::mvcc {
namespace {

class MeteredBackend final : public MemoryBackend {
 public:
  void put(BytesView key, BytesView value) override {
    written += key.size() + value.size();
    MemoryBackend::put(key, value);
  }
  void erase(BytesView key) override {
    written += key.size();
    MemoryBackend::erase(key);
  }

  std::uint64_t written = 0;
};

// 100 long keys with a lease, each put twice. Their zero bytes double in the records.
class GrowthTest : public ::testing::Test {
 protected:
  static constexpr LeaseId kLease{7};

  GrowthTest() {
    (void)store_.grant(kLease, 10);
    for (int i = 0; i < 200; ++i) {
      const Bytes key = "k" + std::to_string(100 + i % 100) + Bytes(500, '\0');
      (void)store_.apply({PutRequest{.key = key, .value = "v", .lease = kLease}});
    }
  }

  // The estimate must cover what `change` writes, and be less than twice that.
  void expect_close(const Growth& growth, const auto& change) {
    backend_.written = 0;
    change();
    EXPECT_GE(growth.bytes(), backend_.written);
    EXPECT_LT(growth.bytes(), 2 * backend_.written);
  }

  MeteredBackend backend_;
  Store store_{backend_};
  const Operation delete_all_{DeleteRequest{.keys = {"k", "l"}}};
};

TEST_F(GrowthTest, DeleteAfterACompactionCountsWhatItErases) {
  (void)store_.compact(number_of(store_.revision()));
  Growth growth(store_, backend_, UINT64_MAX);
  growth.add(delete_all_);
  expect_close(growth, [this] { (void)store_.apply(delete_all_); });
}

TEST_F(GrowthTest, RevocationCountsTheKeysOfItsLease) {
  Growth growth(store_, backend_, UINT64_MAX);
  growth.add_revocation(kLease);
  EXPECT_EQ(growth.keys(), 100);
  expect_close(growth, [this] { (void)store_.revoke(kLease); });
}

TEST_F(GrowthTest, EachStepOfASweepIsCovered) {
  (void)store_.apply(delete_all_);
  (void)store_.compact(number_of(store_.revision()));
  for (std::optional<Position> from = Position(); from;) {
    Growth growth(store_, backend_, UINT64_MAX);
    growth.add_sweep(*from, 64);
    backend_.written = 0;
    from = store_.sweep(*from, 64);
    EXPECT_GE(growth.bytes(), backend_.written);
  }
}

TEST_F(GrowthTest, TransactionCountsWithTheBranchThatItWouldNotTakeNow) {
  Growth growth(store_, backend_, UINT64_MAX);
  growth.add({TxnRequest{.failure = {delete_all_}}});
  expect_close(growth, [this] { (void)store_.apply(delete_all_); });
}

TEST_F(GrowthTest, AdvisedRangeHasTheAdvisedKeysAndFits) {
  constexpr std::uint64_t kLimit = 50'000;
  Growth growth(store_, backend_, kLimit);
  growth.add(delete_all_);
  ASSERT_GT(growth.bytes(), kLimit);
  ASSERT_GT(growth.keys(), 10);
  backend_.written = 0;
  (void)store_.apply({DeleteRequest{.keys = {"k", growth.end_of_keys()}}});
  EXPECT_EQ(store_.tally().deletes, growth.keys());
  EXPECT_LE(backend_.written, kLimit);
}

}  // namespace
}  // namespace plumbline::mvcc
