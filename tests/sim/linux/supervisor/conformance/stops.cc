// What SIGSTOP and SIGCONT do to a call that waits; see signal(7).

#include <sys/mman.h>
#include <sys/sem.h>

#include <initializer_list>

#include "tests/sim/linux/supervisor/conformance/loopback.h"

namespace {

// Stops and continues a child again and again, so that one stop comes during each of its waits.
void stop_often(Body body) {
  static Body shared_body;
  static volatile bool* is_done;
  shared_body = body;
  is_done = static_cast<bool*>(
      mmap(nullptr, 1, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0));
  const pid_t child = in_child([] {
    shared_body();
    *is_done = true;
  });
  while (!*is_done) {
    for (const int signal : {SIGSTOP, SIGCONT}) nap(), kill(child, signal);
  }
  SHOW(status_of(child));
}

}  // namespace

HOST_CASE(stop_interrupts_epoll_and_the_wait_for_a_signal) {
  stop_often([] {
    epoll_event event{};
    const sigset_t signals = block(SIGUSR1);
    const timespec limit{5, 0};
    SHOW(epoll_wait(epoll_create1(0), &event, 1, 5000));
    SHOW(epoll_pwait(epoll_create1(0), &event, 1, 5000, &signals));
    SHOW(sigtimedwait(&signals, nullptr, &limit));
    SHOW(epoll_wait(epoll_create1(0), &event, 1, 0));
  });
}

HOST_CASE(stop_interrupts_the_wait_for_a_semaphore) {
  stop_often([] {
    const int set = semget(IPC_PRIVATE, 1, 0600);
    sembuf take{0, -1, 0};
    const timespec limit{5, 0};
    SHOW(semtimedop(set, &take, 1, &limit));
    semctl(set, 0, IPC_RMID);
  });
}

HOST_CASE(stop_interrupts_sockets_with_a_timeout) {
  stop_often([] {
    const int listener = bound_socket(SOCK_STREAM), client = bound_socket(SOCK_STREAM);
    const int second = bound_socket(SOCK_STREAM), datagrams = bound_socket(SOCK_DGRAM);
    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    for (const int socket : {listener, datagrams, ends[0]})
      set_option(socket, SOL_SOCKET, SO_RCVTIMEO, timeval{5, 0});
    listen(listener, 0);
    SHOW(accept(listener, nullptr, nullptr));
    SHOW(read(datagrams, bytes, 1));
    SHOW(read(ends[0], bytes, 1));
    dial(client, name_of(listener));
    events_after(listener, POLLIN);
    set_option(client, SOL_SOCKET, SO_RCVTIMEO, timeval{5, 0});
    SHOW(recv(client, bytes, 1, 0));
    set_option(second, SOL_SOCKET, SO_SNDTIMEO, timeval{5, 0});
    SHOW(dial(second, name_of(listener)));
  });
}

HOST_CASE(stop_ends_a_transfer_that_has_begun) {
  stop_often([] {
    pipe(ends);
    SHOW(write(ends[1], bytes, sizeof bytes) < long{sizeof bytes});
    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    write(ends[1], "a", 1);
    SHOW(recv(ends[0], bytes, 2, MSG_WAITALL));
  });
}

HOST_CASE(stop_lets_other_waits_go_on) {
  stop_often([] {
    timeval limit{0, 30'000};
    const timespec time{0, 30 * kMs};
    SHOW(poll(nullptr, 0, 30));
    SHOW(select(0, nullptr, nullptr, nullptr, &limit));
    SHOW(nanosleep(&time, nullptr));
    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    in_thread([] { poll(nullptr, 0, 30), write(ends[1], "a", 1); });
    SHOW(read(ends[0], bytes, 1));
  });
}
