#include "nodes/etcd/mvcc/validate.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/nodes/etcd/mvcc/text.h"

namespace plumbline::mvcc::testing {
namespace {

std::vector<Operation> puts(std::size_t count) {
  std::vector<Operation> operations;
  for (std::size_t i = 0; i < count; ++i) {
    operations.push_back({PutRequest{.key = "k" + std::to_string(i)}});
  }
  return operations;
}

std::optional<Refusal> of_txn(TxnRequest txn) { return validate({std::move(txn)}); }

// R-raft-23
TEST(MvccValidate, CountsTheOperationsOfATransaction) {
  EXPECT_EQ(of_txn({.success = puts(128), .failure = puts(128)}), std::nullopt);
  EXPECT_EQ(of_txn({.success = puts(129)}), Refusal::kTooManyOperations);
  EXPECT_EQ(of_txn({.failure = puts(129)}), Refusal::kTooManyOperations);
  EXPECT_EQ(of_txn({.compares = std::vector<Compare>(129)}), Refusal::kTooManyOperations);
  // A nested one has what the one around it leaves.
  EXPECT_EQ(of_txn({.success = {{TxnRequest{.success = puts(127)}}}}), std::nullopt);
  EXPECT_EQ(of_txn({.success = {{TxnRequest{.success = puts(128)}}}}), Refusal::kTooManyOperations);
  TxnRequest deep;
  for (int i = 0; i < 127; ++i) deep = {.success = {{std::move(deep)}}};
  EXPECT_EQ(of_txn(deep), std::nullopt);
  deep = {.success = {{std::move(deep)}}};
  EXPECT_EQ(of_txn({.success = {{std::move(deep)}}}), Refusal::kTooManyOperations);
}

TEST(MvccValidate, RefusesWhatNoStateCouldExecute) {
  const std::vector<std::pair<const char*, Refusal>> rows = {
      {"put \"\" v", Refusal::kEmptyKey},
      {"get \"\"..", Refusal::kEmptyKey},
      {"del \"\"", Refusal::kEmptyKey},
      {"put k v ignore_value", Refusal::kValueProvided},
      {"put k v ignore_lease lease=7", Refusal::kLeaseProvided},
      {"get k order=3", Refusal::kInvalidSort},
      {"txn if version \"\" = 0 end", Refusal::kEmptyKey},
      {"txn then nothing end", Refusal::kKeyNotFound},
      {"txn else txn then put \"\" v end end", Refusal::kEmptyKey},
      {"txn then put a 1 ; put a 1 else put \"\" v end", Refusal::kEmptyKey},
      {"txn then del a..c ; del b..e ; del g..h ; put d 1 end", Refusal::kDuplicateKey},
  };
  for (const auto& [text, refusal] : rows) EXPECT_EQ(validate(parse(text)), refusal) << text;
  EXPECT_EQ(validate({}), Refusal::kKeyNotFound);
  EXPECT_EQ(validate(parse("txn then del a..c ; del b..e ; del g..h ; put f 1 ; put e 1 end")),
            std::nullopt);
}

}  // namespace
}  // namespace plumbline::mvcc::testing
