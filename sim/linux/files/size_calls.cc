// truncate and fallocate.
//
// Invariant: space is only counted, because the kernel would fill memory with zeros.

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <vector>

#include "sim/linux/files/file_io.h"
#include "sim/linux/files/file_model.h"
#include "sim/linux/files/linux_fs.h"
#include "sim/linux/machine/split_overlay.h"

namespace plumbline::supervisor {
namespace {

constexpr int kPunchHole = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;

void truncate_file(Mirror& mirror, Thread& thread, const Call& call, const PathArgument& where) {
  const auto size = static_cast<off_t>(call.args[1]);
  RealFile before = find_file(mirror.program, thread, call, where);
  mirror.copy_up(before);
  fail_unless(size <= kFileBytesMax || !mirror.is_on_disk(before), EFBIG);
  if (size >= 0) mirror.report_pages(before, size);
  const long result = thread.complete(call);
  check_change(mirror.roots(), before.handle.path(), result);
  if (result != 0) return;
  RealFile file = find_file(mirror.program, thread, call, where);
  if (file.record == nullptr && file.status.st_nlink == 0) return;  // of memfd_create
  file.status.st_size = before.status.st_size;
  mirror.report_size(file, size);
  mirror.program.scheduler.count_progress();
  if (file.record->flags & FS_SYNC_FL) mirror.sync(thread, file);
}

void clear_range(Mirror& mirror, const RealFile& file, off_t from, off_t to) {
  mirror.report_pages(file, from, to);
  ::fallocate(file.reopen(O_WRONLY).get(), kPunchHole, from, to - from);
  mirror.forget_late(file, from, to);
  mirror.send(file_note::Punch{mirror.id_of(file), {from, to}});
}

// Collapses or inserts a range.
void move_end(Mirror& mirror, RealFile& file, off_t from, off_t to) {
  const off_t old_size = file.status.st_size, size = old_size - from + to;
  fail_unless(from % kBlockBytes == 0 && to % kBlockBytes == 0 && from < old_size, EINVAL);
  fail_unless(size <= kFileBytesMax, EFBIG);
  const off_t first = std::min(from, to);
  mirror.report_pages(file, first);
  mirror.fill_late(file, first);
  std::vector<file_note::Piece> pieces = read_pieces(file.reopen(O_RDONLY), from, old_size);
  for (file_note::Piece& piece : pieces) piece.offset += to - from;
  const Descriptor writable = file.reopen(O_WRONLY);
  ::fallocate(writable.get(), kPunchHole, first, old_size - first);
  write_pieces(writable, pieces);
  fail_unless(::ftruncate(writable.get(), size) == 0, errno);
  mirror.space.shift(*file.record, from, to);
  mirror.send(file_note::ReplaceEnd{mirror.id_of(file), first, size, std::move(pieces)});
}

void reserve(Mirror& mirror, ThreadId process, RealFile& file, off_t from, off_t to,
             bool keeps_size) {
  const bool grows = !keeps_size && to > file.status.st_size;
  if (grows) require_size(mirror.program, process, to);
  mirror.require_space(file, mirror.count_fitting(file, from, to) == to - from);
  fail_unless(!grows || ::ftruncate(file.handle.get(), to) == 0, errno);
  mirror.space.take(*file.record, from, to, /*is_preallocated=*/true);
  if (!keeps_size) mirror.send(file_note::Allocate{mirror.id_of(file), to});
}

void allocate(Mirror& mirror, Thread& thread, const Call& call) {
  RealFile file = borrow_file(mirror.program, thread, call.int_arg(0));
  if (mirror.id_of(file) == 0) return;
  const int mode = call.int_arg(1);
  const auto from = static_cast<off_t>(call.args[2]), size = static_cast<off_t>(call.args[3]);
  fail_unless(from >= 0 && size > 0, EINVAL);
  require_writable(file);
  fail_unless(size <= kFileBytesMax - from, EFBIG);
  const off_t to = from + size;
  const Blocks preallocated = file.record->preallocated;
  if (mode == FALLOC_FL_COLLAPSE_RANGE) {
    move_end(mirror, file, to, from);
  } else if (mode == FALLOC_FL_INSERT_RANGE) {
    move_end(mirror, file, from, to);
  } else if (mode == kPunchHole) {
    punch_hole(mirror, file, from, to);
  } else {
    fail_unless((mode & ~(FALLOC_FL_KEEP_SIZE | FALLOC_FL_ZERO_RANGE)) == 0, EOPNOTSUPP);
    reserve(mirror, thread.process, file, from, to, (mode & FALLOC_FL_KEEP_SIZE) != 0);
    if ((mode & FALLOC_FL_ZERO_RANGE) != 0) clear_range(mirror, file, from, to);
  }
  if (file.record->preallocated != preallocated) mirror.report_attributes(file);
  mirror.touch(file);
  mirror.program.scheduler.count_progress();
  thread.answer(0);
}

}  // namespace

void punch_hole(Mirror& mirror, const RealFile& file, off_t from, off_t to) {
  clear_range(mirror, file, from, to);
  mirror.space.give_back(*file.record, from, to);
}

bool handle_size_call(Mirror& mirror, Thread& thread, const Call& call) {
  switch (call.number) {
    case SYS_truncate: truncate_file(mirror, thread, call, {.path = 0}); break;
    case SYS_ftruncate: truncate_file(mirror, thread, call, {.folder = 0}); break;
    case SYS_fallocate: allocate(mirror, thread, call); break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
