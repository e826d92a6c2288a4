#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "tests/sim/linux/supervisor/conformance/case.h"

namespace {

iovec pieces[] = {{bytes, 70'000}, {bytes, 0}, {bytes + 70'000, 630'000}};

// `send` writes to ends[1], while a thread reads ends[0] and sums up the bytes in their order.
void send_much(Body send) {
  for (int i = 0; i < 700'000; ++i) bytes[i] = static_cast<char>(i % 251);
  const pthread_t reader = in_thread([] {
    unsigned sum = 0;
    char piece[30'000];
    for (long size = 0; (size = read(ends[0], piece, sizeof piece)) > 0;) {
      for (long i = 0; i < size; ++i) sum = sum * 31 + piece[i];
    }
    SHOW(sum);
  });
  send();
  close(ends[1]);
  join(reader);
}

void make_pair(int type = SOCK_STREAM) { socketpair(AF_UNIX, type, 0, ends); }

void write_later() {
  in_thread([] {
    nap();
    write(ends[1], "ab", 2);
  });
}

int epoll_for(unsigned events) {
  const int poller = epoll_create1(0);
  epoll_event event{events, {}};
  epoll_ctl(poller, EPOLL_CTL_ADD, ends[0], &event);
  return poller;
}

}  // namespace

CASE(write_sends_all) {
  pipe(ends);
  send_much([] { SHOW(write(ends[1], bytes, 700'000)); });
}

CASE(writev_sends_all) {
  pipe(ends);
  send_much([] { SHOW(writev(ends[1], pieces, 3)); });
}

CASE(send_sends_all) {
  make_pair();
  send_much([] { SHOW(send(ends[1], bytes, 700'000, 0)); });
}

CASE(sendmsg_sends_all) {
  make_pair();
  static const msghdr message{.msg_iov = pieces, .msg_iovlen = 3};
  send_much([] { SHOW(sendmsg(ends[1], &message, 0)); });
}

CASE(nonblocking_transfers_are_short) {
  pipe2(ends, O_NONBLOCK);
  SHOW(read(ends[0], bytes, 1));
  SHOW(writev(ends[1], pieces, 3));
  SHOW(write(ends[1], bytes, 1));
  int size = 0;
  SHOW(ioctl(ends[0], FIONREAD, &size) + size);
}

CASE(signal_ends_a_partial_write) {
  pipe(ends);
  pester(SA_RESTART);
  SHOW(write(ends[1], bytes, 700'000));
}

CASE(larger_pipe_wakes_its_writer) {
  pipe(ends);
  in_thread([] {
    nap();
    fcntl(ends[0], F_SETPIPE_SZ, 1 << 18);
  });
  SHOW(write(ends[1], bytes, 200'000));
}

CASE(write_without_a_reader) {
  pipe(ends);
  close(ends[0]);
  handle(SIGPIPE);
  SHOW(write(ends[1], bytes, 1));
  SHOW(last_signal.si_pid == getpid());
}

CASE(wrong_transfers) {
  static iovec many[2000];
  SHOW(writev(STDOUT_FILENO, many, 2000));
  SHOW(read(99, bytes, 1));
  SHOW(read(STDOUT_FILENO, bytes, 1));
  SHOW(send(STDOUT_FILENO, bytes, 1, 0));
  SHOW(syscall(SYS_write, STDOUT_FILENO, 8, 1));
}

CASE(redirected_stdout) {
  SHOW(pipe(ends));
  const int saved = dup(STDOUT_FILENO);
  dup2(ends[1], STDOUT_FILENO);
  SHOW(1);
  dup2(saved, STDOUT_FILENO);
  SHOW(read(ends[0], bytes, 100));
}

CASE(recv_waits_for_all) {
  make_pair();
  write(ends[1], "x", 1);
  write_later();
  SHOW(recv(ends[0], bytes, 3, MSG_WAITALL));
  SHOW(bytes[2]);
}

CASE(datagrams_keep_their_bounds) {
  make_pair(SOCK_DGRAM);
  in_thread([] {
    write(ends[1], "ab", 2);
    nap();
    send(ends[1], "", 0, 0);
  });
  SHOW(recv(ends[0], bytes, 9, MSG_PEEK));
  SHOW(recv(ends[0], bytes, 9, MSG_WAITALL));
  SHOW(recv(ends[0], bytes, 9, 0));
}

CASE(receive_timeout) {
  make_pair();
  const timeval timeout{0, 20'000};
  setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  SHOW(recv(ends[0], bytes, 1, 0));
  SHOW(read(dup(ends[0]), bytes, 1));
}

CASE(send_timeout) {
  make_pair();
  const timeval timeout{0, 20'000};
  const int room = 10'000;
  setsockopt(ends[1], SOL_SOCKET, SO_SNDBUF, &room, sizeof room);
  setsockopt(ends[1], SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
  SHOW(write(ends[1], bytes, sizeof bytes));
  SHOW(write(ends[1], bytes, sizeof bytes));
}

CASE(shutdown_wakes_the_reader) {
  make_pair();
  in_thread([] {
    nap();
    shutdown(ends[1], SHUT_WR);
  });
  SHOW(read(ends[0], bytes, 1));
}

CASE(peer_of_a_socket) {
  make_pair();
  ucred peer{};
  socklen_t size = sizeof peer;
  SHOW(getsockopt(ends[0], SOL_SOCKET, SO_PEERCRED, &peer, &size));
  SHOW(peer.pid == getpid());
}

CASE(eventfd_as_semaphore) {
  ends[0] = eventfd(0, EFD_SEMAPHORE);
  in_thread([] { eventfd_write(ends[0], 2); });
  for (eventfd_t i = 0, value = 0; i < 2; ++i) SHOW(eventfd_read(ends[0], &value) + value);
}

CASE(select_reduces_its_timeout) {
  pipe(ends);
  write_later();
  fd_set set{};
  FD_SET(ends[0], &set);
  timeval timeout{1000, 0};
  SHOW(select(ends[0] + 1, &set, nullptr, nullptr, &timeout));
  SHOW(timeout.tv_sec / 500);
  pester();
  timeout = {1000, 0};
  SHOW(syscall(SYS_select, 0, nullptr, nullptr, nullptr, &timeout));
  SHOW(timeout.tv_sec / 500);
}

CASE(polls_time_out) {
  pipe(ends);
  fd_set set{};
  FD_SET(ends[0], &set);
  timeval timeout{0, 5000};
  pollfd one{ends[0], POLLIN, POLLIN};
  epoll_event event{};
  const long start = now();
  SHOW(select(ends[0] + 1, &set, nullptr, nullptr, &timeout));
  SHOW(poll(&one, 1, 5));
  SHOW(ppoll(&one, 1, &kShort, nullptr));
  SHOW(epoll_wait(epoll_for(EPOLLIN), &event, 1, 5));
  SHOW(FD_ISSET(ends[0], &set) + timeout.tv_usec + one.revents);
  SHOW(now() - start >= 20 * kMs);
}

CASE(poll_sees_the_end_of_a_child) {
  pipe(ends);
  in_child(nap);
  close(ends[1]);
  pollfd one{ends[0], POLLIN, 0};
  SHOW(poll(&one, 1, -1));
  SHOW(one.revents);
}

CASE(epoll_reports_an_edge_once) {
  pipe(ends);
  const int poller = epoll_for(EPOLLIN | EPOLLET);
  epoll_event event{};
  const pthread_t writer = in_thread([] { write(ends[1], "a", 1); });
  SHOW(epoll_wait(poller, &event, 1, -1));
  join(writer);
  SHOW(epoll_wait(poller, &event, 1, 5));
}

REFUSED(credentials_of_messages, "setsockopt with SO_PASSCRED") {
  make_pair();
  const int on = 1;
  SHOW(setsockopt(ends[0], SOL_SOCKET, SO_PASSCRED, &on, sizeof on));
}

REFUSED(any_port_for_datagrams, "bind") {
  const sockaddr_in any{AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
  SHOW(bind(socket(AF_INET, SOCK_DGRAM, 0), reinterpret_cast<const sockaddr*>(&any), sizeof any));
}

// As the master of nginx prepares the channel to a worker.
CASE(signal_for_input) {
  make_pair();
  handle(SIGIO);
  block(SIGIO);
  int on = 1;
  SHOW(ioctl(ends[0], FIOASYNC, &on));
  SHOW(fcntl(ends[0], F_GETFL) & O_ASYNC);
  SHOW(fcntl(ends[0], F_GETOWN));
  SHOW(fcntl(ends[0], F_SETOWN, getpid()));
  nap();
  SHOW(fcntl(ends[0], F_GETOWN) == getpid());
  const pid_t child = in_child([] {
    for (int i = 0; i < 20; ++i) nap();
    write(ends[1], "a", 1);
    read(ends[1], bytes, 1);
  });
  close(ends[1]);
  sigset_t none;
  sigemptyset(&none);
  SHOW(sigsuspend(&none));
  SHOW(last_signal.si_code);
  SHOW(read(ends[0], bytes, 9));
  write(ends[0], "b", 1);
  SHOW(sigsuspend(&none));  // for the end of the stream
  SHOW(status_of(child));
  SHOW(handled);
}

CASE(signal_for_input_ends_another_process) {
  pipe(ends);
  const pid_t child = in_child([] { stay(); });
  SHOW(fcntl(ends[0], F_SETFL, O_ASYNC));
  SHOW(fcntl(ends[0], F_SETOWN, child));
  nap();
  write(ends[1], "a", 1);
  SHOW(status_of(child));
  SHOW(fcntl(ends[0], F_SETOWN, child));
  SHOW(fcntl(ends[0], F_SETOWN, 0));
}

REFUSED(signal_for_input_to_a_group, "fcntl with F_SETOWN for a group") {
  pipe(ends);
  SHOW(fcntl(ends[0], F_SETOWN, -getpgrp()));
}

REFUSED(splice_between_pipes, "splice") {
  pipe(ends);
  write(ends[1], "a\n", 2);
  SHOW(splice(ends[0], nullptr, STDOUT_FILENO, nullptr, 2, 0));
}

REFUSED(close_during_a_read, "close") {
  pipe(ends);
  in_thread([] { read(ends[0], bytes, 1); });
  usleep(200'000);
  SHOW(close(ends[0]));
}
