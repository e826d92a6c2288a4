#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "sim/linux/sockets/socket_call.h"

namespace plumbline::supervisor {
namespace {

// Linux lowers a larger backlog to net.core.somaxconn.
constexpr unsigned kBacklogMax = 4096;

void listen(const SocketCall& call) {
  IpSocket& socket = call.socket;
  if (socket.state == IpSocket::kOver)
    throw refused("listen for a socket that has ended", "use a new socket");
  fail_unless(socket.state == IpSocket::kFresh || socket.state == IpSocket::kListening, EINVAL);
  call.network.listen(socket, std::min(static_cast<unsigned>(call.args[1]), kBacklogMax));
  socket.end.plug(call.borrow());  // a listener is never writable
  call.thread.answer(0);
}

void accept(const SocketCall& call) {
  Thread& thread = call.thread;
  const Word flags = call.number == SYS_accept4 ? call.int_arg(3) : 0;
  fail_unless((flags & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) == 0, EINVAL);
  fail_unless(call.socket.state == IpSocket::kListening, EINVAL);
  if (call.socket.queue.empty()) return call.wait_to_read();
  IpSocket& accepted = *call.socket.queue.front().connection;
  call.store_address(accepted.peer, call.args[1], call.args[2]);
  const auto created =
      static_cast<int>(thread.attempt({SYS_socket, {AF_UNIX, SOCK_STREAM | flags}}));
  fail_unless(created >= 0, -created);
  call.network.dequeue(call.socket, call.borrow());
  call.network.attach(accepted, thread, created);
  socket_at(call.program, thread, created) = socket_at(call.program, thread, call.int_arg(0));
  call.complete(created);
}

void begin_connect(const SocketCall& call, const Borrowed& theirs) {
  IpSocket& socket = call.socket;
  fail_unless(socket.state == IpSocket::kFresh, EISCONN);
  socket.chose_source = socket.local.port == 0;
  const auto [from, to] = call.network.route(socket, call.load_address(call.args[1], call.args[2]));
  call.network.check_unique(socket, from, to);
  socket.local = from;
  socket.peer = to;
  socket.state = IpSocket::kConnecting;
  socket.is_connect_pending = true;
  socket.end.plug(theirs);
  call.network.send(socket_note::Connect{socket.id, from, to, call.network.node_at(to)});
  call.network.send_timeouts(socket);
}

void wait_for_connection(const SocketCall& call) {
  call.wait_to_write();
  call.thread.on_wake = [&thread = call.thread,
                         go_on = std::move(call.thread.on_wake)](WokenBy cause) {
    go_on(cause);
    if (cause == WokenBy::kDeadline) thread.answer(-EINPROGRESS);
  };
}

// A Unix socket connects only once, so a new one takes over the descriptor.
void renew(const SocketCall& call, bool blocks) {
  Thread& thread = call.thread;
  Program& program = call.program;
  if (!blocks)
    warn_once(program, refused("connect for a socket that has failed",
                               "it connects, but leaves each epoll set")
                           .text);
  const Socket timeouts = socket_at(program, thread, call.int_arg(0));
  const Word flags = thread.attempt({SYS_fcntl, {call.args[0], F_GETFD}}) != 0 ? O_CLOEXEC : 0;
  const Word type = SOCK_STREAM | (blocks ? 0 : SOCK_NONBLOCK);
  const Word created = thread.attempt_next({SYS_socket, {AF_UNIX, type}});
  if (static_cast<long>(created) < 0) return;
  thread.attempt_next({SYS_dup3, {created, call.args[0], flags}});
  thread.attempt_next({SYS_close, {created}});
  thread.repeat();
  program.streams.forget_files();
  IpSocket& socket = call.network.create(call.socket.family, SOCK_STREAM);
  call.network.attach(socket, thread, call.int_arg(0));
  socket_at(program, thread, call.int_arg(0)) = timeouts;
  socket.options = call.socket.options;
  socket.lingers = call.socket.lingers;
  if (!call.socket.chose_source) socket.local = call.socket.local;
}

void connect(const SocketCall& call) {
  IpSocket& socket = call.socket;
  if (call.thread.load<sa_family_t>(call.args[1]) == AF_UNSPEC) {
    if (socket.state != IpSocket::kFresh) call.network.abort(socket, ECONNRESET);
    socket.is_paired = false;
    return call.thread.answer(0);
  }
  fail_unless(!socket.is_paired, EISCONN);
  const Borrowed theirs = call.borrow();
  const bool is_first = !socket.is_connect_pending;
  if (is_first && socket.state == IpSocket::kOver) return renew(call, theirs.blocks());
  if (is_first) begin_connect(call, theirs);
  if (socket.state == IpSocket::kConnecting) {
    fail_unless(theirs.blocks(), is_first ? EINPROGRESS : EALREADY);
    return wait_for_connection(call);
  }
  socket.is_connect_pending = false;
  call.fail_if_error();
  fail_unless(socket.state == IpSocket::kConnected, ECONNABORTED);
  socket.is_paired = true;
  call.complete(0);
}

void shutdown(const SocketCall& call) {
  IpSocket& socket = call.socket;
  const int how = call.int_arg(1);
  fail_unless(how == SHUT_RD || how == SHUT_WR || how == SHUT_RDWR, EINVAL);
  fail_unless(socket.state != IpSocket::kFresh && socket.state != IpSocket::kOver, ENOTCONN);
  if (socket.state == IpSocket::kConnected) {
    ::shutdown(call.borrow(), how);
    if (how != SHUT_RD) call.network.finish(socket);
    call.program.scheduler.wake({Event::kFiles});
  } else if (socket.state == IpSocket::kConnecting) {
    call.network.abort(socket, ECONNRESET);
  } else if (how != SHUT_WR) {
    call.network.abort(socket);
  }
  call.thread.answer(0);
}

// A socket is so again once connect() has reported its failure.
bool is_unconnected(const IpSocket& socket) {
  if (socket.state == IpSocket::kOver)
    return !socket.is_paired && !socket.is_connect_pending && socket.error == 0 &&
           socket.has_failed;
  return socket.state == IpSocket::kFresh || socket.state == IpSocket::kListening;
}

// For bytes that the kernel had no room for when the connection failed.
Word receive_rest(const SocketCall& call, Word flags) {
  std::string& inbox = call.socket.inbox;
  const Word size =
      scatter(call.thread, transfer_of(call.program, call.thread, call, false), inbox);
  if ((flags & MSG_PEEK) == 0) inbox = inbox.substr(size);
  return size;
}

// The kernel has the bytes, but it knows no error except ECONNRESET.
void receive(const SocketCall& call) {
  Thread& thread = call.thread;
  const Word flags = transfer_of(call.program, thread, call, false).flags.value_or(0);
  if (flags & MSG_TRUNC) throw refused("recv with MSG_TRUNC for TCP", "read the bytes");
  fail_unless((flags & MSG_ERRQUEUE) == 0, EAGAIN);
  fail_unless(!is_unconnected(call.socket), ENOTCONN);
  if (!call.socket.inbox.empty()) call.network.poll();
  call.store_source({});  // before, so that the kernel writes no address
  if (call.socket.has_failed && !call.socket.inbox.empty() && unread_bytes(call.borrow()) == 0)
    return call.complete(thread.bytes_written > 0 ? thread.bytes_written
                                                  : receive_rest(call, flags));
  if (call.socket.error != 0 && unread_bytes(call.borrow()) == 0) {
    if (thread.bytes_written == 0 && call.socket.error != EPIPE) call.fail_if_error();
    return call.complete(thread.bytes_written);
  }
  handle_file_call(call.program, thread, call);
  call.store_source({});
}

bool is_open(const IpSocket& socket) {
  return socket.state == IpSocket::kConnected && !socket.has_finished;
}

// The number of bytes that the socket takes now. With 0, the kernel blocks or reports EPIPE.
Word room_to_send(const SocketCall& call) {
  const IpSocket& socket = call.socket;
  const int error = call.take_error();
  fail_unless(error == 0 || error == EPIPE, error);
  fail_unless(!is_unconnected(socket), EPIPE);
  return is_open(socket) && !socket.end.is_plugged() ? kSocketBuffer - socket.unsent : 0;
}

Word pass_on(const SocketCall& call, std::string bytes) {
  IpSocket& socket = call.socket;
  const Word size = bytes.size();
  if (size == 0) return 0;
  call.network.send(socket_note::Payload{socket.id, std::move(bytes)});
  socket.unsent += size;
  socket.written += size;
  if (socket.unsent >= kSocketBuffer) socket.end.plug(call.borrow());
  return size;
}

void send(const SocketCall& call) {
  const Transfer transfer = transfer_of(call.program, call.thread, call, true);
  const Word flags = transfer.flags.value_or(0);
  if (flags & MSG_OOB) throw refused("send with MSG_OOB", "use a second connection");
  fail_unless((flags & MSG_FASTOPEN) == 0, EOPNOTSUPP);  // as if the machine had it turned off
  Word& done = call.thread.bytes_written;
  if (done > 0 && call.socket.state == IpSocket::kOver) return call.complete(done);
  const Word room = room_to_send(call);
  done += pass_on(call, gather(call.thread, transfer, done, room));
  if (is_open(call.socket) && done == size_of(transfer)) return call.complete(done);
  if (room > 0) call.thread.poll_deadline.reset();
  call.wait_to_write(flags);
}

void send_file(const SocketCall& call) {
  Thread& thread = call.thread;
  Word& done = thread.bytes_written;
  if (done > 0 && call.socket.state == IpSocket::kOver) return call.complete(done);
  const Word room = room_to_send(call);
  thread.prepare_unseen_read(call.int_arg(1));
  const Borrowed file(call.program, thread, call.int_arg(1));
  const Word offset_at = call.args[2];
  const off_t offset = offset_at != 0 ? thread.load<off_t>(offset_at) : ::lseek(file, 0, SEEK_CUR);
  std::string bytes(std::min(room, call.args[3] - done), '\0');
  const ssize_t count = ::pread(file, bytes.data(), bytes.size(), offset);
  fail_unless(count >= 0, errno);
  thread.store(offset_at, offset + count);
  if (offset_at == 0) ::lseek(file, count, SEEK_CUR);
  bytes.resize(count);
  done += pass_on(call, std::move(bytes));
  if (static_cast<Word>(count) < room || done == call.args[3]) return call.complete(done);
  call.wait_to_write();
}

}  // namespace

bool handle_tcp_call(const SocketCall& call) {
  switch (call.number) {
    case SYS_listen: listen(call); break;
    case SYS_accept:
    case SYS_accept4: accept(call); break;
    case SYS_connect: connect(call); break;
    case SYS_shutdown: shutdown(call); break;
    case SYS_read:
    case SYS_readv:
    case SYS_recvfrom:
    case SYS_recvmsg: receive(call); break;
    case SYS_write:
    case SYS_writev:
    case SYS_sendto:
    case SYS_sendmsg: send(call); break;
    case SYS_sendfile: send_file(call); break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
