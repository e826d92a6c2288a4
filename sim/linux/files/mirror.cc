// The part of Mirror that reports changes. Its other parts are in mirror_*.cc.

#include "sim/linux/files/mirror.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>
#include <variant>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "sim/linux/debug/stacks.h"
#include "sim/linux/files/file_io.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

file_note::Attributes attributes_of(const RealFile& file) {
  const FileRecord& record = *file.record;
  file_note::Attributes all{
      file.status.st_mode, record.user, record.group, record.flags, record.modified,
      record.number,       {}};
  for (const auto& one : record.preallocated)
    all.preallocated.push_back({one.lower(), one.upper()});
  return all;
}

// Linux grants this lease only to the last open of a file. A mapping counts as one.
bool is_open_elsewhere(const Descriptor& file) {
  if (::fcntl(file.get(), F_SETLEASE, F_WRLCK) == 0) return false;
  require_of_machine(errno == EAGAIN, "take a lease, which shows whether a removed file is open");
  return true;
}

// Any change of attributes lets an overlay copy a file, which may then have another inode. A folder
// needs no copy. Returns false if the host cannot change the file.
bool raise_to_upper(RealFile& file, mode_t mode) {
  if (S_ISDIR(mode) && mode == file.status.st_mode)
    return ::access(file.handle.path().c_str(), W_OK) == 0 || errno != EROFS;
  const int result = S_ISLNK(mode) ? ::fchownat(file.handle.get(), "", 0, 0, AT_EMPTY_PATH)
                                   : ::chmod(file.handle.path().c_str(), mode & ALLPERMS);
  return result == 0 && ::fstat(file.handle.get(), &file.status) == 0;
}

}  // namespace

Mirror::Mirror(Host& host)
    : host(host),
      program(host.program),
      shared_memory_(find_file("/dev/shm").status.st_dev),
      roots_(host.roots),
      has_layout_(host.has_image() || (host.is_server() && !host.layout().mounts.empty())) {
  if (host.kernel.starts == 1) remove_records_of(host.node);
  for (const auto& [path, root] : roots_.all) {
    if (root.user == 0 && root.group == 0) continue;
    RealFile folder = find_file(path);
    add_record(folder) = {.user = root.user, .group = root.group, .node = host.node};
  }
}

// The files of /dev/shm stay until a loss of power.
Mirror::~Mirror() {
  remove_records_of(host.node, /*kept_device=*/shared_memory_);
  if (host.may_have_late_files) program.children.before_unseen_read = {};
}

void Mirror::follow_fork(const Renumbering& numbers) {
  shared_memory_ = numbers.device(shared_memory_);
  for (auto& [id, held] : held_) numbers.follow(held.file.status);
}

void Mirror::take(const Note& note) {
  std::visit([this](const auto& one) { on(one); }, file_note::ToSupervisor::decode(note));
}

void Mirror::on(const file_note::Mount& mount) {
  order_of_names_ = mount.order_of_names;
  reports_reads_ = mount.reports_reads;
  has_observer_ = mount.has_observer;
  writes_until_failure_ = mount.failing_write;
  fails_for_space_ = mount.fails_for_space;
  reports_callers_ = mount.reports_callers;
  host.may_have_late_files = mount.may_have_late_files;
  if (!mount.may_have_late_files) return;
  program.children.before_unseen_read = [this](const std::string& path) {
    if (!late_.empty()) fill_late(find_file(path));
  };
}

void Mirror::report_caller() {
  const auto running = program.threads.find(program.running_thread);
  if (running == program.threads.end()) return send(file_note::Caller{});
  send(file_note::Caller{frames_of(program, running->second, running->second.registers())});
}

void Mirror::on(const file_note::Condition& condition) {
  space.capacity = condition.capacity;
  space.is_full = condition.is_full;
  read_error_ppm_ = condition.read_error_ppm;
  write_error_ppm_ = condition.write_error_ppm;
}

void Mirror::report_space() {
  PLUMB_ASSERT(held_.size() >= std::max(mapped_.size(), nameless_.size()), "a file is not held");
  PLUMB_ASSERT(held_.size() <= mapped_.size() + nameless_.size(), "a file is held needlessly");
  if (host.is_server() && std::exchange(reported_space_, space.used()) != space.used())
    send(file_note::SpaceUsed{space.used()});
}

std::optional<std::string> Mirror::name_on_disk(const RealFile& file) const {
  return roots_.disk_path_of(file.path());
}

std::uint64_t Mirror::id_of(const RealFile& file) const {
  return file.record != nullptr && file.record->node == host.node ? file.record->id : 0;
}

bool Mirror::is_on_disk(const RealFile& file) const {
  return S_ISDIR(file.status.st_mode) ? name_on_disk(file).has_value() : id_of(file) != 0;
}

file_note::Target Mirror::target_of(const RealFile& file) const {
  const std::uint64_t id = id_of(file);
  return {id, id != 0 ? "" : name_on_disk(file).value()};
}

bool Mirror::is_stray(const RealFile& file) const {
  return host.is_server() && S_ISREG(file.status.st_mode) && file.status.st_nlink > 0 &&
         file.status.st_dev != shared_memory_ && id_of(file) == 0 && !name_on_disk(file) &&
         !roots_.is_in(DiskRoot::Kind::kMemory, file.path());
}

void Mirror::enter(RealFile& file, const std::string& name, const RealFile& folder,
                   bool is_of_machine, std::uint64_t wanted_number) {
  FileRecord& record = *file.record;
  PLUMB_ASSERT(record.id == 0 && record.number == 0, name);
  forget_closed_files();
  record.node = host.node;
  record.number = space.take_number(wanted_number);
  record.device = folder.status.st_dev;
  if (!S_ISDIR(file.status.st_mode)) record.id = ++last_id_;
  std::string bytes;
  if (S_ISLNK(file.status.st_mode)) bytes = std::filesystem::read_symlink(file.path());
  if (S_ISREG(file.status.st_mode) && file.status.st_size > 0) {
    bytes = read_bytes(file.reopen(O_RDONLY), 0, file.status.st_size);
    space.take(record, 0, std::ssize(bytes));
  }
  send(file_note::Create{{record.id, name}, attributes_of(file), std::move(bytes), is_of_machine});
}

void Mirror::report_new(RealFile& file, const RealFile& folder) {
  if (!is_on_disk(folder)) return track(file);
  const std::string name = name_on_disk(file).value_or("");
  enter(file, name, folder, /*is_of_machine=*/false);
  if (!name.empty()) return;
  hold_open(file);
  nameless_.insert(id_of(file));
}

void Mirror::adopt(RealFile& file, const std::string& name, std::uint64_t wanted_number) {
  const RealFile folder =
      S_ISDIR(file.status.st_mode) ? find_file(file.path()) : find_parent(file.path());
  enter(file, name, folder, /*is_of_machine=*/true, wanted_number);
}

void Mirror::copy_up(RealFile& file) {
  constexpr std::size_t kHeldMax = 1000;
  if (!file.exists() || file.record != nullptr) return;
  const std::string path = file.path();
  if (!roots_.is_in(DiskRoot::Kind::kOverlay, path)) return;
  const std::optional<LowerFile> lower = roots_.lower_file(path, file.status);
  const bool has_other_names = !S_ISDIR(file.status.st_mode) && file.status.st_nlink > 1;
  if (!raise_to_upper(file, lower ? lower->mode : file.status.st_mode)) return;
  FileRecord& record = add_record(file);
  if (lower) record = {.user = lower->user, .group = lower->group, .modified = lower->modified_ns};
  adopt(file, *roots_.disk_path_of(path), lower && !has_other_names ? lower->number : 0);
  if (record.id != 0 && copied_up_.size() < kHeldMax)
    copied_up_.emplace(record.id, ::fcntl(file.handle.get(), F_DUPFD_CLOEXEC, 0));
}

void Mirror::hide_lower(const RealFile& file, const std::string& path) {
  if (!file.exists() || !roots_.has_lower(path)) return;
  if (file.record != nullptr) return send(file_note::Whiteout{*roots_.disk_path_of(path)});
  warn_once(program, path + " belongs to another user, and returns when the host starts again");
}

void Mirror::track(RealFile& file) {
  if (has_layout_) copy_up(file);
  FileRecord& record = add_record(file);
  if (record.number != 0) return;
  const std::string path = file.path();
  if (file.status.st_dev == shared_memory_ || roots_.is_in(DiskRoot::Kind::kMemory, path))
    record.node = host.node;
  const std::optional<std::string> name = roots_.disk_path_of(path);
  if (name && !name->empty()) adopt(file, *name);
}

void Mirror::report_attributes(const RealFile& file) {
  if (is_on_disk(file)) send(file_note::SetAttributes{target_of(file), attributes_of(file)});
}

void Mirror::touch(RealFile& file) {
  if (file.record == nullptr) track(file);
  file.record->modified = program.scheduler.last_reading() + program.wall_offset;
  if (is_on_disk(file)) send(file_note::Touch{target_of(file), file.record->modified});
  if (is_stray(file)) send(file_note::StrayWrite{file.path()});
  if (has_inotify) program.scheduler.wake({Event::kFiles});
}

void Mirror::report_write(RealFile& file, std::int64_t offset, std::string bytes) {
  if (const std::uint64_t id = id_of(file); id != 0 && !bytes.empty()) {
    space.take(*file.record, offset, offset + std::ssize(bytes));
    forget_late(file, offset, offset + std::ssize(bytes));
    send(file_note::Write{id, offset, std::move(bytes), has_tag(file, kDirect)});
  }
  touch(file);
}

void Mirror::prepare_read(const RealFile& file, std::optional<std::int64_t> offset,
                          std::uint64_t size) {
  const std::uint64_t id = id_of(file);
  if (id == 0 || (!reports_reads_ && !late_.contains(id))) return;
  const std::int64_t from = offset ? *offset : position_of(file);
  if (from < 0 || from > file.status.st_size) return;
  const auto count = std::min(size, static_cast<std::uint64_t>(file.status.st_size - from));
  const std::int64_t to = from + static_cast<std::int64_t>(count);
  fill_late(file, from, to);
  if (reports_reads_) send(file_note::Read{id, {from, to}});
}

void Mirror::report_size(RealFile& file, std::int64_t size) {
  touch(file);
  const std::uint64_t id = id_of(file);
  if (id == 0) return;
  send(file_note::Resize{id, size});
  forget_late(file, size, INT64_MAX);
  if (size > file.status.st_size) return;
  const Blocks before = file.record->preallocated;
  space.give_back(*file.record, size);
  if (file.record->preallocated != before) report_attributes(file);
}

Mirror::Held& Mirror::hold_open(const RealFile& file) {
  const std::uint64_t id = id_of(file);
  PLUMB_ASSERT(id != 0 && S_ISREG(file.status.st_mode));
  if (!held_.contains(id))
    held_.emplace(id, Held{RealFile(::open(file.handle.path().c_str(), O_RDONLY | O_CLOEXEC))});
  return held_.at(id);
}

RealFile Mirror::find_held(ino_t inode) const {
  for (const auto& [id, held] : held_) {
    if (held.file.status.st_ino == inode) return find_file(held.file.handle.path());
  }
  return RealFile(-1);
}

void Mirror::release(const RealFile& file) {
  if (file.record == nullptr || file.record->node != host.node || file.record->number == 0) return;
  if (!S_ISDIR(file.status.st_mode) && file.status.st_nlink > 1) return;
  copied_up_.erase(file.record->id);
  if (S_ISREG(file.status.st_mode)) {
    hold_open(file);
    nameless_.insert(id_of(file));
    return forget_closed_files();
  }
  if (file.record->id != 0) send(file_note::Forget{std::exchange(file.record->id, 0)});
  space.give_back_number(std::exchange(file.record->number, 0));
}

void Mirror::forget_closed_files() {
  std::erase_if(nameless_, [this](std::uint64_t id) {
    RealFile& file = held_.at(id).file;
    ::fstat(file.handle.get(), &file.status);
    if (file.status.st_nlink > 0) {  // it was made with O_TMPFILE
      if (!mapped_.contains(id)) held_.erase(id);
      return true;
    }
    if (is_open_elsewhere(file.handle)) return false;
    // A loss of power may bring its name back.
    if (mapped_.contains(id)) report_changes(id, 0, INT64_MAX);
    send(file_note::Forget{id});
    space.give_back(*file.record, 0);
    space.give_back_number(file.record->number);
    remove_record(file.status);
    mapped_.erase(id);
    late_.erase(id);
    held_.erase(id);
    return true;
  });
}

std::int64_t Mirror::free_bytes() {
  forget_closed_files();
  return space.free_bytes();
}

std::int64_t Mirror::count_fitting(const RealFile& file, std::int64_t from, std::int64_t to) {
  if (id_of(file) == 0 || space.count_fitting(*file.record, from, to) == to - from)
    return to - from;
  forget_closed_files();
  return space.count_fitting(*file.record, from, to);
}

void Mirror::require_space(const RealFile& file, bool fits) {
  if (fits || !is_on_disk(file)) return;
  if (fails_for_space_) space.is_full = false;
  send(file_note::NoSpace{target_of(file)});
  throw CallError{ENOSPC};
}

bool Mirror::begin_write(const RealFile& file) {
  if (id_of(file) == 0 || writes_until_failure_-- != 0) return true;
  space.is_full = space.is_full || fails_for_space_;
  return fails_for_space_;
}

bool Mirror::draws_error(bool is_write) {
  const std::uint64_t ppm = is_write ? write_error_ppm_ : read_error_ppm_;
  return ppm > 0 && program.scheduler.draw() % 1'000'000 < ppm;
}

void Mirror::watch_pages(const RealFile& file) {
  if (is_stray(file)) stray_mappings_.insert(file.path());
  if (id_of(file) == 0) return;
  hold_open(file);
  mapped_.insert(id_of(file));
}

void Mirror::report_stray_mappings() {
  for (const std::string& path : stray_mappings_) {
    if (find_file(path).exists()) send(file_note::StrayWrite{path});
  }
}

void Mirror::report_pages(const RealFile& file, std::int64_t from, std::int64_t to) {
  const std::uint64_t id = id_of(file);
  if (!mapped_.contains(id)) return;
  report_changes(id, from, to);
  // The caller may change these pages, and a mapping may then bring back their former bytes.
  auto& hashes = held_.at(id).hashes;
  hashes.erase(hashes.upper_bound(from - kBlockBytes), hashes.lower_bound(to));
}

void Mirror::report_all_pages() {
  for (const std::uint64_t id : mapped_) report_changes(id, 0, INT64_MAX);
}

void Mirror::report_changes(std::uint64_t id, std::int64_t from, std::int64_t to) {
  Held& held = held_.at(id);
  const Descriptor& file = held.file.handle;
  bool is_first = true;
  for (std::int64_t at = from - from % kBlockBytes;
       at < to && (at = ::lseek(file.get(), at, SEEK_DATA)) >= 0 && at < to;) {
    const std::string piece =
        read_bytes(file, at, round_to_blocks(std::min(to - at, 16 * kBlockBytes)));
    for (std::size_t done = 0; done < piece.size(); done += kBlockBytes, at += kBlockBytes) {
      const std::string_view page = std::string_view(piece).substr(done, kBlockBytes);
      const std::uint64_t hash = hash_bytes(page);
      if (std::exchange(held.hashes[at], hash) == hash) continue;
      // A read of a hole gives it memory too.
      if (page.find_first_not_of('\0') != std::string_view::npos)
        space.take(*held.file.record, at, at + 1);
      send(file_note::MappedPage{id, at, std::string(page), std::exchange(is_first, false)});
    }
  }
}

}  // namespace plumbline::supervisor
