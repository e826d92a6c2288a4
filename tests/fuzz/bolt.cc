// A file in etcd's format is refused in one line, or gives a store that agrees with itself.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "nodes/etcd/auth/account_records.h"
#include "nodes/etcd/mvcc/key_scan.h"
#include "nodes/etcd/mvcc/memory_backend.h"
#include "nodes/etcd/mvcc/store.h"
#include "nodes/etcd/snapshot/import.h"

namespace plumbline::etcd {
namespace {

std::map<Bytes, Bytes> present_keys(const mvcc::Backend& records) {
  std::map<Bytes, Bytes> keys;
  const KeyRange all{Bytes(1, '\0'), Bytes(1, '\0')};
  for (mvcc::KeyScan scan(records, all, mvcc::KeyScan::kNewest); scan.next();)
    keys[scan.key()] = scan.version().value;
  return keys;
}

void check_import(const Bytes& input) {
  const auto file = machine::copied(input);
  mvcc::MemoryBackend records;
  const Result<bolt::Reader> reader = bolt::Reader::open(*file);
  const Result<LogIndex> applied =
      reader ? import_records(*reader, records, "key", [] { return Status(); }) : reader.error();
  if (!applied) {
    const Error& error = applied.error();
    PLUMB_ASSERT(error.code == Errc::kInvalid && error.detail.find('\n') == Bytes::npos);
    return;
  }
  load_accounts(records);
  mvcc::Store store(records);
  for (const auto& [lease, ttl] : store.leases()) static_cast<void>(store.revoke(lease));
  const std::map<Bytes, Bytes> keys = present_keys(records);
  PLUMB_ASSERT(mvcc::KeyCounts(records).count_all() == keys.size());
  static_cast<void>(store.compact(mvcc::number_of(store.revision())));
  for (std::optional<mvcc::Position> from(std::in_place); from;) from = store.sweep(*from, 4);
  PLUMB_ASSERT(present_keys(records) == keys);
}

}  // namespace
}  // namespace plumbline::etcd

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  plumbline::etcd::check_import({reinterpret_cast<const char*>(data), size});
  return 0;
}
