// The part of Mirror that makes the real files equal to the disk, at the start of a host.
//
// Invariant: no program of the host sees a byte of a file before the real file has it.

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <optional>

#include "nodes/base/assert.h"
#include "sim/linux/files/mirror.h"

namespace plumbline::supervisor {
namespace {

// A late file gets its bytes in aligned pieces. Larger notes would need new memory each time.
constexpr std::int64_t kLatePieceBytes = 64 << 10;

// The image or the machine may have something under this name.
void clear_name(const std::string& path) {
  std::error_code missing;
  std::filesystem::remove_all(path, missing);
}

bool create_real(const std::string& path, const file_note::Restore& note) {
  std::error_code missing;
  if (note.id == 0 && is_directory(std::filesystem::symlink_status(path, missing))) return true;
  clear_name(path);
  const mode_t type = note.attributes.mode & S_IFMT;
  if (note.id == 0) return ::mkdir(path.c_str(), 0755) == 0;
  if (type == S_IFLNK) return ::symlink(note.pieces.at(0).bytes.c_str(), path.c_str()) == 0;
  // A file that is a mount of its own cannot be removed.
  return ::mknod(path.c_str(), type | 0644, 0) == 0 || ::truncate(path.c_str(), 0) == 0;
}

}  // namespace

void Mirror::on(const file_note::Whiteout& whiteout) {
  PLUMB_ASSERT(program.threads.empty() || host.first_use);
  const std::optional<std::string> path = roots_.real_path_of(whiteout.path);
  // Linux before 6.6 could not create the folder again. Each name in it has its own whiteout.
  if (path &&
      !(whiteout.has_folder && S_ISDIR(find_file(*path, /*follows_link=*/false).status.st_mode)))
    clear_name(*path);
}

void Mirror::on(const file_note::Restore& restore) {
  PLUMB_ASSERT(program.threads.empty() || host.first_use);
  last_id_ = std::max(last_id_, restore.id);
  const std::string path = roots_.real_path_of(restore.path).value_or("");
  if (path.empty()) return;
  const file_note::Attributes& attributes = restore.attributes;
  const auto check = [&](bool is_done) { require_of_machine(is_done, "restore " + path); };
  check(create_real(path, restore));
  if (attributes.mode == 0 && restore.id == 0 && roots_.is_of_layout(path)) return;  // unchanged
  RealFile file = find_file(path, /*follows_link=*/false);
  if (attributes.mode != 0 && attributes.mode != file.status.st_mode && !S_ISLNK(attributes.mode))
    check(::chmod(path.c_str(), attributes.mode & ALLPERMS) == 0);
  FileRecord& record = add_record(file) = {
      .user = attributes.user,
      .group = attributes.group,
      .flags = attributes.flags,
      .node = host.node,
      .id = restore.id,
      .number = space.take_number(attributes.number),
      .device = (restore.id == 0 ? file.status : find_parent(path).status).st_dev,
      .has_lost_pages = restore.has_lost_pages};
  if (attributes.modified_ns != 0 || roots_.is_of_layout(path))
    record.modified = attributes.modified_ns;
  if (restore.id != 0) restored_[restore.id] = path;
  if (!S_ISREG(file.status.st_mode)) return;
  const Descriptor writable = file.reopen(O_WRONLY);
  write_pieces(writable, restore.pieces);
  check(::ftruncate(writable.get(), restore.size) == 0);
  // A write clears these bits.
  if (attributes.mode & (S_ISUID | S_ISGID))
    check(::fchmod(writable.get(), attributes.mode & ALLPERMS) == 0);
  for (const auto [from, to] : restore.written) space.take(record, from, to);
  if (restore.is_late) late_[restore.id] = record.blocks & Blocks::interval_type(0, restore.size);
  for (const auto [from, to] : attributes.preallocated)
    space.take(record, from, to, /*is_preallocated=*/true);
}

void Mirror::on(const file_note::Link& link) {
  PLUMB_ASSERT(program.threads.empty() || host.first_use);
  const std::string path = roots_.real_path_of(link.path).value_or("");
  if (path.empty() || !restored_.contains(link.id)) return;  // it is the disk of another layout
  clear_name(path);
  require_of_machine(::link(restored_.at(link.id).c_str(), path.c_str()) == 0, "restore " + path);
}

void Mirror::on(const file_note::Contents&) { PLUMB_ASSERT(false, "nobody has asked for these"); }

void Mirror::fill_late(const RealFile& file, std::int64_t from, std::int64_t to) {
  const std::uint64_t id = id_of(file);
  std::optional<Descriptor> writable;
  for (from -= from % kLatePieceBytes; late_.contains(id) && from < to;) {
    const auto missing = late_.at(id).lower_bound({from, INT64_MAX});
    if (missing == late_.at(id).end() || missing->lower() >= to) return;
    from = std::max(from, missing->lower());
    const file_note::Extent piece{
        from, std::min(missing->upper(), from - from % kLatePieceBytes + kLatePieceBytes)};
    send_notes(STDIN_FILENO, {file_note::ToSimulator::encode(file_note::AskContents{id, piece})});
    const std::vector<Note> answer = receive_notes(STDIN_FILENO);
    require_of_machine(!answer.empty(), "reach the simulator");
    if (!writable) writable = file.reopen(O_WRONLY);
    write_pieces(*writable,
                 file_note::ToSupervisor::decode_as<file_note::Contents>(answer.front()).pieces);
    forget_late(file, piece.from, piece.to);
    from = piece.to;
  }
}

void Mirror::fill_watched(const RealFile& file) {
  if (late_.empty()) return;
  fill_late(file);
  std::error_code is_no_folder;
  for (const auto& entry : std::filesystem::directory_iterator(file.handle.path(), is_no_folder))
    fill_late(find_file(entry.path(), /*follows_link=*/false));
}

void Mirror::forget_late(const RealFile& file, std::int64_t from, std::int64_t to) {
  const auto late = late_.find(id_of(file));
  if (late != late_.end() && (late->second -= Blocks::interval_type(from, to)).empty())
    late_.erase(late);
}

}  // namespace plumbline::supervisor
