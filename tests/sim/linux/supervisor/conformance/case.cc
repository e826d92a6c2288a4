#include <fcntl.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "tests/sim/linux/supervisor/conformance/case.h"

namespace {

const Case* cases = nullptr;

}  // namespace

Case::Case(const char* name, const char* refusal, bool needs_host, Body body)
    : name(name), refusal(refusal), needs_host(needs_host), body(body), next(cases) {
  cases = this;
}

void show(const char* text, long value) {
  dprintf(STDOUT_FILENO, "%s: %ld %s\n", text, value, value == -1 ? strerror(errno) : "");
}

long now(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return time.tv_sec * 1000 * kMs + time.tv_nsec;
}

timespec soon(clockid_t clock) {
  const long time = now(clock) + kShort.tv_nsec;
  return {time / (1000 * kMs), time % (1000 * kMs)};
}

void nap() { nanosleep(&kShort, nullptr); }

pthread_t in_thread(Body body) {
  const auto run = [](void* function) {
    reinterpret_cast<Body>(function)();
    return function;
  };
  pthread_t thread{};
  pthread_create(&thread, nullptr, run, reinterpret_cast<void*>(body));
  return thread;
}

void join(pthread_t thread) { pthread_join(thread, nullptr); }

pid_t in_child(Body body) {
  if (const pid_t child = fork(); child != 0) return child;
  body();
  _exit(0);
}

int status_of(pid_t child) {
  int status = -1;
  TEMP_FAILURE_RETRY(waitpid(child, &status, 0));
  return status;
}

void stay() {
  for (;;) pause();
}

void handle(int signal, int flags) {
  struct sigaction action{};
  action.sa_flags = flags | SA_SIGINFO;
  action.sa_sigaction = [](int, siginfo_t* info, void*) {
    last_signal = *info;
    handled = handled + 1;
  };
  sigaction(signal, &action, nullptr);
}

sigset_t block(int signal) {
  sigset_t set{};
  sigaddset(&set, signal);
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  return set;
}

void pester(int flags) {
  static const pthread_t victim = pthread_self();
  handle(SIGUSR1, flags);
  in_thread([] {
    for (;; pthread_kill(victim, SIGUSR1)) nap();
  });
}

const char* text_of(const char* format, int id) {
  snprintf(bytes, sizeof bytes, format, id);
  const int file = open(bytes, O_RDONLY);
  char* end = bytes;
  for (long size = 0; (size = read(file, end, bytes + sizeof bytes - 1 - end)) > 0;) end += size;
  *end = 0;
  return bytes;
}

// The linker defines both.
extern "C" char __executable_start, etext;  // NOLINT(bugprone-reserved-identifier)

// Puts a copy without a file in the place of this program's code.
static void become_generated_code() {
  const size_t size = &etext - &__executable_start;
  void* const copy =
      mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  memcpy(copy, &__executable_start, size);
  mprotect(copy, size, PROT_READ | PROT_EXEC);
  mremap(copy, size, size, MREMAP_MAYMOVE | MREMAP_FIXED, &__executable_start);
}

// Runs the case that the argument names, or lists those for a node or for --hosts with their
// refusals.
int main(int argc, char** argv) {
  if (getenv("AS_GENERATED_CODE") != nullptr) become_generated_code();
  if (argc > 1) getchar();  // like a node, whose start ends when it reads init
  for (const Case* one = cases; one != nullptr; one = one->next) {
    const bool is_for_hosts = one->needs_host || *one->refusal == 0;
    if (argc == 1 ? !one->needs_host : is_for_hosts && strcmp(argv[1], "--hosts") == 0)
      printf("%s:%s\n", one->name, one->refusal);
    if (argc > 1 && strcmp(argv[1], one->name) == 0) one->body();
  }
}
