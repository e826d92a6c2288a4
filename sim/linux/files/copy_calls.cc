// sendfile, copy_file_range, splice, tee and vmsplice, between files and pipes.
//
// Invariant: bytes leave a pipe only when they have reached their target.

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <optional>

#include "sim/linux/files/file_io.h"
#include "sim/linux/files/file_model.h"
#include "sim/linux/supervisor/call_table.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

struct CopyEnd {
  int descriptor;
  Word offset_address;  // or 0 for the descriptor's position

  std::optional<off_t> offset(const Thread& thread) const {
    return offset_address != 0 ? std::optional(thread.load<off_t>(offset_address)) : std::nullopt;
  }
};

bool copy_range(Mirror& mirror, Thread& thread, CopyEnd from, CopyEnd to, Word size_max) {
  RealFile target = borrow_file(mirror.program, thread, to.descriptor);
  if (target.record == nullptr) return false;
  const RealFile source(borrow_descriptor(mirror.program, thread, from.descriptor));
  fail_unless(S_ISREG(source.status.st_mode), source.exists() ? EINVAL : EBADF);
  const off_t start = from.offset(thread).value_or(position_of(source));
  const std::optional<off_t> at = to.offset(thread);
  const auto wanted = static_cast<off_t>(
      std::min<Word>(size_max, std::max(source.status.st_size - start, off_t{4096})));
  fail_read_by_chance(mirror, source, start);
  mirror.prepare_read(source, start, wanted);
  std::string bytes = read_bytes(source.handle, start, wanted);
  const Access access{at, std::ssize(bytes)};
  const PlannedWrite write = write_bytes(mirror, thread.process, target, access, std::move(bytes));
  if (from.offset_address == 0) ::lseek(source.handle.get(), write.size, SEEK_CUR);
  thread.store(from.offset_address, start + write.size);
  thread.store(to.offset_address, at.value_or(0) + write.size);
  finish_write(mirror, thread, target, to.descriptor, write);
  return true;
}

// The supervisor takes the bytes of these from the program's memory, or gives them its own.
bool is_plain(const Program& program, const Thread& thread, int descriptor) {
  const OpenFile file = program.streams.look_up(thread.tid(), descriptor);
  return file.socket == 0 &&
         (file.kind == FileKind::kMayBlock || file.kind == FileKind::kNeverBlocks ||
          file.kind == FileKind::kRecords);
}

// The thread repeats its call when the pipe that has stopped it is ready.
void wait_for_pipe(Program& program, Thread& thread, int from, int to, Word flags) {
  pollfd input{program.copy_of(thread, from)->get(), POLLIN, 0};
  const pollfd awaited =
      ::poll(&input, 1, 0) == 0 ? pollfd{from, POLLIN, 0} : pollfd{to, POLLOUT, 0};
  const int status = ::fcntl(program.copy_of(thread, awaited.fd)->get(), F_GETFL);
  fail_unless((flags & SPLICE_F_NONBLOCK) == 0 && (status & O_NONBLOCK) == 0, EAGAIN);
  thread.attempt({SYS_pause});
  wait_for_files(program, thread, {awaited});
}

// The supervisor makes the call with copies of the descriptors, because in an attempt the kernel
// would see a signal before it moves a byte.
void splice_pipe(Mirror& mirror, Thread& thread, const Call& call, CopyEnd from, CopyEnd to) {
  Program& program = mirror.program;
  if (!is_plain(program, thread, from.descriptor) || !is_plain(program, thread, to.descriptor)) {
    return fail_and_log(program, thread, EINVAL,
                        refused(name_of_call(call.number) + " for a standard stream or a socket",
                                "it fails, and so programs use read and write"));
  }
  const bool is_tee = call.number == SYS_tee;
  Word size = call.args[is_tee ? 2 : 4];
  const Word flags = call.args[is_tee ? 3 : 5];
  const RealFile source(borrow_descriptor(program, thread, from.descriptor));
  RealFile target(borrow_descriptor(program, thread, to.descriptor));
  std::optional<off_t> in = from.offset(thread), out = to.offset(thread);
  fail_read_by_chance(mirror, source, in);
  mirror.prepare_read(source, in, size);
  std::optional<PlannedWrite> write;
  if (int waiting = 0; !is_tee && S_ISREG(target.status.st_mode) && target.record != nullptr &&
                       S_ISFIFO(source.status.st_mode) &&
                       ::ioctl(source.handle.get(), FIONREAD, &waiting) == 0 && waiting > 0) {
    const auto wanted = static_cast<off_t>(std::min<Word>(size, waiting));
    size = write.emplace(plan_write(mirror, thread.process, target, {out, wanted})).size;
  }
  const auto at_once = static_cast<unsigned>(flags | SPLICE_F_NONBLOCK);
  const long moved = is_tee ? ::tee(source.handle.get(), target.handle.get(), size, at_once)
                            : ::splice(source.handle.get(), in ? &*in : nullptr,
                                       target.handle.get(), out ? &*out : nullptr, size, at_once);
  const int error = moved < 0 ? errno : 0;
  if (error == EAGAIN) return wait_for_pipe(program, thread, from.descriptor, to.descriptor, flags);
  if (error == EPIPE) signal_process(program, thread.process, SIGPIPE);
  fail_unless(error == 0, error);
  thread.store(from.offset_address, in.value_or(0));
  thread.store(to.offset_address, out.value_or(0));
  program.scheduler.wake({Event::kFiles});
  if (!write) return finish_write(mirror, thread, target, -1, {0, moved, false, false});
  write->size = moved;
  mirror.report_write(target, write->offset,
                      read_bytes(target.reopen(O_RDONLY), write->offset, moved));
  finish_write(mirror, thread, target, to.descriptor, *write);
}

// A copy of the pages has the same effect, unless the program changes them too early.
void splice_memory(Program& program, Thread& thread, const Call& call) {
  const int pipe = call.int_arg(0);
  fail_unless(program.streams.look_up(thread.tid(), pipe).pipe != 0, EBADF);
  const int copy = program.copy_of(thread, pipe)->get();
  const bool is_write = (::fcntl(copy, F_GETFL) & O_ACCMODE) != O_RDONLY;
  pollfd ready{copy, static_cast<short>(is_write ? POLLOUT : POLLIN), 0};
  fail_unless((call.args[3] & SPLICE_F_NONBLOCK) == 0 || ::poll(&ready, 1, 0) > 0, EAGAIN);
  handle_file_call(program, thread, {is_write ? SYS_writev : SYS_readv, call.args});
}

}  // namespace

bool handle_copy_call(Mirror& mirror, Thread& thread, const Call& call) {
  const auto& args = call.args;
  const CopyEnd from{call.int_arg(0), args[1]}, to{call.int_arg(2), args[3]};
  switch (call.number) {
    case SYS_sendfile:
      return copy_range(mirror, thread, {call.int_arg(1), args[2]}, {call.int_arg(0), 0}, args[3]);
    case SYS_copy_file_range:
      fail_unless(copy_range(mirror, thread, from, to, args[4]), EINVAL);
      break;
    case SYS_splice: splice_pipe(mirror, thread, call, from, to); break;
    case SYS_tee:
      splice_pipe(mirror, thread, call, {from.descriptor, 0}, {call.int_arg(1), 0});
      break;
    case SYS_vmsplice: splice_memory(mirror.program, thread, call); break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
