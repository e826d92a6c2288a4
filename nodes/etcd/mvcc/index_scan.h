#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "nodes/etcd/mvcc/backend.h"
#include "nodes/etcd/mvcc/key_index.h"

namespace plumbline::mvcc {

// How a KeyScan works on a backend with a KeyIndex: it reads a record only for its value.
class IndexScan {
 public:
  IndexScan(const Backend& backend, const Backend::Index& index, Span groups, Revision at);

  bool next();
  bool skip_to(BytesView key);
  const KeyIndex::Walk& walk() const { return walk_; }
  // Of the present key, until the scan moves. Empty if the backend has failed.
  BytesView value();

 private:
  std::optional<BytesView> read_record();
  std::optional<BytesView> step_to_record();

  const Backend& backend_;
  KeyIndex::Walk walk_;
  std::uint64_t keys_ = 0;
  std::uint64_t values_in_a_row_ = 0;
  std::optional<BytesView> value_;
  Bytes record_key_;
  Bytes record_;
  std::unique_ptr<Cursor> cursor_;
  std::uint64_t keys_at_cursor_ = 0;
};

}  // namespace plumbline::mvcc
