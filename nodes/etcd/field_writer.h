#pragma once

#include <cstddef>
#include <cstdint>

#include "network/etcd/messages.pb.h"
#include "nodes/etcd/gateway/wire.h"
#include "nodes/etcd/mvcc/key_scan.h"

namespace plumbline::etcd {

// For what follows the keys: `more`, the count and the header.
inline constexpr std::size_t kAfterKeysBytes = 96;

using gateway::FieldWriter;

inline void write_key_value(FieldWriter& out, BytesView key, const mvcc::KeyScan& scan,
                            bool keys_only) {
  using Fields = etcdserverpb::KeyValue;
  const auto [position, version] = scan.head();
  out.bytes(Fields::kKeyFieldNumber, key);
  out.number(Fields::kCreateRevisionFieldNumber, version.create_revision.value);
  out.number(Fields::kModRevisionFieldNumber, position.revision.value);
  out.number(Fields::kVersionFieldNumber, static_cast<std::uint64_t>(version.version));
  if (const std::size_t size = keys_only ? 0 : scan.value_bytes(); size != 0) {
    out.length(Fields::kValueFieldNumber, size);
    out.size += size;
    // With an index, only this reads a record.
    if (out.into != nullptr) out.into->append(scan.version().value);
  }
  out.number(Fields::kLeaseFieldNumber, static_cast<std::uint64_t>(version.lease.value));
}

}  // namespace plumbline::etcd
