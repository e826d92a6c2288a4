#include <fcntl.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/uio.h>

#include <initializer_list>

#include "tests/sim/linux/supervisor/conformance/loopback.h"

namespace {

int listener, client, server;

int tcp(int flags = 0) { return socket(AF_INET, SOCK_STREAM | flags, 0); }
int accept_one() { return server = accept(listener, nullptr, nullptr); }
int call_listener(int flags = 0) { return dial(client = tcp(flags), name_of(listener)); }
void open_listener(int backlog = 8) { listen(listener = bound_socket(SOCK_STREAM), backlog); }

void open_connection() {
  handle(SIGPIPE);
  open_listener();
  call_listener();
  accept_one();
}

void close_with_reset(int socket) {
  set_option(socket, SOL_SOCKET, SO_LINGER, linger{1, 0});
  close(socket);
}

long count_until_end() {
  static char piece[50'000];
  long sum = 0;
  for (long size = 0; (size = read(server, piece, sizeof piece)) > 0;) sum += size;
  return sum;
}

}  // namespace

HOST_CASE(tcp_carries_bytes) {
  open_connection();
  char text[] = "abcdef";
  const iovec pieces[] = {{text, 2}, {nullptr, 0}, {text + 3, 3}};
  SHOW(write(client, "", 0));
  SHOW(writev(client, pieces, 3));
  SHOW(shutdown(client, SHUT_WR));
  SHOW(events_after(server, POLLRDHUP));
  int unread = 0;
  SHOW(ioctl(server, FIONREAD, &unread) + unread);
  SHOW(recv(server, bytes, 2, MSG_PEEK));
  SocketName from;
  SHOW(recvfrom(server, bytes, 9, 0, from.get(), &from.size));
  show(bytes, from.size);
}

HOST_CASE(tcp_addresses) {
  open_listener();
  show_ip(name_of(tcp()));
  dial(client = bound_socket(SOCK_STREAM, "127.0.0.7"), name_of(listener));
  SocketName from;
  server = accept4(listener, from.get(), &from.size, SOCK_CLOEXEC | SOCK_NONBLOCK);
  for (const SocketName& name : {from, name_of(server), name_of(client, getpeername)})
    show_ip(name);
  SHOW(from.four.sin_port == port_of(client) && port_of(server) == port_of(listener));
  SHOW(fcntl(server, F_GETFD));
  SHOW(read(server, bytes, 1));
}

HOST_CASE(tcp_in_the_wrong_state) {
  open_connection();
  SocketName name;
  SHOW(read(tcp(), bytes, 1));
  SHOW(send(tcp(), "a", 1, MSG_NOSIGNAL));
  SHOW(shutdown(tcp(), SHUT_WR));
  SHOW(getpeername(listener, name.get(), &name.size));
  SHOW(accept(client, nullptr, nullptr));
  SHOW(listen(client, 1));
  SHOW(dial(client, name_of(listener)));
  SHOW(bind_to(client, name_at("127.0.0.1")));
  SHOW(bind(tcp(), name.get(), 3));
  SHOW(listen(STDOUT_FILENO, 1));
}

HOST_CASE(tcp_half_close) {
  open_connection();
  shutdown(client, SHUT_WR);
  SHOW(write(client, "a", 1));
  SHOW(handled);
  SHOW(read(server, bytes, 1));
  SHOW(write(server, "ab", 2));
  close(server);
  SHOW(events_after(client, POLLRDHUP));
  for (int i = 0; i < 2; ++i) SHOW(read(client, bytes, 9));
}

HOST_CASE(tcp_write_after_the_close_of_the_peer) {
  open_connection();
  close(server);
  SHOW(events_after(client, POLLIN));
  SHOW(write(client, "a", 1));
  SHOW(events_after(client, POLLERR));
  SHOW(read(client, bytes, 1));
  SHOW(write(client, "a", 1));
  SHOW(handled);
}

HOST_CASE(tcp_close_with_unread_bytes) {
  open_connection();
  write(client, "a", 1);
  events_after(server, POLLIN);
  write(server, "no", 2);
  close(server);
  SHOW(events_after(client, POLLERR));
  for (int i = 0; i < 3; ++i) SHOW(read(client, bytes, 9));
  SHOW(events_after(client, POLLIN));
}

HOST_CASE(tcp_linger_of_zero) {
  open_connection();
  close_with_reset(server);
  SHOW(events_after(client, POLLERR));
  for (int i = 0; i < 2; ++i) {
    SHOW(write(client, "a", 1));
    SHOW(handled);
  }
}

HOST_CASE(tcp_ends_with_its_last_descriptor) {
  open_connection();
  in_child([] {
    nap();
    write(dup(client), "abc", 3);
  });
  close(client);
  SHOW(count_until_end());
}

HOST_CASE(tcp_ends_before_accept) {
  open_listener();
  for (const bool resets : {false, true}) {
    call_listener();
    write(client, "a", 1);
    if (resets) {
      close_with_reset(client);
    } else {
      close(client);
    }
    nap();
    accept_one();
    for (int i = 0; i < 2; ++i) SHOW(read(server, bytes, 9));
  }
  call_listener();
  events_after(listener, POLLIN);
  close(listener);
  SHOW(read(client, bytes, 1));
}

HOST_CASE(tcp_refusal) {
  listener = bound_socket(SOCK_STREAM);
  SHOW(call_listener(SOCK_NONBLOCK));
  SHOW(events_after(client, POLLOUT));
  for (int i = 0; i < 2; ++i) SHOW(option_of(client, SOL_SOCKET, SO_ERROR));
  SHOW(call_listener(SOCK_CLOEXEC));
  listen(listener, 1);
  SHOW(dial(client, name_of(listener)));
  SHOW(fcntl(client, F_GETFD) + accept_one() - client);
}

HOST_CASE(tcp_listener_has_one_address) {
  open_listener();
  const SocketName other = name_at("127.0.0.2", port_of(listener));
  SHOW(bind_to(listener = tcp(), other));
  SHOW(call_listener());
  listen(listener, 1);
  SHOW(call_listener());
  show_ip(name_of(accept_one()));
}

HOST_CASE(tcp_connect_without_blocking) {
  open_listener();
  SHOW(call_listener(SOCK_NONBLOCK));
  SHOW(events_after(client, POLLOUT));
  for (int i = 0; i < 2; ++i) SHOW(dial(client, name_of(listener)));
}

HOST_CASE(tcp_full_backlog) {
  open_listener(0);
  call_listener();
  events_after(listener, POLLIN);
  set_option(client = tcp(), SOL_SOCKET, SO_SNDTIMEO, timeval{0, 20'000});
  SHOW(dial(client, name_of(listener)));
  fcntl(client, F_SETFL, O_NONBLOCK);
  SHOW(dial(client, name_of(listener)));
  SHOW(write(client, "a", 1));
  accept_one();
  SHOW(events_after(client, POLLOUT));
}

HOST_CASE(tcp_shares_a_port) {
  for (const int option : {SO_KEEPALIVE, SO_REUSEADDR, SO_REUSEPORT}) {
    for (int& end : ends) set_option(end = tcp(), SOL_SOCKET, option, 1);
    bind_to(ends[0], name_at("127.0.0.1"));
    SHOW(bind_to(ends[1], name_of(ends[0])));
    if (port_of(ends[1]) != 0) SHOW(listen(ends[0], 1) + listen(ends[1], 1));
  }
}

HOST_CASE(tcp_listens_again_beside_its_connections) {
  SocketName name = name_at("127.0.0.1");
  for (int i = 0; i < 2; ++i) {
    set_option(listener = tcp(), SOL_SOCKET, SO_REUSEADDR, 1);
    SHOW(bind_to(listener, name));
    listen(listener, 1);
    SHOW(call_listener());
    name = name_of(accept_one());
    close(listener);
  }
}

HOST_CASE(tcp_waits_end) {
  open_listener();
  set_option(listener, SOL_SOCKET, SO_RCVTIMEO, timeval{0, 20'000});
  SHOW(accept_one());
  call_listener();
  events_after(listener, POLLIN);
  SHOW(read(accept_one(), bytes, 1));
  open_connection();
  in_thread([] {
    for (const int socket : {listener, server}) nap(), shutdown(socket, SHUT_RDWR);
  });
  SHOW(read(server, bytes, 1) + accept(listener, nullptr, nullptr));
  open_listener();
  pester();
  SHOW(accept_one());
}

HOST_CASE(tcp_blocking_write_sends_all) {
  open_connection();
  const pid_t writer = in_child([] {
    iovec pieces[6];
    for (iovec& piece : pieces) piece = {bytes, sizeof bytes - 7};
    SHOW(writev(client, pieces, 6));
  });
  close(client);
  SHOW(recv(server, bytes, sizeof bytes, MSG_WAITALL) + count_until_end() + status_of(writer));
}

HOST_CASE(tcp_slows_down_the_writer) {
  open_connection();
  set_option(client, SOL_SOCKET, SO_SNDTIMEO, timeval{0, 20'000});
  static long sum = 0;
  for (long size = 0; (size = write(client, bytes, 300'001)) > 0;) sum += size;
  show("write", -1);
  const pthread_t reader = in_thread([] { sum -= count_until_end(); });
  SHOW(events_after(client, POLLOUT));
  close(client);
  join(reader);
  SHOW(sum);
}

HOST_CASE(tcp_edges) {
  open_connection();
  const int poller = epoll_create1(0);
  epoll_event event{EPOLLIN | EPOLLOUT | EPOLLET, {}};
  epoll_ctl(poller, EPOLL_CTL_ADD, server, &event);
  for (int i = 0; i < 3; ++i) {
    epoll_wait(poller, &event, 1, -1);
    SHOW(event.events);
    write(server, "a", 1);
    SHOW(epoll_wait(poller, &event, 1, 5));
    write(client, "a", 1);
  }
}

HOST_CASE(tcp_listener_has_an_edge_for_each_arrival) {
  open_listener();
  const int poller = watch_edges(listener);
  for (int i = 0; i < 3; ++i) {
    call_listener();
    SHOW(next_edge(poller, 5000));
  }
  for (int i = 0; i < 3; ++i) {
    SHOW(events_after(listener, POLLIN) & POLLIN);
    accept_one();
    SHOW(next_edge(poller, 5));
  }
}

HOST_CASE(tcp_user_timeout_with_a_peer_that_does_not_read) {
  open_connection();
  set_option(client, SOL_TCP, TCP_USER_TIMEOUT, 300);
  while (write(client, bytes, sizeof bytes) > 0) continue;
  show("write", -1);
}

HOST_CASE(tcp_output_queue) {
  open_connection();
  int queued = 0;
  write(client, "abc", 3);
  shutdown(client, SHUT_WR);
  do nap(), ioctl(client, TIOCOUTQ, &queued);
  while (queued != 0);
  SHOW(recv(server, bytes, 9, MSG_DONTWAIT));
  while (send(server, bytes, sizeof bytes, MSG_DONTWAIT) > 0) nap();
  SHOW(ioctl(server, TIOCOUTQ, &queued) + (queued > 0));
}

HOST_CASE(tcp_port_stays_in_use_where_the_connection_was_closed_first) {
  for (const int reuses : {0, 1}) {
    for (const bool is_server_first : {false, true}) {
      set_option(listener = tcp(), SOL_SOCKET, SO_REUSEADDR, reuses);
      bind_to(listener, name_at("127.0.0.1"));
      listen(listener, 1);
      call_listener();
      const SocketName name = name_of(accept_one());
      close(listener);
      const int first = is_server_first ? server : client;
      const int second = is_server_first ? client : server;
      shutdown(first, SHUT_WR);
      events_after(second, POLLRDHUP);
      shutdown(second, SHUT_WR);
      for (const int end : {first, second}) {
        while ((option_of(end, SOL_TCP, TCP_INFO) & 0xff) != TCP_CLOSE) nap();
        close(end);
      }
      set_option(listener = tcp(), SOL_SOCKET, SO_REUSEADDR, 1);
      SHOW(bind_to(listener, name));
    }
  }
}

HOST_CASE(tcp_sendfile) {
  open_connection();
  const pid_t writer = in_child([] {
    const int file = memfd_create("", 0);
    ftruncate(file, 3'000'000);
    pwrite(file, "abcdef", 6, 0);
    off_t offset = 4;
    SHOW(sendfile(client, file, &offset, 2));
    SHOW(sendfile(client, file, nullptr, 4'000'000));
    SHOW(offset + lseek(file, 0, SEEK_CUR));
  });
  close(client);
  recv(server, bytes, 8, MSG_WAITALL);
  show(bytes, count_until_end());
  status_of(writer);
}

HOST_CASE(tcp_options) {
  open_listener();
  for (const int name : {SO_KEEPALIVE, SO_RCVBUF, SO_SNDBUF})
    set_option(listener, SOL_SOCKET, name, 30'000);
  for (const int name : {TCP_NODELAY, TCP_KEEPIDLE, TCP_USER_TIMEOUT})
    set_option(listener, SOL_TCP, name, 30'000);
  call_listener();
  accept_one();
  for (const int name : {SO_KEEPALIVE, SO_RCVBUF, SO_SNDBUF, SO_TYPE, SO_DOMAIN, SO_PROTOCOL,
                         SO_ACCEPTCONN, SO_LINGER})
    SHOW(option_of(server, SOL_SOCKET, name));
  for (const int name : {TCP_NODELAY, TCP_KEEPIDLE, TCP_USER_TIMEOUT, TCP_INFO})
    SHOW(option_of(server, SOL_TCP, name));
  SHOW(set_option(server, SOL_TCP, TCP_KEEPCNT, 0));
  SHOW(set_option(server, SOL_IPV6, IPV6_V6ONLY, 1));
}

HOST_CASE(tcp_listener_is_never_writable) {
  open_listener(5);
  call_listener();
  SHOW(events_after(listener, POLLIN));
  tcp_info info{};
  socklen_t size = sizeof info;
  getsockopt(listener, SOL_TCP, TCP_INFO, &info, &size);
  SHOW(10 * info.tcpi_unacked + info.tcpi_sacked);
  SHOW(ioctl(listener, FIONREAD, bytes));
}

HOST_CASE(tcp_connection_inherits_timeouts) {
  open_listener();
  set_option(listener, SOL_SOCKET, SO_RCVTIMEO, timeval{3, 0});
  call_listener();
  accept_one();
  for (const int name : {SO_RCVTIMEO, SO_SNDTIMEO}) SHOW(option_of(server, SOL_SOCKET, name));
}

HOST_CASE(tcp_after_its_end) {
  open_connection();
  close_with_reset(server);
  events_after(client, POLLERR);
  SHOW(read(client, bytes, 0));
  SHOW(read(client, bytes, 1));
  SHOW(dial(client, name_of(listener)));
  listener = bound_socket(SOCK_STREAM);
  SHOW(call_listener());
  SHOW(read(client, bytes, 1));
}

HOST_CASE(tcp_bytes_for_a_socket_that_is_shut_down) {
  open_connection();
  shutdown(client, SHUT_RDWR);
  events_after(server, POLLRDHUP);
  write(server, "a", 1);
  SHOW(events_after(server, POLLERR));
  SHOW(read(client, bytes, 1));
}

HOST_CASE(tcp_empty_write_needs_no_room) {
  open_connection();
  while (send(client, bytes, sizeof bytes, MSG_DONTWAIT) > 0) continue;
  SHOW(send(client, bytes, 0, MSG_DONTWAIT));
}

HOST_CASE(tcp_connects_two_addresses_only_once) {
  open_listener();
  for (int& end : ends) set_option(end = tcp(), SOL_SOCKET, SO_REUSEADDR, 1);
  bind_to(ends[0], name_at("127.0.0.1"));
  bind_to(ends[1], name_of(ends[0]));
  for (const int end : ends) SHOW(dial(end, name_of(listener)));
}

HOST_CASE(tcp_backlog_grows_while_connections_wait) {
  open_listener(0);
  call_listener();
  events_after(listener, POLLIN);
  SHOW(listen(listener, 5));
}

HOST_CASE(tcp_reset_spares_what_has_arrived) {
  open_connection();
  set_option(client, SOL_TCP, TCP_NODELAY, 1);
  for (int i = 0; i < 600; ++i) write(client, "a", 1), usleep(200);
  for (int queued = 1; queued != 0; ioctl(client, TIOCOUTQ, &queued)) nap();
  close_with_reset(client);
  events_after(server, POLLERR);
  SHOW(count_until_end());
}

HOST_REFUSED(tcp_bind_after_a_refusal, "bind for a socket that has ended") {
  listener = bound_socket(SOCK_STREAM);
  call_listener();
  SHOW(bind_to(client, name_at("127.0.0.1")));
}

HOST_REFUSED(tcp_urgent_byte, "send with MSG_OOB") {
  open_connection();
  SHOW(send(client, "a", 1, MSG_OOB));
}

HOST_CASE(tcp_signal_for_input) {
  const sigset_t input = block(SIGIO);
  const auto signal_for = [](int socket) {
    fcntl(socket, F_SETOWN, getpid());
    fcntl(socket, F_SETFL, O_ASYNC);
  };
  const int listener = bound_socket(SOCK_STREAM), client = socket(AF_INET, SOCK_STREAM, 0);
  listen(listener, 1);
  signal_for(listener);
  dial(client, name_of(listener));
  SHOW(sigwaitinfo(&input, nullptr));
  const int server = accept(listener, nullptr, nullptr);
  signal_for(server);
  SHOW(sigtimedwait(&input, nullptr, &kShort));
  write(client, "a", 1);
  SHOW(sigwaitinfo(&input, nullptr));
  SHOW(read(server, bytes, 9));
  SHOW(sigtimedwait(&input, nullptr, &kShort));
  close(client);
  SHOW(sigwaitinfo(&input, nullptr));
}

HOST_REFUSED(tcp_low_water_mark, "setsockopt with SO_RCVLOWAT") {
  SHOW(set_option(tcp(), SOL_SOCKET, SO_RCVLOWAT, 5));
}

HOST_REFUSED(tcp_second_try_without_blocking, "connect for a socket that has failed") {
  listener = bound_socket(SOCK_STREAM);
  call_listener(SOCK_NONBLOCK);
  events_after(client, POLLOUT);
  for (int i = 0; i < 2; ++i) SHOW(dial(client, name_of(listener)));
}
