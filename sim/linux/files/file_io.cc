#include "sim/linux/files/file_io.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <utility>

#include "nodes/base/assert.h"
#include "sim/linux/files/linux_fs.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {

int require_writable(const RealFile& file) {
  const int flags = ::fcntl(file.handle.get(), F_GETFL);
  fail_unless((flags & O_ACCMODE) != O_RDONLY, EBADF);
  return flags;
}

void require_known_flags(int flags) {
  fail_unless((flags & ~(RWF_HIPRI | RWF_DSYNC | RWF_SYNC | RWF_NOWAIT | RWF_APPEND)) == 0,
              EOPNOTSUPP);
}

void require_aligned(const RealFile& file, const Access& access, Word bits) {
  constexpr Word kSectorBytes = 512;
  if (access.size == 0 || !has_tag(file, kDirect)) return;
  const off_t offset = access.offset ? *access.offset : position_of(file);
  fail_unless((bits | static_cast<Word>(offset)) % kSectorBytes == 0, EINVAL);
}

off_t require_size(Program& program, ThreadId process, off_t needed) {
  rlimit limit{RLIM_INFINITY, RLIM_INFINITY};
  ::prlimit(program.real_pids.at(process), RLIMIT_FSIZE, nullptr, &limit);
  if (std::cmp_greater(needed, limit.rlim_cur)) signal_process(program, process, SIGXFSZ);
  const auto size_max = static_cast<off_t>(std::min<rlim_t>(limit.rlim_cur, kFileBytesMax));
  fail_unless(needed <= size_max, EFBIG);
  return size_max;
}

PlannedWrite plan_write(Mirror& mirror, ThreadId process, const RealFile& file,
                        const Access& access) {
  fail_unless(access.offset.value_or(0) >= 0 && access.offset < INT64_MAX - access.size, EINVAL);
  const int flags = require_writable(file);
  if (access.size == 0) return {};
  const bool appends = (flags & O_APPEND) != 0 || (access.flags & RWF_APPEND) != 0;
  const off_t offset = appends         ? file.status.st_size
                       : access.offset ? *access.offset
                                       : position_of(file);
  const off_t end =
      std::min(offset + access.size, require_size(mirror.program, process, offset + 1));
  const bool may_succeed = mirror.begin_write(file);
  const off_t size = mirror.count_fitting(file, offset, end);
  mirror.require_space(file, size > 0);
  if (!mirror.is_on_disk(file)) return {offset, size, false, false};
  if (!may_succeed || mirror.draws_error(/*is_write=*/true)) {
    mirror.send(file_note::WriteFailed{mirror.id_of(file), offset, size});
    throw CallError{EIO};
  }
  mirror.report_pages(file, offset, offset + size);
  const bool syncs_all = (flags & O_SYNC) == O_SYNC || (access.flags & RWF_SYNC) != 0;
  const bool syncs_data = (flags & O_DSYNC) != 0 || (access.flags & RWF_DSYNC) != 0 ||
                          (file.record->flags & FS_SYNC_FL) != 0;
  return {offset, size, syncs_all || syncs_data, !syncs_all};
}

PlannedWrite write_bytes(Mirror& mirror, ThreadId process, RealFile& file, const Access& access,
                         std::string bytes) {
  PLUMB_ASSERT(access.size == std::ssize(bytes));
  PlannedWrite write = plan_write(mirror, process, file, access);
  if (write.size == 0) return write;
  const int real = file.handle.get();
  if (!access.offset && (access.flags & RWF_APPEND) != 0) ::lseek(real, write.offset, SEEK_SET);
  write.size = access.offset ? ::pwrite(real, bytes.data(), write.size, write.offset)
                             : ::write(real, bytes.data(), write.size);
  if (write.size < 0 && errno == ENOSPC && !mirror.roots().is_in_memory(file.status.st_dev))
    require_of_machine(false, "keep the files of the hosts in memory");
  fail_unless(write.size >= 0, errno);
  bytes.resize(write.size);
  if (file.record != nullptr) mirror.report_write(file, write.offset, std::move(bytes));
  return write;
}

void finish_write(Mirror& mirror, Thread& thread, const RealFile& file, int descriptor,
                  const PlannedWrite& write) {
  thread.answer(write.size);
  if (write.size == 0) return;
  mirror.program.scheduler.count_progress();
  if (write.needs_sync) mirror.sync(thread, file, write.scope(), descriptor);
}

void fail_read_by_chance(Mirror& mirror, const RealFile& file, std::optional<off_t> offset) {
  if (mirror.id_of(file) == 0 || !mirror.draws_error(/*is_write=*/false)) return;
  mirror.send(file_note::ReadFailed{mirror.id_of(file), offset ? *offset : position_of(file)});
  throw CallError{EIO};
}

}  // namespace plumbline::supervisor
