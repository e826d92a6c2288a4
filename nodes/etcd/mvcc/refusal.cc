#include "nodes/etcd/mvcc/refusal.h"

#include "nodes/base/assert.h"
#include "nodes/base/why.h"

namespace plumbline::mvcc {
namespace {

constexpr int kInvalidArgument = 3;
constexpr int kNotFound = 5;
constexpr int kResourceExhausted = 8;
constexpr int kFailedPrecondition = 9;
constexpr int kOutOfRange = 11;
constexpr int kDataLoss = 15;

}  // namespace

RefusalStatus status_of(Refusal refusal) {
  switch (refusal) {
    case Refusal::kEmptyKey: return {kInvalidArgument, "etcdserver: key is not provided"};
    case Refusal::kKeyNotFound: return {kInvalidArgument, "etcdserver: key not found"};
    case Refusal::kValueProvided: return {kInvalidArgument, "etcdserver: value is provided"};
    case Refusal::kLeaseProvided: return {kInvalidArgument, "etcdserver: lease is provided"};
    case Refusal::kInvalidSort: return {kInvalidArgument, "etcdserver: invalid sort option"};
    case Refusal::kTooManyOperations:
      return {kInvalidArgument, "etcdserver: too many operations in txn request"};
    case Refusal::kDuplicateKey:
      return {kInvalidArgument, "etcdserver: duplicate key given in txn request"};
    case Refusal::kCompacted:
      return {kOutOfRange, "etcdserver: mvcc: required revision has been compacted"};
    case Refusal::kFutureRevision:
      return {kOutOfRange, "etcdserver: mvcc: required revision is a future revision"};
    case Refusal::kLeaseNotFound: return {kNotFound, "etcdserver: requested lease not found"};
    case Refusal::kLeaseExists: return {kFailedPrecondition, "etcdserver: lease already exists"};
    case Refusal::kLeaseTooLong: return {kOutOfRange, "etcdserver: too large lease TTL"};
    case Refusal::kNoSpace:
      return {kResourceExhausted,
              because(why::kSpaceAlarm, "etcdserver: mvcc: database space exceeded")};
    case Refusal::kCorrupt:
      return {kDataLoss, because(why::kCorruptAlarm, "etcdserver: corrupt cluster")};
    case Refusal::kResponseTooLarge:
      return {kResourceExhausted,
              because(why::kLargeResponse, "etcdserver: response is too large")};
  }
  assert_failed("refusal", __FILE__, __LINE__);
}

}  // namespace plumbline::mvcc
