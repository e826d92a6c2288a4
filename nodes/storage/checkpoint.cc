#include <algorithm>

#include "nodes/base/assert.h"
#include "nodes/base/crc32c.h"
#include "nodes/fiber/fiber.h"
#include "nodes/storage/database.h"
#include "nodes/storage/image_list.h"
#include "nodes/storage/keep_tables.h"
#include "nodes/storage/states.h"
#include "nodes/storage/status.h"

namespace plumbline::storage {
namespace {

constexpr const char* kTableChecksum = "FileChecksumCrc32c";

class Checkpoint final : public machine::Capture {
 public:
  Checkpoint(World& world, std::string links) : world_(world), links_(std::move(links)) {}
  ~Checkpoint() override {
    world_.workers.post(nullptr, [&disk = world_.disk, links = std::move(links_)] {
      // What stays because of an error is removed at the next start.
      static_cast<void>(remove_folder(Yield::never(), disk, links));
    });
  }
  Checkpoint(const Checkpoint&) = delete;
  Checkpoint& operator=(const Checkpoint&) = delete;

  // The files in the order of these calls, and then finish().
  Status add_table(const rocksdb::LiveFileStorageInfo& table) {
    if (table.file_checksum_func_name != kTableChecksum || table.file_checksum.size() != 4) {
      return Error{Errc::kInvalid, table.directory + "/" + table.relative_filename +
                                       " has no checksum that an image could contain"};
    }
    std::uint32_t checksum = 0;  // RocksDB stores the first byte first
    for (const char byte : table.file_checksum) {
      checksum = checksum << 8 | static_cast<unsigned char>(byte);
    }
    const std::string link = links_ + "/" + table.relative_filename;
    const Status linked =
        world_.disk.link(Yield::never(), table.directory + "/" + table.relative_filename, link);
    if (!linked) return linked;
    list_.push_back({table.relative_filename, table.size, checksum});
    parts_.push_back({.size = table.size, .link = link, .checksum = checksum});
    return {};
  }
  void add_content(const std::string& name, Bytes content) {
    list_.push_back({name, content.size(), crc32c(content)});
    parts_.push_back({.size = content.size()});
    parts_.back().content = std::move(content);
  }
  void finish() {
    Bytes list = encode_list(list_);
    Part& first = *parts_.insert(parts_.begin(), Part{.size = list.size()});
    first.content = std::move(list);
    for (const Part& part : parts_) bytes_ += part.size;
  }

  bool is_checkpoint() const override { return true; }
  std::uint64_t bytes() const override { return bytes_; }
  Result<Bytes> read(Yield& yield, std::uint64_t offset, std::size_t most) override {
    auto part = parts_.begin();
    for (; offset >= part->size; ++part) offset -= part->size;
    const std::size_t size = std::min<std::uint64_t>(most, part->size - offset);
    if (part->link.empty()) return part->content.substr(offset, size);
    if (const Status intact = verify(yield, *part); !intact) return intact.error();
    const auto file = world_.disk.open(yield, part->link, OpenMode::kRead);
    if (!file) return file.error();
    Bytes bytes(size, '\0');
    const auto count = (*file)->read(yield, offset, bytes);
    if (!count) return count.error();
    if (*count != size) return Error{Errc::kCorrupt, part->link + " is too short"};
    return bytes;
  }

 private:
  struct Part {
    std::uint64_t size = 0;
    std::string link = {};  // of a table; empty for `content`
    std::uint32_t checksum = 0;
    bool is_intact = false;
    Bytes content = {};
  };

  // A follower would refuse a damaged table each time. So it is found here, before it is sent.
  Status verify(Yield& yield, Part& part) {
    if (part.is_intact) return {};
    const auto file = world_.disk.open(yield, part.link, OpenMode::kRead);
    if (!file) return file.error();
    Bytes piece(std::min<std::uint64_t>(part.size, 1 << 20), '\0');
    std::uint32_t checksum = 0;
    for (std::uint64_t done = 0; done < part.size;) {
      const auto count = (*file)->read(yield, done, piece);
      if (!count) return count.error();
      if (*count == 0) break;
      checksum = crc32c(BytesView(piece).substr(0, *count), checksum);
      done += *count;
    }
    part.is_intact = checksum == part.checksum;
    return part.is_intact ? Status() : Error{Errc::kCorrupt, part.link + " is damaged"};
  }

  World& world_;
  std::string links_;
  std::vector<ImageFile> list_;
  std::vector<Part> parts_;
  std::uint64_t bytes_ = 0;
};

struct LiveFiles {
  std::vector<rocksdb::LiveFileStorageInfo> tables;
  std::string manifest_name;
  Bytes manifest;
};

std::string name_of_manifest(std::uint64_t number) {
  constexpr std::size_t kDigitsMin = 6;
  const std::string digits = std::to_string(number);
  return "MANIFEST-" + std::string(kDigitsMin - std::min(kDigitsMin, digits.size()), '0') + digits;
}

// Flushes first. The tables stay as long as `keep`.
//
// RocksDB lists the manifest of its last change, even if that change has failed. That file is then
// incomplete, or names tables that are gone. The manifest of the listed tables is the one in
// CURRENT, unless CURRENT is ahead of the list: then a job is just making a change.
Result<LiveFiles> live_files(const Database& database, const KeepTables& keep) {
  rocksdb::LiveFilesStorageInfoOptions with_checksums;
  with_checksums.include_checksum_info = true;
  rocksdb::Status found = keep.status();
  if (found.ok()) found = database.tables->flush();
  LiveFiles live;
  while (found.ok() && live.manifest_name.empty()) {
    std::vector<rocksdb::LiveFileStorageInfo> files;
    found = database.rocks->GetLiveFilesStorageInfo(with_checksums, &files);
    const std::uint64_t current = *database.current_manifest;
    live.tables.clear();
    for (rocksdb::LiveFileStorageInfo& file : files) {
      if (file.file_type == rocksdb::kDescriptorFile && current <= file.file_number)
        live.manifest_name = current == 0 ? database.old_manifest : name_of_manifest(current);
      if (file.file_type == rocksdb::kTableFile) live.tables.push_back(std::move(file));
    }
    PLUMB_ASSERT(current != 0 || !database.old_manifest.empty());
  }
  if (!found.ok()) return status_of(found, database.path).error();
  auto content = read_file(database.world.disk, database.path + "/" + live.manifest_name);
  if (!content) return content.error();
  live.manifest = std::move(*content);
  return live;
}

}  // namespace

Result<std::shared_ptr<machine::Capture>> make_checkpoint(const std::shared_ptr<Database>& database,
                                                          std::string links) {
  const KeepTables keep(*database->rocks);
  Result<LiveFiles> live = live_files(*database, keep);
  if (!live) return live.error();
  Disk& disk = database->world.disk;
  if (const Status made = disk.make_directory(Yield::never(), links); !made) return made.error();
  const auto image = std::make_shared<Checkpoint>(database->world, std::move(links));
  for (const rocksdb::LiveFileStorageInfo& table : live->tables) {
    if (const Status added = image->add_table(table); !added) return added.error();
  }
  image->add_content(live->manifest_name, std::move(live->manifest));
  image->add_content(kCurrent, live->manifest_name + "\n");
  image->finish();
  return std::shared_ptr<machine::Capture>(image);
}

Status link_state(const Database& database, const std::string& folder) {
  const KeepTables keep(*database.rocks);
  const Result<LiveFiles> live = live_files(database, keep);
  if (!live) return live.error();
  Disk& disk = database.world.disk;
  // Like a table, a manifest never changes (file_system.cc).
  std::vector<std::string> names{live->manifest_name};
  for (const auto& table : live->tables) names.push_back(table.relative_filename);
  for (const std::string& name : names) {
    Status linked = disk.link(Yield::never(), database.path + "/" + name, folder + "/" + name);
    if (!linked) return linked;
  }
  return mark_complete(Yield::never(), disk, folder, live->manifest_name + "\n");
}

}  // namespace plumbline::storage
