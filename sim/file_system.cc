#include "sim/file_system.h"

#include <algorithm>
#include <utility>

#include "nodes/base/hash.h"
#include "sim/disk.h"
#include "sim/disk_records.h"
#include "sim/machine.h"
#include "sim/runtime.h"

namespace plumbline::sim {
namespace {

constexpr trace::Kind kSyncAll{"disk.sync_all", "syncs all files"};
constexpr trace::Kind kWriteBack{"disk.write_back", "the kernel writes {a} files to the disk"};

void flush(Inode& file) { file.finish_sync(file.begin_sync()); }

// Whether the disk may have no block yet for this byte.
bool is_in_hole(const Inode& file, std::uint64_t offset) {
  Page page{};
  file.read_durable(offset - offset % kPageBytes, page);
  return page == Page{};
}

}  // namespace

FileSystem::FileSystem(World& world)
    : disk_(dynamic_cast<SimDisk&>(world.disk)), state_(disk_.machine_.disk) {
  state_.has_journal_ = true;
  for (const auto& file : state_.files()) {
    if (file->is_dirty()) dirty_[file->id()] = {file, disk_.engine_.now};
  }
}

std::uint64_t FileSystem::capacity() const { return disk_.machine_.disk_capacity; }

bool FileSystem::has_unsynced_bytes() const {
  return std::any_of(dirty_.begin(), dirty_.end(),
                     [](const auto& one) { return one.second.file->is_dirty(); });
}

std::uint64_t FileSystem::name_in_trace(std::string_view path) {
  return disk_.engine_.trace.name(path);
}

void FileSystem::crash_if_armed() {
  Machine& machine = disk_.machine_;
  if (machine.runtime->ending()) return;
  machine.dying = machine.take_crash_in_disk_call();
  if (!machine.dying) return;
  disk_.tell(disk_records::kCrashedInside, 1, 1);
  machine.runtime->stop();
}

void FileSystem::change(NameChange change) {
  state_.change(std::move(change));
  crash_if_armed();
}

Name FileSystem::create(const std::string& path, bool is_directory) {
  Name name{is_directory ? nullptr : state_.make_inode(path), std::make_shared<Attributes>()};
  disk_.tell(is_directory ? disk_records::kMakeDirectory : disk_records::kCreate,
             name_in_trace(path));
  change({0, "", path, name});
  return name;
}

void FileSystem::link(const std::string& path, const Name& file) {
  const std::uint64_t first = name_in_trace(state_.path_of(*file.file));
  disk_.tell(disk_records::kHardLink, first, name_in_trace(path));
  change({0, "", path, file});
}

void FileSystem::remove(const std::string& path) {
  if (!state_.names().contains(path)) return;
  const std::shared_ptr<Inode> file = state_.names().at(path).file;
  disk_.tell(disk_records::kRemove, name_in_trace(path));
  change({0, path, "", {}});
  if (file && state_.path_of(*file).empty()) dirty_.erase(file->id());
}

void FileSystem::rename(const std::string& from, const std::string& to) {
  if (!state_.names().contains(from)) return remove(to);
  const Name moved = state_.names().at(from);
  if (moved.file && state_.names().contains(to)) flush(*moved.file);
  const std::uint64_t first = name_in_trace(from);
  disk_.tell(disk_records::kRename, first, name_in_trace(to));
  change({0, from, to, moved});
}

void FileSystem::write(const Name& file, std::string_view path, std::uint64_t offset,
                       BytesView bytes) {
  Dirty& dirty =
      dirty_.insert({file.file->id(), {file.file, disk_.engine_.now + kDirtyMax}}).first->second;
  dirty.needs_blocks = dirty.needs_blocks || is_in_hole(*file.file, offset) ||
                       is_in_hole(*file.file, offset + bytes.size() - 1);
  if (!disk_.damage_write(*file.file, offset, bytes)) file.file->write(offset, bytes);
  disk_.tell(disk_records::kWrite, name_in_trace(path), offset, bytes.size(), hash_bytes(bytes));
  crash_if_armed();
}

void FileSystem::resize(const Name& file, std::string_view path, std::uint64_t size) {
  const std::uint64_t old_size = file.file->size(), reserved = file.file->reserved();
  file.file->resize_durably(size);
  file.file->reserve(size > old_size ? reserved : std::min(reserved, size));
  if (size == old_size) return;
  commit(state_.last_change());
  // ext4 does not delay the new bytes of a file that was emptied.
  if (size == 0) dirty_[file.file->id()] = {file.file, {}};
  disk_.tell(disk_records::kResize, name_in_trace(path), size);
  crash_if_armed();
}

void FileSystem::record_failure(Failure failure, std::string_view path, std::uint64_t offset,
                                std::uint64_t count) {
  const trace::Kind& kind = failure == Failure::kFull   ? disk_records::kFull
                            : failure == Failure::kRead ? disk_records::kReadFailed
                                                        : disk_records::kWriteFailed;
  disk_.tell(kind, name_in_trace(path), offset, 0, count);
}

void FileSystem::commit(std::uint64_t last_change) {
  write_back_until({});
  std::erase_if(state_.pending_, [&](const NameChange& change) {
    if (change.number <= last_change) DiskState::apply(state_.durable_names_, change);
    return change.number <= last_change;
  });
}

bool FileSystem::wait(Yield& yield, std::string_view path, bool is_sync) {
  const SimDisk::Subject subject{is_sync ? SimDisk::Call::kSync : SimDisk::Call::kWrite,
                                 hash_name(path), UINT64_MAX};
  return disk_.begin(yield, subject, disk_.key_of(subject), 1, [](std::uint64_t) {});
}

Status FileSystem::sync(Yield& yield, const Name& file, std::string_view path, bool is_data_only) {
  const std::uint64_t last_change = state_.last_change();
  Inode* const inode = file.file.get();
  bool commits = inode == nullptr ||
                 std::any_of(state_.pending_.begin(), state_.pending_.end(),
                             [&](const NameChange& one) { return one.meaning.file == file.file; });
  if (inode != nullptr && inode->is_dirty()) {
    commits = commits || !is_data_only || inode->size() != inode->durable_size() ||
              (dirty_.contains(inode->id()) && dirty_.at(inode->id()).needs_blocks);
    // A sync may store the new size although it fails, or although the node dies in it.
    const auto keep_order = [&, synced = inode->durable_size()](const Inode* grown) {
      if (grown->durable_size() != synced) commit(last_change);
    };
    const std::unique_ptr<Inode, decltype(keep_order)> at_end(inode, keep_order);
    // A failure also forgets the bytes of the other syncs in flight.
    std::uint64_t& failures = failed_syncs_[inode->id()];
    const std::uint64_t before = failures;
    if (!disk_.sync(yield, *inode, name_in_trace(path))) ++failures;
    if (failures != before) return Errc::kIo;
    if (!inode->is_dirty()) dirty_.erase(inode->id());
  } else {
    if (!wait(yield, path, /*is_sync=*/commits && !state_.pending_.empty())) return Errc::kIo;
    disk_.tell(inode ? disk_records::kSync : disk_records::kSyncDirectory, name_in_trace(path),
               inode ? inode->size() : 0);
  }
  if (commits && !disk_.machine_.disk_faults.lying_sync) commit(last_change);
  return {};
}

void FileSystem::sync_all(Yield& yield) {
  if (!wait(yield, "", /*is_sync=*/true)) return;
  disk_.tell(kSyncAll, 0);
  if (disk_.machine_.disk_faults.lying_sync) return;
  write_back_until(TrueTime::never());
  commit(state_.last_change());
}

void FileSystem::write_back() {
  write_back_until(disk_.engine_.now);
  commit(state_.last_change());
}

void FileSystem::write_back_until(TrueTime due) {
  const std::size_t count = std::erase_if(dirty_, [&](const auto& one) {
    const bool is_due = one.second.due <= due && one.second.file->size() > 0;
    if (is_due) flush(*one.second.file);
    return is_due;
  });
  if (count > 0) disk_.tell(kWriteBack, count);
}

}  // namespace plumbline::sim
