#include "nodes/etcd/range_response.h"

#include <algorithm>
#include <bit>
#include <utility>
#include <variant>

#include "network/etcd/forward.pb.h"
#include "network/etcd/messages.pb.h"
#include "nodes/etcd/mvcc/key_scan.h"
#include "nodes/etcd/requests.h"

namespace plumbline::etcd {
namespace {

// For what follows the keys: `more`, the count and the header.
constexpr std::size_t kAfterKeysBytes = 96;

// Writes the fields of a Protobuf message, or only counts their bytes. Fields with the default
// value are left out. REQUIRES: their numbers are less than 16.
struct FieldWriter {
  Bytes* into = nullptr;
  std::size_t size = 0;

  void varint(std::uint64_t value) {
    size += (static_cast<std::size_t>(std::bit_width(value | 1)) + 6) / 7;
    if (into == nullptr) return;
    for (; value >= 0x80; value >>= 7) into->push_back(static_cast<char>(value | 0x80));
    into->push_back(static_cast<char>(value));
  }
  void number(std::uint64_t field, std::uint64_t value) {
    if (value == 0) return;
    varint(field << 3);
    varint(value);
  }
  void length(std::uint64_t field, std::size_t bytes) {
    varint(field << 3 | 2);
    varint(bytes);
  }
  void bytes(std::uint64_t field, BytesView value) {
    if (value.empty()) return;
    length(field, value.size());
    size += value.size();
    if (into != nullptr) into->append(value);
  }
};

void write_key_value(FieldWriter& out, BytesView key, const mvcc::KeyScan& scan, bool keys_only) {
  using Fields = etcdserverpb::KeyValue;
  const mvcc::Version& version = scan.version();
  out.bytes(Fields::kKeyFieldNumber, key);
  out.number(Fields::kCreateRevisionFieldNumber, version.create_revision.value);
  out.number(Fields::kModRevisionFieldNumber, scan.mod_revision().value);
  out.number(Fields::kVersionFieldNumber, static_cast<std::uint64_t>(version.version));
  if (!keys_only) out.bytes(Fields::kValueFieldNumber, version.value);
  out.number(Fields::kLeaseFieldNumber, static_cast<std::uint64_t>(version.lease.value));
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
  const bool keys_only = std::get<mvcc::RangeRequest>(range.request).keys_only;
  Bytes response;
  FieldWriter out{&response};
  reading.take = [&](BytesView key, const mvcc::KeyScan& scan) {
    FieldWriter measured;
    write_key_value(measured, key, scan, keys_only);
    // Room that is never written takes no memory, so the response grows in few steps.
    const std::size_t needed = response.size() + measured.size + kAfterKeysBytes;
    if (needed > response.capacity()) response.reserve(needed + 3 * response.size());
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
