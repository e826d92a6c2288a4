#include "sim/supervisor/traced/mirror.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>

#include "nodes/base/hash.h"
#include "sim/supervisor/traced/disk_mounts.h"

namespace plumbline::programs::supervisor {
namespace {

// Hosts share some folders, and so the records.
std::map<std::pair<dev_t, ino_t>, FileRecord> file_records;

Descriptor reopen(const RealFile& file, int flags) {
  return Descriptor(::open(file.handle.path().c_str(), flags | O_CLOEXEC));
}

// In HOST_FOLDERS, the machine may have something under this name.
bool create_real(const std::string& path, const Note& note, const std::string& first_name) {
  std::error_code error;
  if (S_ISDIR(note.a) &&
      std::filesystem::is_directory(std::filesystem::symlink_status(path, error)))
    return true;
  std::filesystem::remove_all(path, error);
  if (FileVerb{note.verb} == FileVerb::kLink) return ::link(first_name.c_str(), path.c_str()) == 0;
  if (S_ISLNK(note.a)) return ::symlink(note.bytes.c_str(), path.c_str()) == 0;
  return (S_ISDIR(note.a) ? ::mkdir(path.c_str(), 0755) : ::mknod(path.c_str(), 0644, 0)) == 0;
}

}  // namespace

RealFile::RealFile(int descriptor) : handle(descriptor) {
  if (descriptor >= 0 && ::fstat(descriptor, &status) == 0) record = find_record(status);
}

std::string RealFile::path() const {
  std::error_code error;
  return status.st_nlink == 0 ? "" : std::filesystem::read_symlink(handle.path(), error).string();
}

RealFile find_file(const std::string& path, bool follows_link) {
  return RealFile(::open(path.c_str(), O_PATH | O_CLOEXEC | (follows_link ? 0 : O_NOFOLLOW)));
}

FileRecord* find_record(const struct stat& file) {
  const auto found = file_records.find({file.st_dev, file.st_ino});
  return found == file_records.end() ? nullptr : &found->second;
}

FileRecord& add_record(RealFile& file) {
  return *(file.record = &file_records[{file.status.st_dev, file.status.st_ino}]);
}

std::string read_bytes(const Descriptor& file, std::int64_t offset, std::int64_t size_max) {
  std::string bytes(size_max, '\0');
  const ssize_t size = ::pread(file.get(), bytes.data(), bytes.size(), offset);
  fail_unless(size >= 0, errno);
  bytes.resize(size);
  return bytes;
}

Mirror::Mirror(Host& host)
    : host(host),
      program(host.program),
      roots_(mount_disk(host)),
      shared_memory_(find_file("/dev/shm").status.st_dev) {
  if (host.kernel.starts == 1)
    std::erase_if(file_records, [&](const auto& one) { return one.second.node == host.node; });
}

// The files of /dev/shm stay until a loss of power.
Mirror::~Mirror() {
  std::erase_if(file_records, [&](const auto& one) {
    return one.second.node == host.node && one.first.first != shared_memory_;
  });
}

void Mirror::take(const Note& note) {
  switch (FileVerb{note.verb}) {
    case FileVerb::kDone:
      if (note.a != 0) failed_.insert(static_cast<ThreadId>(note.id));
      program.scheduler.wake({Event::kNote, static_cast<int>(note.topic), note.id});
      break;
    case FileVerb::kSpace:
      capacity_ = note.a;
      is_full_ = note.b != 0;
      break;
    case FileVerb::kErrors:
      read_error_ppm_ = note.a;
      write_error_ppm_ = note.b;
      break;
    default: restore(note);
  }
}

void Mirror::restore(const Note& note) {
  const FileVerb verb{note.verb};
  const std::string path =
      note.text.empty() ? restored_.at(note.id) : real_path_of(roots_, note.text);
  const auto check = [&](bool is_done) { require_of_machine(is_done, "restore " + path); };
  if (verb == FileVerb::kCreate || verb == FileVerb::kLink)
    check(create_real(path, note, restored_.emplace(note.id, path).first->second));
  RealFile file = find_file(path, /*follows_link=*/false);
  FileRecord& record = add_record(file);
  record.node = host.node;
  record.id = note.id;
  last_id_ = std::max(last_id_, note.id);
  switch (verb) {
    case FileVerb::kWrite:
      return check(::pwrite(reopen(file, O_WRONLY).get(), note.bytes.data(), note.bytes.size(),
                            note.a) == std::ssize(note.bytes));
    case FileVerb::kReserve: return reserve(file, note.a);
    case FileVerb::kResize: return check(::truncate(path.c_str(), note.a) == 0);
    case FileVerb::kMode:
      record.flags = static_cast<unsigned>(note.b);
      return check(S_ISLNK(note.a) || ::chmod(path.c_str(), note.a & ALLPERMS) == 0);
    case FileVerb::kOwner:
      record.user = static_cast<unsigned>(note.a);
      record.group = static_cast<unsigned>(note.b);
      break;
    case FileVerb::kTime: record.modified = note.a; break;
    default: break;
  }
}

std::optional<std::string> Mirror::name_on_disk(const RealFile& file) const {
  return disk_path_of(roots_, file.path());
}

std::uint64_t Mirror::id_of(const RealFile& file) const {
  return file.record != nullptr && file.record->node == host.node ? file.record->id : 0;
}

bool Mirror::is_on_disk(const RealFile& file) const {
  return S_ISDIR(file.status.st_mode) ? name_on_disk(file).has_value() : id_of(file) != 0;
}

bool Mirror::is_stray(const RealFile& file) const {
  return host.is_server() && S_ISREG(file.status.st_mode) && file.status.st_nlink > 0 &&
         file.status.st_dev != shared_memory_ && id_of(file) == 0 && !name_on_disk(file);
}

void Mirror::track(RealFile& file) {
  if (id_of(file) != 0) return;
  FileRecord& record = add_record(file);
  const bool is_known = record.node == host.node;
  const std::optional<std::string> name = name_on_disk(file);
  if (name || file.status.st_dev == shared_memory_) record.node = host.node;
  const mode_t mode = file.status.st_mode;
  if (!name || (S_ISDIR(mode) ? is_known : !S_ISREG(mode) && !S_ISLNK(mode))) return;
  std::string bytes;
  if (S_ISLNK(mode)) bytes = std::filesystem::read_symlink(file.path());
  if (S_ISREG(mode) && file.status.st_size > 0)
    bytes = read_bytes(reopen(file, O_RDONLY), 0, file.status.st_size);
  if (!S_ISDIR(mode)) record.id = ++last_id_;
  reserve(file, std::ssize(bytes));
  host.notes.push_back(file_note(FileVerb::kCreate, record.id, *name, mode & S_IFMT, 0, bytes));
  send(FileVerb::kMode, file, mode, record.flags);
  send(FileVerb::kOwner, file, record.user, record.group);
  send(FileVerb::kTime, file, record.modified);
}

void Mirror::send(FileVerb verb, const RealFile& file, std::int64_t a, std::int64_t b,
                  std::string bytes) {
  if (!is_on_disk(file)) return;
  const std::uint64_t id = id_of(file);
  if (mapped_.contains(id) && (verb == FileVerb::kWrite || verb == FileVerb::kResize)) {
    auto& hashes = mapped_.at(id).hashes;
    hashes.erase(
        hashes.upper_bound(a - kBlockBytes),
        verb == FileVerb::kResize ? hashes.end() : hashes.lower_bound(a + std::ssize(bytes)));
  }
  host.notes.push_back(
      file_note(verb, id, id != 0 ? "" : *name_on_disk(file), a, b, std::move(bytes)));
}

void Mirror::touch(RealFile& file, std::optional<Nanos> time) {
  if (file.record == nullptr) track(file);
  file.record->modified = time.value_or(program.scheduler.last_reading() + program.wall_offset);
  send(FileVerb::kTime, file, file.record->modified);
  if (is_stray(file)) host.notes.push_back(file_note(FileVerb::kStrayWrite, 0, file.path()));
  program.scheduler.count_progress();
  if (has_inotify) program.scheduler.wake({Event::kFiles});
}

void Mirror::report_size(RealFile& file, std::int64_t size) {
  touch(file);
  send(FileVerb::kResize, file, size);
}

void Mirror::free_after(const RealFile& file, std::int64_t size) {
  if (size >= file.record->reserved) return;
  used_ -= std::exchange(file.record->reserved, 0);
  reserve(file, size);
}

void Mirror::release(const RealFile& file) {
  if (id_of(file) == 0 || file.status.st_nlink > 1) return;
  send(FileVerb::kForget, file);
  mapped_.erase(std::exchange(file.record->id, 0));
  free_after(file, 0);
}

std::int64_t Mirror::free_bytes() const {
  return is_full_ || used_ > capacity_ ? 0 : (capacity_ - used_) / kBlockBytes * kBlockBytes;
}

std::int64_t Mirror::size_max(const RealFile& file) const {
  return id_of(file) == 0 ? INT64_MAX : file.record->reserved + free_bytes();
}

void Mirror::reserve(const RealFile& file, std::int64_t size) {
  if (id_of(file) == 0 || size <= file.record->reserved) return;
  const std::int64_t rounded = round_to_blocks(size);
  used_ += rounded - std::exchange(file.record->reserved, rounded);
}

void Mirror::require_space(const RealFile& file, bool fits) {
  if (fits || !is_on_disk(file)) return;
  send(FileVerb::kFull, file);
  throw CallError{ENOSPC};
}

bool Mirror::draws_error(bool is_write) {
  const std::uint64_t ppm = is_write ? write_error_ppm_ : read_error_ppm_;
  return ppm > 0 && program.scheduler.draw() % 1'000'000 < ppm;
}

void Mirror::ask(Thread& thread, Note note, std::function<void()> next) {
  note.b = thread.id;
  program.scheduler.wait(
      {Event::kNote, static_cast<int>(note.topic), static_cast<Word>(thread.id)});
  host.notes.push_back(std::move(note));
  thread.waits_for_disk = true;
  thread.on_wake = [this, &thread, next = std::move(next)](WokenBy) {
    thread.waits_for_disk = false;
    fail_unless(failed_.erase(thread.id) == 0, EIO);
    if (next) next();
  };
}

void Mirror::sync(Thread& thread, const RealFile& file, bool is_data_only) {
  if (!is_on_disk(file)) return;
  const std::uint64_t id = id_of(file);
  if (mapped_.contains(id)) report_pages(id, mapped_.at(id));
  ask(thread, file_note(FileVerb::kSync, id, id != 0 ? "" : *name_on_disk(file), is_data_only));
}

void Mirror::sync_all(Thread& thread) {
  report_all_pages();
  ask(thread, file_note(FileVerb::kSyncAll, 0));
}

void Mirror::watch_pages(const RealFile& file) {
  const std::uint64_t id = id_of(file);
  if (id != 0) mapped_.emplace(id, Mapped{reopen(file, O_RDONLY)});
  if (is_stray(file)) stray_mappings_.insert(file.path());
}

void Mirror::report_stray_mappings() {
  for (const std::string& path : stray_mappings_) {
    if (find_file(path).exists()) host.notes.push_back(file_note(FileVerb::kStrayWrite, 0, path));
  }
}

void Mirror::report_all_pages() {
  for (auto& [id, mapped] : mapped_) report_pages(id, mapped);
}

void Mirror::report_pages(std::uint64_t id, Mapped& mapped) {
  for (std::int64_t at = 0; (at = ::lseek(mapped.file.get(), at, SEEK_DATA)) >= 0;) {
    const std::string piece = read_bytes(mapped.file, at, 16 * kBlockBytes);
    for (std::size_t done = 0; done < piece.size(); done += kBlockBytes, at += kBlockBytes) {
      const std::string_view page = std::string_view(piece).substr(done, kBlockBytes);
      const std::uint64_t hash = hash_bytes(page);
      if (std::exchange(mapped.hashes[at], hash) == hash) continue;
      host.notes.push_back(file_note(FileVerb::kPage, id, "", at, 0, std::string(page)));
    }
  }
}

}  // namespace plumbline::programs::supervisor
