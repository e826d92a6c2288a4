#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"
#include "nodes/storage/engine.h"
#include "nodes/world/world.h"

namespace plumbline::ring {

struct Row {
  Bytes name;
  std::optional<Bytes> value;  // none: write() removes the row
};

struct Page {
  std::vector<Row> rows;
  Bytes until;  // the scan has covered all names before this one
};

// Where a LocalKVRepo keeps its rows: an ordered map of bytes. One write() runs at a time, while
// reads go on. Reads show only what is durable.
//
// Errors: kCorrupt means that durable rows are lost. The node then calls abandon(), starts again
// and is refilled. Any other error halts it.
class Storage {
 public:
  virtual ~Storage() = default;
  virtual Status open(Yield& yield) = 0;
  virtual Result<std::optional<Bytes>> read(Yield& yield, const Bytes& name) = 0;
  // The rows in [from, until), in order. The page ends early once it has `bytes` bytes of values.
  virtual Result<Page> scan(Yield& yield, const Bytes& from, const Bytes& until,
                            std::size_t bytes) = 0;
  // Durable on return. After a crash during the call, each row is the old or the new one.
  virtual Status write(Yield& yield, const std::vector<Row>& rows) = 0;
  // The next open() finds no rows.
  virtual Status abandon(Yield& yield) = 0;
  // The folders that still keep abandoned rows, for the operator. Empty: there are none.
  virtual std::string abandoned() const { return {}; }
  // True while there is space only for small writes. The node then stores no new values.
  virtual bool is_full() const { return false; }
  // It has space for the values that other owners have accepted, perhaps only in its reserve.
  virtual bool has_space_for_copies() const { return !is_full(); }
  // How much of its reserve the values may take that a full node still stores for reads.
  virtual std::size_t spare_bytes() const { return SIZE_MAX; }
  // Called at intervals while is_full(), between two writes.
  virtual Status make_space(Yield& /*yield*/) { return {}; }
  // Deletes have replaced values of this size.
  virtual void note_deleted(std::uint64_t /*bytes*/) {}
  // Whether so much was deleted that its space is worth a rewrite. That takes two calls: the first
  // between two writes, and the second while they go on.
  virtual bool has_much_garbage() const { return false; }
  virtual Status prepare_rewrite(Yield& /*yield*/) { return {}; }
  virtual Status rewrite(Yield& /*yield*/) { return {}; }
  // Whether rows outlive a restart. A ring then refuses keys whose quorum has started empty, until
  // the data returns or an operator accepts the loss. Otherwise it goes on without them.
  virtual bool is_durable() const { return false; }
};

// RocksDB, with nodes/log as its write-ahead log (R-ring-5).
std::unique_ptr<Storage> make_disk_storage(World& world, const storage::EngineOptions& engine = {});
// For `plumbd recover --from-aside`: the folder that was abandoned last is used again, and the
// present one counts as abandoned. Returns whether there was such a folder.
Result<bool> take_back_copies(Yield& yield, Disk& disk);
// Each start is that of a node that has lost its disk.
std::unique_ptr<Storage> make_memory_storage();

}  // namespace plumbline::ring
