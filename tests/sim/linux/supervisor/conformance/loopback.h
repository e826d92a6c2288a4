#pragma once

#include <arpa/inet.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/sim/linux/supervisor/conformance/case.h"

// For cases that use ports of the loopback, and only those that they have bound themselves.

struct SocketName {
  sockaddr* get() { return reinterpret_cast<sockaddr*>(&six); }

  union {
    sockaddr_in6 six{};
    sockaddr_in four;
  };
  socklen_t size = sizeof six;
};

inline SocketName name_at(const char* ip, in_port_t port = 0) {
  SocketName name;
  const bool is_six = inet_pton(AF_INET6, ip, &name.six.sin6_addr) == 1;
  if (!is_six) inet_pton(AF_INET, ip, &name.four.sin_addr);
  name.four.sin_family = is_six ? AF_INET6 : AF_INET;
  name.four.sin_port = port;
  return name;
}

inline SocketName name_of(int socket, decltype(getsockname) ask = getsockname) {
  SocketName name;
  ask(socket, name.get(), &name.size);
  return name;
}

inline in_port_t port_of(int socket) { return name_of(socket).four.sin_port; }

inline void show_ip(SocketName name) {
  char text[INET6_ADDRSTRLEN] = {};
  const void* const four = &name.four.sin_addr;
  const int family = name.four.sin_family;
  inet_ntop(family, family == AF_INET ? four : &name.six.sin6_addr, text, sizeof text);
  show(text, name.size);
}

inline int bind_to(int socket, SocketName name) { return bind(socket, name.get(), name.size); }
inline int dial(int socket, SocketName name) { return connect(socket, name.get(), name.size); }

inline int bound_socket(int type, const char* ip = "127.0.0.1") {
  const int made = socket(name_at(ip).four.sin_family, type, 0);
  bind_to(made, name_at(ip));
  return made;
}

template <class T>
int set_option(int socket, int level, int name, T value) {
  return setsockopt(socket, level, name, &value, sizeof value);
}

inline int option_of(int socket, int level, int name) {
  int value = -1;
  socklen_t size = sizeof value;
  getsockopt(socket, level, name, &value, &size);
  return value;
}

// Waits for `event`, and returns all events.
inline int events_after(int socket, short event) {
  pollfd one{socket, event, 0};
  poll(&one, 1, -1);
  one.events = POLLIN | POLLOUT | POLLRDHUP;
  poll(&one, 1, 0);
  return one.revents;
}

inline int watch_edges(int socket, unsigned events = EPOLLIN) {
  const int poller = epoll_create1(0);
  epoll_event event{events | EPOLLET, {}};
  epoll_ctl(poller, EPOLL_CTL_ADD, socket, &event);
  return poller;
}

// Returns the events, or 0 after the timeout.
inline unsigned next_edge(int poller, int timeout_ms = -1) {
  epoll_event event{};
  epoll_wait(poller, &event, 1, timeout_ms);
  return event.events;
}
