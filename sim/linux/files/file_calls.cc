#include <fcntl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <utility>

#include "sim/linux/files/transfer.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/linux_numbers.h"

namespace plumbline::supervisor {
namespace {

// The call for the next buffer after `done` bytes, if there is one.
std::optional<Call> rest_of(const Transfer& transfer, Word done) {
  const long number = !transfer.is_write ? SYS_recvfrom : transfer.flags ? SYS_sendto : SYS_write;
  for (const auto [address, size] : transfer.buffers) {
    if (done < size)
      return Call{number,
                  {transfer.call.args[0], address + done, size - done, transfer.flags.value_or(0)}};
    done -= size;
  }
  return std::nullopt;
}

Socket socket_of(const Program& program, const Transfer& transfer) {
  const auto found = program.sockets.find(transfer.file.socket);
  return found == program.sockets.end() ? Socket{} : found->second;
}

// An attempt ends where it would block, but these calls go on until they have moved all bytes.
bool must_move_all(const Program& program, const Transfer& transfer) {
  if (transfer.is_write) return transfer.file.pipe != 0 || transfer.file.socket != 0;
  const Word flags = transfer.flags.value_or(0);
  if ((flags & MSG_WAITALL) == 0 || !socket_of(program, transfer).is_stream) return false;
  if (flags & MSG_PEEK) throw refused("recv with MSG_PEEK and MSG_WAITALL", "use only one of them");
  return true;
}

// When the thread runs again, it goes on with its call, unless a timeout or a signal ends that.
void continue_later(Thread& thread, Word done, std::optional<Nanos> deadline) {
  thread.on_wake = [&thread, done, deadline](WokenBy cause) {
    const bool is_late = std::exchange(thread.blocked_on, -1) >= 0 && cause == WokenBy::kDeadline;
    if (done > 0 && (is_late || thread.has_signal())) return thread.answer(static_cast<long>(done));
    if (is_late) return thread.answer(-EAGAIN);
    thread.poll_deadline = deadline;
    thread.bytes_written = done;
    if (done > 0) thread.repeat();
  };
}

// The supervisor does not know which files are connected, so after a transfer each thread that is
// blocked on a file tries again. Returns the result of the attempt.
long move_bytes(Program& program, Thread& thread, const Transfer& transfer) {
  Scheduler& scheduler = program.scheduler;
  const Socket socket = socket_of(program, transfer);
  const Nanos timeout = transfer.is_write ? socket.send_timeout : socket.receive_timeout;
  std::optional<Nanos> deadline = std::exchange(thread.poll_deadline, {});
  if (!deadline && timeout > 0) deadline = scheduler.now() + timeout + kTimerSlack;
  Word done = std::exchange(thread.bytes_written, 0);
  const long result =
      thread.attempt(done == 0 ? transfer.call : rest_of(transfer, done).value_or(transfer.call));
  if (result == Tracee::kBlocked) {
    const short event = transfer.is_write ? POLLOUT : POLLIN;
    wait_for_files(program, thread, {{transfer.call.int_arg(0), event, 0}}, deadline);
    thread.blocked_on = transfer.call.int_arg(0);
    if (timeout > 0) fail_after_stop(program, thread, deadline);
    if (done > 0) thread.result_after_stop = done;
    continue_later(thread, done, deadline);
    return result;
  }
  if (result > 0 || (result == 0 && transfer.is_write)) scheduler.wake({Event::kFiles});
  scheduler.count_poll(result > 0);
  scheduler.yield();
  done += std::max(result, 0L);
  if (result > 0 && rest_of(transfer, done) && must_move_all(program, transfer)) {
    continue_later(thread, done, transfer.is_write ? std::nullopt : deadline);
  } else if (done > 0) {
    thread.answer(static_cast<long>(done));
  }
  return result;
}

// On a host, a plain read of a socket that need not wait saves the stop of an attempt.
bool receive_without_attempt(Program& program, Thread& thread, const Transfer& transfer) {
  const Call& call = transfer.call;
  const bool is_plain = call.number == SYS_read ||
                        (call.number == SYS_recvfrom && call.int_arg(3) == 0 && call.args[4] == 0);
  if (program.host == nullptr || transfer.file.socket == 0 || !is_plain || call.args[2] == 0)
    return false;
  const int copy = program.copy_of(thread, call.int_arg(0))->get();
  char bytes[64 << 10];
  // The bytes stay in the socket if there are too many, or if the thread's address is bad.
  const long size =
      ::recv(copy, bytes, std::min(call.args[2], sizeof bytes), MSG_DONTWAIT | MSG_PEEK);
  const long result = size < 0 ? -errno : size;
  if (size == 0 || size == sizeof bytes ||
      (result == -EAGAIN && (::fcntl(copy, F_GETFL) & O_NONBLOCK) == 0))
    return false;
  thread.poll_deadline.reset();
  if (size > 0) {
    thread.write(call.args[1], {bytes, static_cast<std::size_t>(size)});
    ::recv(copy, bytes, size, MSG_DONTWAIT);
    program.scheduler.wake({Event::kFiles});
  }
  program.scheduler.count_poll(size > 0);
  thread.answer(result);
  return true;
}

bool give_input(Program& program, Thread& thread, CommandId command, Buffer buffer) {
  const auto streams = program.streams.standard.find(command);
  if (streams == program.streams.standard.end()) return false;
  const std::string bytes = streams->second.take_input(buffer.size);
  if (bytes.empty()) return false;
  thread.write(buffer.address, bytes);
  thread.answer(std::ssize(bytes));
  program.scheduler.count_progress();
  return true;
}

// Like move_bytes(), but with half the stops, and other transfers do not wake the thread.
void read_input(Program& program, Thread& thread, CommandId command, const Call& call) {
  const Buffer buffer{call.args[1], call.args[2]};
  if (give_input(program, thread, command, buffer)) return program.scheduler.yield();
  if (thread.attempt(call) != Tracee::kBlocked) return program.scheduler.count_empty_poll();
  program.scheduler.wait({Event::kInput});
  thread.on_wake = [=, &program, &thread](WokenBy) {
    give_input(program, thread, command, buffer);
  };
}

// Reads a timerfd, or otherwise a signalfd, and corrects what the kernel has written.
void read_records(Program& program, Thread& thread, const Transfer& transfer, SignalTimer* timer) {
  if (transfer.buffers.size() != 1) throw refused("readv for a timerfd or a signalfd", "use read");
  const auto [address, room] = transfer.buffers[0];
  fail_unless(room >= sizeof(Word), EINVAL);
  const long size = move_bytes(program, thread, transfer);
  if (size <= 0) return;
  if (timer != nullptr) return thread.store(address, std::exchange(timer->expirations, 0));
  translate_signal_records(program, thread, address, size);
}

void handle_read(Program& program, Thread& thread, const Call& call) {
  const Transfer transfer = transfer_of(program, thread, call, false);
  const FileKind kind = transfer.file.kind;
  SignalTimer* const timer = find_timerfd(program, transfer.file);
  if (kind == FileKind::kStdin) program.scheduler.end_start();
  if (kind == FileKind::kRandom) {
    long total = 0;
    for (const auto [address, size] : transfer.buffers)
      total += write_random(program, thread, address, size);
    thread.answer(total);
  } else if (kind == FileKind::kStdin && call.number == SYS_read) {
    read_input(program, thread, transfer.file.command, call);
  } else if (kind == FileKind::kSignals || timer != nullptr) {
    read_records(program, thread, transfer, timer);
  } else if (kind != FileKind::kNeverBlocks) {
    if (!receive_without_attempt(program, thread, transfer)) move_bytes(program, thread, transfer);
  } else {
    // So that one more library causes no nap.
    if (program.scheduler.is_starting() || program.host != nullptr)
      program.scheduler.count_progress();
    // The interrupt of Tracee::run() would cut a read of /dev/zero short.
    if (transfer.file.is_device) thread.on_wake = [&thread](WokenBy) { thread.finish(); };
  }
}

void take_output(Program& program, Thread& thread, const Transfer& transfer) {
  constexpr Word kPieceMax = 1 << 20;
  const bool is_log = transfer.file.kind != FileKind::kStdout;
  Word total = 0;
  for (const Buffer& buffer : transfer.buffers) {
    for (Word at = 0; at < buffer.size; at += kPieceMax) {
      std::string piece(std::min(buffer.size - at, kPieceMax), '\0');
      thread.read(buffer.address + at, piece.data(), piece.size());
      program.pass_output(transfer.file.command, transfer.file.kind, std::move(piece));
    }
    total += buffer.size;
  }
  thread.answer(static_cast<long>(total));
  if (is_log) return program.scheduler.count_log();
  program.scheduler.count_progress();
  program.scheduler.yield();
}

void handle_write(Program& program, Thread& thread, const Call& call) {
  const Transfer transfer = transfer_of(program, thread, call, true);
  const FileKind kind = transfer.file.kind;
  if (!transfer.flags && (kind == FileKind::kStdout || kind == FileKind::kStderr))
    return take_output(program, thread, transfer);
  move_bytes(program, thread, transfer);
}

void handle_close(Program& program, Thread& thread, int descriptor) {
  program.machine_locks.before_close(thread, descriptor);
  for (const auto& [id, other] : program.threads) {
    if (other.process != thread.process || other.blocked_on != descriptor || descriptor < 0)
      continue;
    warn_once(program, refused("close while another thread waits for the descriptor",
                               "that wait ends, but on Linux it would go on")
                           .text);
  }
  if (program.streams.kind_of(thread.tid(), descriptor) != FileKind::kStderr)
    return wake_after_call(program, thread);
  thread.on_wake = [&program](WokenBy) { program.streams.forget_files(); };
  program.scheduler.count_glance();  // a node may open its log file for each line
}

}  // namespace

void wake_after_call(Program& program, Thread& thread) {
  // No other thread runs between this function and the call.
  thread.on_wake = [&program](WokenBy) {
    program.streams.forget_files();
    program.machine_locks.forget_closed(program);
    program.scheduler.wake({Event::kFiles});
  };
}

void attempt_or_wait(Program& program, Thread& thread, const Call& call, bool is_write) {
  move_bytes(program, thread,
             {call, is_write, program.streams.look_up(thread.tid(), call.int_arg(0))});
}

bool handle_file_call(Program& program, Thread& thread, const Call& call) {
  const auto& args = call.args;
  switch (call.number) {
    case SYS_read:
    case SYS_readv:
    case SYS_pread64:
    case SYS_preadv:
    case SYS_recvfrom:
    case SYS_recvmsg: handle_read(program, thread, call); break;
    case SYS_sendto:
    case SYS_sendmsg:
      // Without an address, the socket can only be one of a socketpair.
      if (call.number == SYS_sendto ? args[4] : thread.load<msghdr>(args[1]).msg_namelen)
        return false;
      [[fallthrough]];
    case SYS_write:
    case SYS_writev: handle_write(program, thread, call); break;
    case SYS_close: handle_close(program, thread, call.int_arg(0)); break;
    case SYS_dup2:
    case SYS_dup3:
      if (args[0] != args[1]) program.machine_locks.before_close(thread, call.int_arg(1));
      [[fallthrough]];
    case kCloseRange:
    case SYS_shutdown:
    case SYS_inotify_rm_watch:
    case SYS_epoll_ctl: wake_after_call(program, thread); break;
    case SYS_sync:
    case SYS_syncfs: thread.answer(0); break;  // the program has written no file
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
