#include <fcntl.h>
#include <fmt/format.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <string>
#include <utility>

#include "sim/supervisor/traced/calls.h"
#include "sim/supervisor/traced/disk_mounts.h"
#include "sim/supervisor/traced/file_model.h"
#include "sim/supervisor/traced/linux_fs.h"
#include "sim/supervisor/traced/transfer.h"

namespace plumbline::programs::supervisor {
namespace {

constexpr off_t kCopyBytesMax = 1 << 20;

// The thread's open file, if it is a regular one with a record.
std::optional<RealFile> borrow_file(Program& program, const Thread& thread, int descriptor) {
  const OpenFile open = program.streams.look_up(thread.tid(), descriptor);
  if (open.pipe != 0 || open.socket != 0) return std::nullopt;
  RealFile file(borrow_descriptor(program, thread, descriptor));
  if (file.record == nullptr || !S_ISREG(file.status.st_mode)) return std::nullopt;
  return file;
}

int flags_for_writing(const RealFile& file) {
  const int flags = ::fcntl(file.handle.get(), F_GETFL);
  fail_unless((flags & O_ACCMODE) != O_RDONLY, EBADF);
  return flags;
}

off_t position_of(const RealFile& file) { return ::lseek(file.handle.get(), 0, SEEK_CUR); }

// Writes as many bytes as fit, and answers the call with their number.
off_t write_bytes(Mirror& mirror, Thread& thread, RealFile& file, std::optional<off_t> at,
                  std::string bytes) {
  fail_unless(at.value_or(0) >= 0, EINVAL);
  const int flags = flags_for_writing(file);
  thread.answer(0);
  if (bytes.empty()) return 0;
  const off_t offset = flags & O_APPEND ? file.status.st_size : at ? *at : position_of(file);
  off_t size = std::min(std::ssize(bytes), mirror.size_max(file) - offset);
  mirror.require_space(file, size > 0);
  if (mirror.is_on_disk(file) && mirror.draws_error(/*is_write=*/true)) {
    mirror.send(FileVerb::kWriteFailed, file, offset, size);
    throw CallError{EIO};
  }
  size = at ? ::pwrite(file.handle.get(), bytes.data(), size, offset)
            : ::write(file.handle.get(), bytes.data(), size);
  if (size < 0 && errno == ENOSPC)
    require_of_machine(false, "keep the files of the hosts in memory");
  fail_unless(size >= 0, errno);
  bytes.resize(size);
  mirror.reserve(file, offset + size);
  mirror.send(FileVerb::kWrite, file, offset, 0, std::move(bytes));
  mirror.touch(file);
  thread.answer(size);
  if ((flags & O_DSYNC) != 0 || (file.record->flags & FS_SYNC_FL) != 0)
    mirror.sync(thread, file, /*is_data_only=*/(flags & O_SYNC) != O_SYNC);
  return size;
}

bool write_file(Mirror& mirror, Thread& thread, const Call& call) {
  const bool has_offset = call.number == SYS_pwrite64 || call.number == SYS_pwritev;
  std::optional<RealFile> file = borrow_file(mirror.program, thread, call.int_arg(0));
  if (!file) return has_offset;
  const Transfer transfer = transfer_of(mirror.program, thread, call, /*is_write=*/true);
  write_bytes(mirror, thread, *file, has_offset ? std::optional<off_t>(call.args[3]) : std::nullopt,
              gather(thread, transfer, 0, INT32_MAX));
  return true;
}

struct CopyEnd {
  int descriptor;
  Word offset;  // its address, or 0 for the descriptor's position
};

bool copy_range(Mirror& mirror, Thread& thread, CopyEnd from, CopyEnd to, Word size_max) {
  std::optional<RealFile> target = borrow_file(mirror.program, thread, to.descriptor);
  if (!target) return false;
  const RealFile source(borrow_descriptor(mirror.program, thread, from.descriptor));
  fail_unless(S_ISREG(source.status.st_mode), source.exists() ? EINVAL : EBADF);
  const off_t start = from.offset != 0 ? thread.load<off_t>(from.offset) : position_of(source);
  const auto at = to.offset != 0 ? std::optional(thread.load<off_t>(to.offset)) : std::nullopt;
  const auto wanted = static_cast<off_t>(
      std::min<Word>(size_max, std::max(source.status.st_size - start, off_t{4096})));
  const off_t size =
      write_bytes(mirror, thread, *target, at, read_bytes(source.handle, start, wanted));
  if (from.offset == 0) ::lseek(source.handle.get(), size, SEEK_CUR);
  thread.store(from.offset, start + size);
  thread.store(to.offset, at.value_or(0) + size);
  return true;
}

void truncate_file(Mirror& mirror, Thread& thread, const Call& call, const PathArgument& where) {
  const off_t old_size = find_file(mirror.program, thread, call, where).status.st_size;
  if (thread.complete(call) != 0) return;
  RealFile file = find_file(mirror.program, thread, call, where);
  if (file.status.st_nlink == 0) return;
  mirror.report_size(file, file.status.st_size);
  if (file.status.st_size <= old_size) mirror.free_after(file, file.status.st_size);
}

// Space is only counted. The kernel would fill memory with zeros.
void allocate(Mirror& mirror, Thread& thread, const Call& call) {
  constexpr int kPunch = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
  std::optional<RealFile> file = borrow_file(mirror.program, thread, call.int_arg(0));
  if (!file || !mirror.is_on_disk(*file)) return;
  const int mode = call.int_arg(1);
  const auto from = static_cast<off_t>(call.args[2]);
  const auto to = static_cast<off_t>(call.args[2] + call.args[3]);
  fail_unless(from >= 0 && to > from, EINVAL);
  flags_for_writing(*file);
  if (mode != kPunch && (mode & ~(FALLOC_FL_KEEP_SIZE | FALLOC_FL_ZERO_RANGE)) != 0)
    return fail_and_log(mirror.program, thread, EOPNOTSUPP,
                        refused(fmt::format("fallocate with mode {:#x}", mode), "it fails"));
  if (mode != kPunch) {
    mirror.require_space(*file, to <= mirror.size_max(*file));
    mirror.reserve(*file, to);
    mirror.send(FileVerb::kReserve, *file, to);
  }
  if (mode & ~FALLOC_FL_KEEP_SIZE) {
    ::fallocate(file->handle.get(), kPunch, from, to - from);
    for (off_t at = from, end = std::min(to, file->status.st_size); at < end; at += kCopyBytesMax)
      mirror.send(FileVerb::kWrite, *file, at, 0,
                  std::string(std::min(end - at, kCopyBytesMax), '\0'));
  }
  if ((mode & FALLOC_FL_KEEP_SIZE) == 0 && to > file->status.st_size &&
      ::ftruncate(file->handle.get(), to) == 0)
    mirror.report_size(*file, to);
  thread.answer(0);
}

// The kernel makes none of these calls, because it might wait for the machine's disk.
void sync_file(Mirror& mirror, Thread& thread, const Call& call) {
  const RealFile file = find_file(mirror.program, thread, call, {.folder = 0});
  fail_unless(file.exists(), EBADF);
  thread.answer(0);
  if (call.number != SYS_syncfs) {
    fail_unless(S_ISREG(file.status.st_mode) || S_ISDIR(file.status.st_mode), EINVAL);
    mirror.sync(thread, file, call.number == SYS_fdatasync);
  } else if (mirror.is_on_disk(file)) {
    mirror.sync_all(thread);
  }
  if (mirror.host.is_server()) return;
  for (std::int64_t server = 1; server <= mirror.host.servers; ++server) {
    if (file.path().starts_with(folder_of_host(server) + "/"))
      mirror.ask(thread, file_note(FileVerb::kSyncServers, 0, "", server));
  }
}

void fail_read_by_chance(Mirror& mirror, const Thread& thread, const Call& call) {
  if (!mirror.draws_error(/*is_write=*/false)) return;
  const std::optional<RealFile> file = borrow_file(mirror.program, thread, call.int_arg(0));
  if (!file || !mirror.is_on_disk(*file)) return;
  const bool has_offset = call.number == SYS_pread64 || call.number == SYS_preadv;
  mirror.send(FileVerb::kReadFailed, *file,
              has_offset ? static_cast<off_t>(call.args[3]) : position_of(*file));
  throw CallError{EIO};
}

}  // namespace

bool handle_content_call(Mirror& mirror, Thread& thread, const Call& call) {
  const auto& args = call.args;
  switch (call.number) {
    case SYS_read:
    case SYS_readv:
    case SYS_pread64:
    case SYS_preadv: fail_read_by_chance(mirror, thread, call); return false;
    case SYS_write:
    case SYS_writev:
    case SYS_pwrite64:
    case SYS_pwritev: return write_file(mirror, thread, call);
    case SYS_sendfile:
      return copy_range(mirror, thread, {call.int_arg(1), args[2]}, {call.int_arg(0), 0}, args[3]);
    case SYS_copy_file_range:
      fail_unless(copy_range(mirror, thread, {call.int_arg(0), args[1]}, {call.int_arg(2), args[3]},
                             args[4]),
                  EINVAL);
      break;
    case SYS_truncate: truncate_file(mirror, thread, call, {.path = 0}); break;
    case SYS_ftruncate: truncate_file(mirror, thread, call, {.folder = 0}); break;
    case SYS_fallocate: allocate(mirror, thread, call); break;
    case SYS_fsync:
    case SYS_fdatasync:
    case SYS_syncfs: sync_file(mirror, thread, call); break;
    case SYS_sync:
      thread.answer(0);
      mirror.host.is_server() ? mirror.sync_all(thread)
                              : mirror.ask(thread, file_note(FileVerb::kSyncServers, 0));
      break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::programs::supervisor
