#pragma once

#include <cstdint>

namespace plumbline::mvcc {

enum class Refusal : std::uint8_t {
  kEmptyKey,
  kKeyNotFound,
  kValueProvided,
  kLeaseProvided,
  kInvalidSort,
  kTooManyOperations,
  kDuplicateKey,
  kCompacted,
  kFutureRevision,
  kLeaseNotFound,
  kLeaseExists,
  kLeaseTooLong,
  kNoSpace,
  kCorrupt,
  kResponseTooLarge,
};

// What etcd answers. Its clients recognise an error by these two.
struct RefusalStatus {
  int grpc_code;
  const char* message;
};
RefusalStatus status_of(Refusal refusal);

}  // namespace plumbline::mvcc
