#include "nodes/etcd/range_response.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "network/etcd/forward.pb.h"
#include "network/etcd/messages.pb.h"
#include "nodes/etcd/field_writer.h"
#include "nodes/etcd/mvcc/key_scan.h"
#include "nodes/etcd/requests.h"

namespace plumbline::etcd {
namespace {

// Room that is never written takes no memory, so a response grows in few steps. If it is known how
// many keys follow the `keys` that have taken these `bytes`, one step usually suffices.
std::uint64_t growth_of_response(const mvcc::RangeRequest& range, const mvcc::KeyScan& scan,
                                 std::uint64_t keys, std::uint64_t bytes) {
  constexpr std::uint64_t kGrowthMax = 256;
  if (range.limit > 0 || !scan.has_index() || bytes < MemoryBudget::kSmallBytes) return 3 * bytes;
  return std::clamp(bytes / keys * scan.keys_left() / 8 * 9, bytes, kGrowthMax * bytes);
}

}  // namespace

Bytes with_read_limit(BytesView message, std::uint64_t bytes_max, bool ends_early) {
  forward::ReadLimit limit;
  limit.set_bytes_max(bytes_max);
  limit.set_ends_early(ends_early);
  return Bytes(message) + limit.SerializeAsString();
}

mvcc::Reading reading_of(BytesView message) {
  forward::ReadLimit limit;
  const bool is_given = limit.ParseFromArray(message.data(), static_cast<int>(message.size())) &&
                        limit.bytes_max() != 0;
  if (!is_given) return {.bytes_max = kResponseBytesMax};
  return {.bytes_max = std::min(limit.bytes_max(), kResponseBytesMax),
          .ends_early = limit.ends_early()};
}

bool is_written_directly(const mvcc::Operation& operation) {
  const auto* const range = std::get_if<mvcc::RangeRequest>(&operation.request);
  return range != nullptr && range->in_order_of_keys();
}

machine::Answer answer_range(mvcc::Store& store, const mvcc::Operation& range,
                             mvcc::Reading reading) {
  using Fields = etcdserverpb::RangeResponse;
  const auto& request = std::get<mvcc::RangeRequest>(range.request);
  const bool keys_only = request.keys_only;
  std::uint64_t keys = 0;
  Bytes response;
  FieldWriter out{&response};
  reading.take = [&](BytesView key, const mvcc::KeyScan& scan) {
    FieldWriter measured;
    write_key_value(measured, key, scan, keys_only);
    const std::size_t needed = response.size() + measured.size + kAfterKeysBytes;
    if (needed > response.capacity())
      response.reserve(needed + growth_of_response(request, scan, keys, response.size()));
    ++keys;
    out.length(Fields::kKvsFieldNumber, measured.size);
    write_key_value(out, key, scan, keys_only);
  };
  const mvcc::Answer<mvcc::OperationResponse> answer = store.read(range, reading);
  if (const auto* refusal = std::get_if<mvcc::Refusal>(&answer)) return refused(store, *refusal);
  const auto& rest = std::get<mvcc::RangeResponse>(std::get<0>(answer).response);
  out.number(Fields::kMoreFieldNumber, rest.more ? 1 : 0);
  out.number(Fields::kCountFieldNumber, rest.count);
  return {.revision = rest.revision, .value = std::move(response)};
}

}  // namespace plumbline::etcd
