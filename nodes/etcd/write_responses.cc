#include "nodes/etcd/write_responses.h"

#include <algorithm>
#include <string>

#include "nodes/base/why.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/auth/permissions.h"
#include "nodes/etcd/mvcc/memory_backend.h"
#include "nodes/etcd/outline.h"
#include "nodes/etcd/range_response.h"

namespace plumbline::etcd {
namespace {

// What mvcc::Store::measure() counts for one key, at most, as a multiple of its size.
constexpr std::uint64_t kCopiesOfKeyMax = 4;

}  // namespace

std::uint64_t WriteResponses::bytes_max() const {
  // The default budget is a quarter of the memory, so a response and one copy of it still fit.
  const std::uint64_t chosen = limits_.response_bytes;
  const std::uint64_t bytes = chosen != 0 ? chosen : memory_of(world_)->limit() / 2 * 3;
  return bytes != 0 ? std::min(bytes, kResponseBytesMax) : kResponseBytesMax;
}

bool WriteResponses::may_be_too_large(const Review& reviewed) const {
  return reviewed.keys_max >
         bytes_max() / kCopiesOfKeyMax / std::max<std::size_t>(limits_.bytes, 1);
}

http2::GrpcStatus WriteResponses::check(Yield& yield, const Request& request) const {
  const Machine& machine = machine_of(group_);
  // The size must not reveal keys that the caller may not read. The log denies such a request.
  mvcc::MemoryBackend no_records;
  const mvcc::Store no_leases(no_records);
  const access::Caller caller = decode_origin(request.origin).caller;
  if (check_permissions(machine.accounts(), caller, request, &no_leases)) return {};
  mvcc::Cost cost;
  const Status shown = machine.show(yield, [&](const mvcc::Store& store, const mvcc::Backend&) {
    cost = measure(store, request, kResponseBytesMax);
  });
  if (!shown) {
    group_.report_damage(shown.error());
    return {http2::GrpcCode::kUnavailable, because(why::kDiskFailed, "the history cannot be read")};
  }
  http2::GrpcStatus refusal = grpc_status(mvcc::Refusal::kResponseTooLarge);
  if (cost.returned > kResponseBytesMax) {
    refusal.message += ": the keys that this write returns exceed the 2 GiB of a message";
  } else if (cost.kept > bytes_max()) {
    refusal.message += ": the values that this write keeps with ignore_value need more than the " +
                       std::to_string(bytes_max() >> 10) + " KiB that --memory-mib-max allows";
  } else {
    return {};
  }
  refusal.message += "; nothing was changed. Split the write";
  return refusal;
}

}  // namespace plumbline::etcd
