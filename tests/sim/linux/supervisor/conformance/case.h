#pragma once

#include <pthread.h>
#include <sys/types.h>

#include <csignal>
#include <ctime>

// A case is a small program. It states no expectation: it prints what it sees, and the kernel is
// the oracle. What it prints must not depend on the speed of the machine or on the user.
#define CASE(name) REFUSED(name, "")
// The supervisor has no model for this case, and must report these words.
#define REFUSED(name, words) DEFINE_CASE(name, words, false)
// These two run only on a host, in its data folder. Each CASE runs there too.
#define HOST_CASE(name) HOST_REFUSED(name, "")
#define HOST_REFUSED(name, words) DEFINE_CASE(name, words, true)
#define DEFINE_CASE(name, words, needs_host)              \
  void name();                                            \
  const Case case_##name(#name, words, needs_host, name); \
  void name()
// Prints the expression with its value, and with errno if the value is -1.
#define SHOW(...) show(#__VA_ARGS__, static_cast<long>(__VA_ARGS__))

using Body = void (*)();

struct Case {
  Case(const char* name, const char* refusal, bool needs_host, Body body);

  const char* name;
  const char* refusal;
  bool needs_host;
  Body body;
  const Case* next;
};

constexpr long kMs = 1'000'000;
constexpr timespec kShort{0, 5 * kMs};
constexpr timespec kLong{1000, 0};

// Each case has a process of its own, so its threads can share these.
inline int ends[2];
inline char bytes[1 << 20];
inline volatile int handled = 0;
inline siginfo_t last_signal;

void show(const char* text, long value);
long now(clockid_t clock = CLOCK_MONOTONIC);
timespec soon(clockid_t clock);
void nap();
pthread_t in_thread(Body body);
void join(pthread_t thread);
pid_t in_child(Body body);
int status_of(pid_t child);
[[noreturn]] void stay();
// The handler counts in `handled`, and sets `last_signal`.
void handle(int signal, int flags = 0);
sigset_t block(int signal);
// Sends SIGUSR1 to the calling thread again and again, so that one arrives during its next wait.
void pester(int flags = 0);
// Reads a file into `bytes`. `format` may have %d for the id.
const char* text_of(const char* format, int id = 0);
