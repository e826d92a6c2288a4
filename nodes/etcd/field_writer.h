#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>

#include "network/etcd/messages.pb.h"
#include "nodes/etcd/mvcc/key_scan.h"

namespace plumbline::etcd {

// For what follows the keys: `more`, the count and the header.
inline constexpr std::size_t kAfterKeysBytes = 96;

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

inline void write_key_value(FieldWriter& out, BytesView key, const mvcc::KeyScan& scan,
                            bool keys_only) {
  using Fields = etcdserverpb::KeyValue;
  const mvcc::Version& version = scan.version();
  out.bytes(Fields::kKeyFieldNumber, key);
  out.number(Fields::kCreateRevisionFieldNumber, version.create_revision.value);
  out.number(Fields::kModRevisionFieldNumber, scan.mod_revision().value);
  out.number(Fields::kVersionFieldNumber, static_cast<std::uint64_t>(version.version));
  if (!keys_only) out.bytes(Fields::kValueFieldNumber, version.value);
  out.number(Fields::kLeaseFieldNumber, static_cast<std::uint64_t>(version.lease.value));
}

}  // namespace plumbline::etcd
