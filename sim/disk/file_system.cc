#include "sim/disk/file_system.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "nodes/base/hash.h"
#include "sim/disk/disk.h"
#include "sim/disk/disk_records.h"
#include "sim/disk/journal.h"
#include "sim/machine.h"
#include "sim/runtime.h"
#include "sim/trace/text_mask.h"

namespace plumbline::sim {
namespace {

constexpr trace::Kind kSyncAll{"disk.sync_all", "syncs all files"};
constexpr trace::Kind kWriteBack{"disk.write_back", "the kernel writes {a} files to the disk"};
constexpr trace::Kind kExchange{"disk.exchange", "exchanges {a:name} and {b:name}"};
constexpr trace::Kind kPunch{"disk.punch", "clears {c} bytes of {a:name} at {b}"};

using Kind = FileCall::Kind;

// The sectors that the sync still writes.
std::function<bool(std::uint64_t)> spared_by(CallFailure::Kind kind,
                                             const Inode::SyncPoint& point) {
  using enum CallFailure::Kind;
  if (kind == kSyncLosesAll) return [](std::uint64_t) { return false; };
  const auto& lost = kind == kSyncLosesFirstPage ? point.pages.front() : point.pages.back();
  return [page = lost.page](std::uint64_t sector) { return sector / kSectorsPerPage != page; };
}

}  // namespace

FileSystem::FileSystem(World& world)
    : disk_(dynamic_cast<SimDisk&>(world.disk)),
      state_(disk_.machine_.disk),
      journal_(state_.use_journal(disk_.engine_.options.disk.file_system)) {}

std::uint64_t FileSystem::capacity() const { return disk_.machine_.disk_capacity; }

void FileSystem::set_used_bytes(std::uint64_t bytes) const { journal_.used_bytes = bytes; }

bool FileSystem::has_unsynced_bytes() const { return journal_.has_unsynced_bytes(); }

// POSIX promises nothing about the passing of time.
bool FileSystem::needs_write_back() const {
  return journal_.is_ordered() && !journal_.is_empty(state_);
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

void FileSystem::announce(const FileCall& call) const {
  if (observer_) observer_(call);
}

void FileSystem::change(NameChange change) {
  state_.change(std::move(change));
  crash_if_armed();
}

Name FileSystem::create(const std::string& path, bool is_directory, Attributes attributes) {
  Name name{is_directory ? nullptr : state_.make_inode(path),
            std::make_shared<Attributes>(std::move(attributes))};
  if (path.empty()) return name;
  announce({is_directory ? Kind::kMakeFolder : Kind::kCreate, path});
  if (!is_directory) journal_.note_creation(state_, name);
  disk_.tell(is_directory ? disk_records::kMakeDirectory : disk_records::kCreate,
             name_in_trace(path));
  change({0, "", path, name});
  return name;
}

Name FileSystem::adopt(const std::string& path, const std::string* bytes, Attributes attributes) {
  Name name{bytes == nullptr ? nullptr : state_.make_inode(path),
            std::make_shared<Attributes>(std::move(attributes))};
  if (bytes != nullptr) {
    name.file->write(0, *bytes);
    name.file->finish_sync(name.file->begin_sync());
  }
  // The name cannot overtake an earlier change of itself.
  const bool is_first = std::ranges::none_of(state_.pending_, [&](const NameChange& one) {
    return one.added == path || one.removed == path;
  });
  state_.change({0, "", path, name});
  if (is_first) state_.apply_early(state_.pending_.size() - 1);
  return name;
}

void FileSystem::link(const std::string& path, const Name& file) {
  const std::string old_path = state_.path_of(*file.file);
  announce({Kind::kLink, old_path, path});
  const std::uint64_t first = name_in_trace(old_path);
  disk_.tell(disk_records::kHardLink, first, name_in_trace(path));
  change({0, "", path, file});
}

void FileSystem::remove(const std::string& path) {
  if (!state_.names().contains(path)) return;
  announce({Kind::kRemove, path});
  disk_.tell(disk_records::kRemove, name_in_trace(path));
  change({0, path, "", {}});
}

void FileSystem::rename(const std::string& from, const std::string& to, bool is_exchange) {
  const Names& names = state_.names();
  if (!names.contains(from))
    return is_exchange && names.contains(to) ? rename(to, from) : remove(to);
  is_exchange = is_exchange && names.contains(to);
  announce({Kind::kRename, from, to});
  const std::uint64_t first = name_in_trace(from);
  disk_.tell(is_exchange ? kExchange : disk_records::kRename, first, name_in_trace(to));
  change({0, from, to, names.at(from), is_exchange ? std::optional(names.at(to)) : std::nullopt});
}

void FileSystem::write(const Name& file, std::string_view path, std::uint64_t offset,
                       BytesView bytes, WriteMode mode) {
  const bool is_mapped = mode == WriteMode::kMapped;
  if (observer_ && !is_mapped) {
    const auto last = file.file->pages().find((offset + bytes.size() - 1) / kPageBytes);
    const bool allocates = last == file.file->pages().end() || last->second.cached == nullptr;
    announce({Kind::kWrite, std::string(path), "", file.file->id(), offset, bytes.size(), writes_++,
              allocates});
  }
  journal_.note_write(state_, file, offset, offset + bytes.size(), is_mapped);
  if (!disk_.damage_write(*file.file, offset, bytes)) file.file->write(offset, bytes);
  if (!bytes.empty()) journal_.finish_write(file, offset, offset + bytes.size(), mode);
  disk_.tell(disk_records::kWrite, name_in_trace(path), offset, bytes.size(), hash_payload(bytes));
  crash_if_armed();
}

void FileSystem::announce_stores(const Name& file, const std::string& path) const {
  announce({.kind = Kind::kWrite, .path = path, .file = file.file->id(), .is_mapped = true});
}

void FileSystem::resize(const Name& file, std::string_view path, std::uint64_t size) {
  const std::uint64_t old_size = file.file->size();
  if (size == old_size) return;
  announce({Kind::kResize, std::string(path), "", file.file->id(), 0, size});
  // ext4 grows a file of fallocate in steps, and XFS first writes what was appended.
  if (size > old_size) journal_.note_size(state_, file, size);
  if (journal_.is_ordered()) journal_.cut(state_, file, std::string(path), size, size);
  journal_.note_resize(file);
  file.file->resize(size);
  disk_.tell(disk_records::kResize, name_in_trace(path), size);
  crash_if_armed();
}

void FileSystem::allocate(const Name& file, std::string_view path, std::uint64_t size) {
  if (size > file.file->size()) {
    resize(file, path, size);
  } else {
    journal_.note_size(state_, file, size);
  }
}

void FileSystem::punch(const Name& file, std::string_view path, std::uint64_t from,
                       std::uint64_t to) {
  to = std::min(to, file.file->size());
  if (from >= to) return;
  announce({Kind::kWrite, std::string(path), "", file.file->id(), from, to - from});
  journal_.note_punch(state_, file, from, to);
  file.file->clear(from, to);
  disk_.tell(kPunch, name_in_trace(path), from, to - from);
  crash_if_armed();
}

// ext4 and XFS move blocks, and so the bytes that were durable are so before and after the change.
void FileSystem::replace_end(const Name& file, std::string_view path, std::uint64_t offset,
                             std::uint64_t size, const Pieces& pieces) {
  Inode& inode = *file.file;
  announce({Kind::kResize, std::string(path), "", inode.id(), 0, size});
  journal_.note_size(state_, file, inode.size());
  if (journal_.is_ordered()) journal_.cut(state_, file, std::string(path), offset, size);
  journal_.note_resize(file);
  inode.resize(offset);
  for (const auto& [at, bytes] : pieces) inode.write(at, bytes);
  inode.resize(size);
  if (journal_.is_ordered()) {
    Inode::SyncPoint moved = inode.begin_sync(offset, size);
    moved.size = inode.durable_size();  // until the cut is committed
    inode.finish_sync(moved);
  }
  disk_.tell(disk_records::kResize, name_in_trace(path), size);
  crash_if_armed();
}

void FileSystem::change_attributes(const Name& file, std::string_view path, Attributes attributes) {
  if (file.attributes == nullptr) return;  // the root, or a name that the port Disk has made
  announce({Kind::kAttributes, std::string(path)});
  journal_.note_attributes(state_, file, std::string(path));
  *file.attributes = std::move(attributes);
}

void FileSystem::evict(const Name& file, std::string_view path) {
  file.file->evict_lost();
  disk_.tell(disk_records::kEvicted, name_in_trace(path));
}

void FileSystem::record_failure(Failure failure, std::string_view path, std::uint64_t offset,
                                std::uint64_t count) {
  const trace::Kind& kind = failure == Failure::kFull   ? disk_records::kFull
                            : failure == Failure::kRead ? disk_records::kReadFailed
                                                        : disk_records::kWriteFailed;
  if (failure != Failure::kRead) announce({Kind::kWrite, std::string(path), "", 0, offset, count});
  disk_.tell(kind, name_in_trace(path), offset, 0, count);
}

bool FileSystem::wait(Yield& yield, std::string_view path, bool is_sync) {
  const SimDisk::Subject subject{is_sync ? SimDisk::Call::kSync : SimDisk::Call::kWrite,
                                 hash_name(path), UINT64_MAX};
  return disk_.begin(yield, subject, disk_.key_of(subject), 1, [](std::uint64_t) {});
}

void FileSystem::commit(const Name& file, const std::string& path, bool is_data_only,
                        std::uint64_t last) {
  if (journal_.is_ordered()) return journal_.commit(state_, last);
  if (!is_data_only) journal_.commit_attributes(file, last);
  if (file.is_directory()) state_.sync_directory(path, last);
}

Status FileSystem::sync(Yield& yield, const Name& file, const std::string& path,
                        const Scope& scope) {
  Inode* const inode = file.file.get();
  const bool is_data_only = scope.is_data_only && inode != nullptr;
  std::uint64_t last = is_data_only ? 0 : journal_.last_change_of(state_, file, path);
  Inode::SyncPoint point;
  if (inode != nullptr) {
    point = journal_.begin_sync(*inode, scope.from, scope.to);
    last = std::max(last, journal_.needed_for_data(*inode, point));
  }
  const std::uint64_t direct_writes = journal_.count_direct_writes();
  const auto store = [&](const std::function<void()>& write) {
    commit(file, path, is_data_only, last);
    if (inode == nullptr) return;
    // The sync of a range may be that of a direct write, which needs no flush of the device.
    if (scope.to >= INT64_MAX) journal_.flush_device(direct_writes);
    write();
    // A cut during the sync has taken over its pages and its size.
    if (journal_.is_ordered()) journal_.commit(state_, journal_.last_cut_of(*inode));
    journal_.note_sync(*inode, point);
  };
  FileCall call{inode != nullptr ? Kind::kSync : Kind::kSyncFolder, path};
  if (inode != nullptr) call.file = inode->id();
  call.size = point.pages.size() * kPageBytes;
  call.is_of_range = scope.to < INT64_MAX;
  const auto before_effect = [&]() -> SimDisk::Spared {
    if (!point.pages.empty()) call.number = syncs_++;
    announce(call);
    return failure_ && failure_->number == call.number && call.number >= 0
               ? spared_by(failure_->kind, point)
               : nullptr;
  };
  if (inode != nullptr && (!point.pages.empty() || point.size != inode->durable_size())) {
    Status status = disk_.sync(yield, *inode, name_in_trace(path), point, store, before_effect);
    if (!status && status.error().code == Errc::kIo) journal_.note_failure(file, point);
    return status;
  }
  if (!wait(yield, path, /*is_sync=*/journal_.has_pending(state_, last))) return Errc::kIo;
  announce(call);
  if (disk_.machine_.runtime->ending()) return Errc::kCrashed;
  if (!disk_.machine_.disk_faults.lying_sync) store([&] { inode->finish_sync(point); });
  disk_.tell(inode != nullptr ? disk_records::kSync : disk_records::kSyncDirectory,
             name_in_trace(path), point.size);
  return {};
}

void FileSystem::sync_all(Yield& yield) {
  if (!wait(yield, "", /*is_sync=*/true)) return;
  announce({Kind::kSyncAll, ""});
  if (disk_.machine_.runtime->ending()) return;
  disk_.tell(kSyncAll, 0);
  if (!disk_.machine_.disk_faults.lying_sync) journal_.write_back(state_, /*is_everything=*/true);
}

void FileSystem::write_back() {
  const std::size_t count = journal_.write_back(state_, /*is_everything=*/false);
  if (count > 0) disk_.tell(kWriteBack, count);
}

}  // namespace plumbline::sim
