#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "nodes/base/crc32c.h"
#include "nodes/base/little_endian.h"
#include "nodes/partition/state_store/records.h"
#include "nodes/partition/state_store/stores.h"
#include "nodes/storage/states.h"
#include "nodes/world/exists.h"
#include "nodes/world/files.h"

namespace plumbline::state_store {
namespace {

// The file has a CRC-32C of the rest, and then all records.
constexpr const char* kBackupFile = "backup/state";
constexpr const char* kNextBackupFile = "backup/state.new";
constexpr std::size_t kChecksumBytes = 4;

struct MemoryView final : View {
  Result<std::optional<Bytes>> get(Yield& /*yield*/, BytesView key) override {
    const auto found = values.find(key);
    return found == values.end() ? std::nullopt : std::optional(found->second);
  }

  Result<Page> scan(Yield& /*yield*/, BytesView from, BytesView to, std::size_t count) override {
    Page page;
    std::size_t bytes = 0;
    for (auto one = values.lower_bound(from);
         one != values.end() && one->first < to && page.size() < count && bytes < kPageBytes;
         ++one) {
      page.emplace_back(*one);
      bytes += one->first.size() + one->second.size();
    }
    return page;
  }

  std::map<Bytes, Bytes, std::less<>> values;
};

class MemoryStore final : public StateStore {
 public:
  explicit MemoryStore(World& world) : world_(world) {}

  Status open(Yield& yield) override {
    Disk& disk = world_.disk;
    const Result<bool> has_engine = folder_exists(yield, disk, kEngineFolder);
    if (!has_engine) return has_engine.error();
    if (*has_engine)
      return Error{Errc::kInvalid,
                   "this node keeps its state in RocksDB; start it with --state-store rocksdb"};
    if (Status made = ensure_directory(yield, disk, kBackupFolder); !made) return made;
    // The last process may have ended before the name of its backup was durable.
    if (Status synced = disk.sync_directory(yield, kBackupFolder); !synced) return synced;
    // It may also have left most of a further one.
    if (Status removed = remove_if_present(yield, disk, kNextBackupFile); !removed) return removed;
    Result<Bytes> backup = Errc::kCrashed;
    world_.workers.run(yield, [&] { backup = storage::read_file(disk, kBackupFile); });
    if (!backup) return backup.error().code == Errc::kNotFound ? Status() : backup.error();
    backup_bytes_ = backup->size();
    if (backup->size() < kChecksumBytes ||
        number_at<std::uint32_t>(*backup, 0) != crc32c(BytesView(*backup).substr(kChecksumBytes))) {
      return Error{Errc::kCorrupt, kBackupFile};
    }
    for (auto& record : take_records(backup->erase(0, kChecksumBytes)))
      now_->values.insert(std::move(record));
    return {};
  }

  std::shared_ptr<View> view() override { return now_; }

  Status commit(Yield& /*yield*/, const Writes& writes) override {
    if (now_.use_count() > 1) now_ = std::make_shared<MemoryView>(*now_);
    for (const auto& [key, value] : writes) {
      if (value) {
        now_->values[key] = *value;
      } else {
        now_->values.erase(key);
      }
    }
    return {};
  }

  Status flush(Yield& yield) override {
    Bytes backup(kChecksumBytes, '\0');
    for (const auto& [key, value] : now_->values) append_record(backup, key, value);
    store(backup.data(), crc32c(BytesView(backup).substr(kChecksumBytes)));
    backup_bytes_ = backup.size();
    Status done = write_synced_file(yield, world_.disk, kNextBackupFile, backup);
    if (done) done = world_.disk.rename(yield, kNextBackupFile, kBackupFile);
    return done ? world_.disk.sync_directory(yield, kBackupFolder) : done;
  }

  std::uint64_t flush_bytes() const override { return 2 * backup_bytes_; }

 private:
  World& world_;
  std::shared_ptr<MemoryView> now_ = std::make_shared<MemoryView>();
  std::uint64_t backup_bytes_ = 0;
};

}  // namespace

std::unique_ptr<StateStore> make_memory_store(World& world) {
  return std::make_unique<MemoryStore>(world);
}

}  // namespace plumbline::state_store
