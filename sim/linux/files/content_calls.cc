// Reads, writes and syncs of regular files, and the options of their descriptors.
//
// Invariants: the supervisor makes each write to a file with a record. The kernel makes no sync,
// because it might wait for the machine's disk.

#include <fcntl.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <optional>

#include "sim/linux/files/file_io.h"
#include "sim/linux/files/file_model.h"
#include "sim/linux/files/transfer.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

bool has_flags(const Call& call) {
  return call.number == SYS_preadv2 || call.number == SYS_pwritev2;
}

bool has_offset(const Call& call) {
  if (has_flags(call)) return static_cast<off_t>(call.args[3]) != -1;
  return call.number == SYS_pread64 || call.number == SYS_preadv || call.number == SYS_pwrite64 ||
         call.number == SYS_pwritev;
}

Access access_of(const Transfer& transfer) {
  constexpr Word kSizeMax = 0x7fff'f000;  // of Linux
  const Call& call = transfer.call;
  const int flags = has_flags(call) ? call.int_arg(5) : 0;
  require_known_flags(flags);
  return {has_offset(call) ? std::optional<off_t>(call.args[3]) : std::nullopt,
          static_cast<off_t>(std::min(size_of(transfer), kSizeMax)), flags};
}

bool write_file(Mirror& mirror, Thread& thread, const Call& call) {
  RealFile file = borrow_file(mirror.program, thread, call.int_arg(0));
  if (file.record == nullptr) return has_offset(call);
  const Transfer transfer = transfer_of(mirror.program, thread, call, /*is_write=*/true);
  const Access access = access_of(transfer);
  require_aligned(file, access, alignment_of(transfer.buffers));
  const PlannedWrite write =
      write_bytes(mirror, thread.process, file, access, gather(thread, transfer, 0, access.size));
  finish_write(mirror, thread, file, call.int_arg(0), write);
  return true;
}

// The kernel makes the read, so this looks at the file only if something may be special.
bool check_read(Mirror& mirror, Thread& thread, const Call& call) {
  if (!mirror.must_see_reads() && !mirror.has_direct_files && !has_flags(call)) return false;
  const RealFile file = borrow_file(mirror.program, thread, call.int_arg(0));
  if (!file.exists()) return false;
  const Transfer transfer = transfer_of(mirror.program, thread, call, /*is_write=*/false);
  const Access access = access_of(transfer);
  if (access.offset.value_or(position_of(file)) < file.status.st_size)
    require_aligned(file, access, alignment_of(transfer.buffers));
  fail_read_by_chance(mirror, file, access.offset);
  mirror.prepare_read(file, access.offset, access.size);
  // All bytes are in memory, so the flags mean nothing. Some kernels refuse them for such a file.
  const auto read = [&thread, call](const file_note::Done& /*done*/) {
    if (has_flags(call)) thread.complete(call.with(5, 0));
  };
  if (has_tag(file, kDirect) && file.record->has_lost_pages) {
    mirror.request_eviction(file, mirror.hold(thread, read));
    return true;
  }
  read({});
  return has_flags(call);
}

void sync_file(Mirror& mirror, Thread& thread, const Call& call) {
  const RealFile file = find_file(mirror.program, thread, call, {.folder = 0});
  fail_unless(file.exists(), EBADF);
  const int flags = ::fcntl(mirror.program.copy_of(thread, call.int_arg(0))->get(), F_GETFL);
  fail_unless((flags & O_PATH) == 0, EBADF);
  thread.answer(0);
  if (call.number != SYS_syncfs) {
    fail_unless(S_ISREG(file.status.st_mode) || S_ISDIR(file.status.st_mode), EINVAL);
    mirror.sync(thread, file, {.is_data_only = call.number == SYS_fdatasync}, call.int_arg(0));
  } else if (mirror.is_on_disk(file)) {
    mirror.sync_all(thread);
  }
  if (mirror.host.is_server()) return;
  for (std::int64_t server = 1; server <= mirror.host.servers; ++server) {
    if (file.path().starts_with(folder_of_host(server) + "/"))
      mirror.ask(thread, file_note::SyncServers{server});
  }
}

// The pages of a failed sync are clean, so this advice drops them.
void drop_cache(Mirror& mirror, Thread& thread, const Call& call) {
  mirror.program.scheduler.make_call_instant();
  const RealFile file = borrow_file(mirror.program, thread, call.int_arg(0));
  if (mirror.id_of(file) != 0 && file.record->has_lost_pages)
    mirror.request_eviction(file, mirror.hold(thread));
}

bool handle_status_flags(Mirror& mirror, Thread& thread, const Call& call) {
  const bool is_get = call.int_arg(1) == F_GETFL;
  if (is_get) mirror.program.scheduler.make_call_instant();
  const bool wants_direct = call.int_arg(1) == F_SETFL && (call.args[2] & O_DIRECT) != 0;
  if (!wants_direct && (!mirror.has_direct_files || (!is_get && call.int_arg(1) != F_SETFL)))
    return is_get;
  RealFile file = borrow_file(mirror.program, thread, call.int_arg(0));
  if (!file.exists()) return is_get;
  if (is_get) {
    thread.answer(::fcntl(file.handle.get(), F_GETFL) | (has_tag(file, kDirect) ? O_DIRECT : 0));
  } else if (thread.complete(call.with(2, call.args[2] & ~Word{O_DIRECT})) == 0) {
    set_direct(mirror, file, wants_direct);
  }
  return true;
}

}  // namespace

void set_direct(Mirror& mirror, const RealFile& file, bool is_direct) {
  if (file.record == nullptr) return;  // it is the machine's, and never written
  mirror.has_direct_files = true;
  set_tag(file, kDirect, is_direct);
}

bool handle_content_call(Mirror& mirror, Thread& thread, const Call& call) {
  switch (call.number) {
    case SYS_read:
    case SYS_readv:
    case SYS_pread64:
    case SYS_preadv:
    case SYS_preadv2: return check_read(mirror, thread, call);
    case SYS_write:
    case SYS_writev:
    case SYS_pwrite64:
    case SYS_pwritev:
    case SYS_pwritev2: return write_file(mirror, thread, call);
    case SYS_fcntl: return handle_status_flags(mirror, thread, call);
    case SYS_fadvise64: drop_cache(mirror, thread, call); break;
    case SYS_fsync:
    case SYS_fdatasync:
    case SYS_syncfs: sync_file(mirror, thread, call); break;
    case SYS_sync:
      thread.answer(0);
      if (mirror.host.is_server()) {
        mirror.sync_all(thread);
      } else {
        mirror.ask(thread, file_note::SyncServers{0});
      }
      break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
