// The part of Mirror that makes the real files equal to the disk, at the start of a host.
//
// Invariant: no program of the host has run yet.

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "nodes/base/assert.h"
#include "sim/supervisor/traced/mirror.h"

namespace plumbline::programs::supervisor {
namespace {

// In HOST_FOLDERS, the machine may have something under this name.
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
  return ::mknod(path.c_str(), type | 0644, 0) == 0;
}

}  // namespace

void Mirror::on(const file_note::Restore& restore) {
  PLUMB_ASSERT(program.threads.empty());
  const std::string path = real_path_of(roots_, restore.path);
  const file_note::Attributes& attributes = restore.attributes;
  const auto check = [&](bool is_done) { require_of_machine(is_done, "restore " + path); };
  check(create_real(path, restore));
  if (attributes.mode != 0 && !S_ISLNK(attributes.mode))
    check(::chmod(path.c_str(), attributes.mode & ALLPERMS) == 0);
  RealFile file = find_file(path, /*follows_link=*/false);
  FileRecord& record = add_record(file) = {
      .user = attributes.user,
      .group = attributes.group,
      .flags = attributes.flags,
      .node = host.node,
      .id = restore.id,
      .number = space.take_number(attributes.number),
      .device = (restore.id == 0 ? file.status : find_parent(path).status).st_dev,
      .has_lost_pages = restore.has_lost_pages};
  if (attributes.modified_ns != 0) record.modified = attributes.modified_ns;
  if (restore.id != 0) restored_[restore.id] = path;
  last_id_ = std::max(last_id_, restore.id);
  if (!S_ISREG(file.status.st_mode)) return;
  const Descriptor writable = file.reopen(O_WRONLY);
  write_pieces(writable, restore.pieces);
  check(::ftruncate(writable.get(), restore.size) == 0);
  for (const auto [from, to] : restore.written) space.take(record, from, to);
  for (const auto [from, to] : attributes.preallocated)
    space.take(record, from, to, /*is_preallocated=*/true);
}

void Mirror::on(const file_note::Link& link) {
  PLUMB_ASSERT(program.threads.empty());
  const std::string path = real_path_of(roots_, link.path);
  clear_name(path);
  require_of_machine(::link(restored_.at(link.id).c_str(), path.c_str()) == 0, "restore " + path);
}

}  // namespace plumbline::programs::supervisor
