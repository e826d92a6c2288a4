// spinner NAME: loops without a system call, for spin_test.py.

#include <fcntl.h>
#include <immintrin.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <ucontext.h>
#include <unistd.h>

#include <atomic>
#include <bit>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <thread>

namespace {

std::atomic<int> flag;
std::atomic<int> locks[2];
volatile long counter = 0;

void start(const char* name, std::function<void()> body) {
  std::thread([=] {
    pthread_setname_np(pthread_self(), name);
    body();
  }).detach();
}

void print_time() {
  timespec time{};
  clock_gettime(CLOCK_MONOTONIC, &time);
  std::printf("%ld.%09ld\n", time.tv_sec % 86'400, time.tv_nsec);
}

void set_flag_after(unsigned seconds) {
  start("setter", [=] {
    sleep(seconds);
    flag = 1;
  });
}

void wait_for_flag() {
  while (flag == 0) _mm_pause();
}

void wait_for_input() {
  for (char byte = 0;;) (void)!read(STDIN_FILENO, &byte, 1);
}

void lock(int which) {
  while (locks[which].exchange(1) != 0) continue;
}

[[gnu::noinline]] void relax() { _mm_pause(); }

// The lowest address comes three times in a round, with the same registers.
void print_places_of_signals() {
  struct sigaction action{};
  action.sa_flags = SA_SIGINFO;
  action.sa_sigaction = [](int, siginfo_t*, void* context) {
    const greg_t* registers = static_cast<ucontext_t*>(context)->uc_mcontext.gregs;
    std::printf("%llx %lx\n", registers[REG_RIP], *std::bit_cast<long*>(registers[REG_RSP]));
    counter = counter + 1;
  };
  sigaction(SIGALRM, &action, nullptr);
  ualarm(10'000, 10'000);
  while (counter < 20) relax(), relax(), relax();
  ualarm(0, 0);
}

// Each thread looks at the flag only while it holds the lock, which the setter needs too.
void poll_under_lock() {
  const auto poll = [] {
    for (int seen = 0; seen == 0; locks[0] = 0) lock(0), seen = flag;
  };
  start("poller", poll);
  start("setter", [] {
    usleep(100'000);
    while (locks[0].exchange(1) != 0) usleep(1'000);
    flag = 1;
    locks[0] = 0;
  });
  poll();
}

// In each of these loops, only one kind of state changes.
void count() {
  set_flag_after(0);
  counter = 30'000'000;
  asm volatile("1: subq $1, %0; js 2f; cmp %%eax, %%eax; jmp 1b; 2:" : "+m"(counter));
  double sum = 0;
  while (sum < 3e7) asm volatile("" : "+x"(sum += 1));
  for (int i = 0; i < 1'000'000 && flag == 0; ++i) _mm_pause();
  std::printf("%ld %.0f %d\n", counter, sum, flag.load());
}

// The interrupts of the supervisor meet calls of all kinds.
void compute_between_calls() {
  const int folder = open("/usr/bin", O_RDONLY);
  static char entries[1 << 20];
  const long size = syscall(SYS_getdents64, folder, entries, sizeof entries);
  const int zeros = open("/dev/zero", O_RDONLY);
  static char block[16 << 20];
  int short_reads = 0;
  for (int i = 0; i < 100; ++i) {
    for (int k = 0; k < i % 20; ++k) {
      lseek(folder, 0, SEEK_SET);
      short_reads += syscall(SYS_getdents64, folder, entries, sizeof entries) != size;
    }
    if (i % 10 == 0) short_reads += read(zeros, block, sizeof block) != sizeof block;
    for (counter = 0; counter < i * 20'000;) counter = counter + 1;
    if (i % 2 == 0 && fork() == 0) _exit(0);
    wait(nullptr);
  }
  std::printf("%d\n", short_reads);
}

template <class Lock>
void deadlock(Lock take) {
  start("other", [=] { take(1), usleep(1'000), take(0); });
  take(0), usleep(100'000), take(1);
}

void deadlock_of_mutexes() {
  static std::mutex mutexes[2];
  deadlock([](int which) { mutexes[which].lock(); });
}

void loop_for_ever() {
  for (;;) asm volatile("");
}

const std::map<std::string, void (*)()> kModes = {
    {"places", print_places_of_signals},
    {"poll-under-lock", poll_under_lock},
    {"count", count},
    {"calls", compute_between_calls},
    {"long", [] { set_flag_after(900), wait_for_flag(); }},
    {"alone", wait_for_flag},
    {"spin-locks", [] { deadlock(lock); }},
    {"mutexes", deadlock_of_mutexes},
    {"endless", [] { start("looper", loop_for_ever), wait_for_input(); }},
    {"until-input", [] { start("waiter", wait_for_flag), wait_for_input(); }},
    {"child",
     [] {
       if (fork() == 0) {
         wait_for_flag();
       } else {
         wait_for_input();
       }
     }},
    {"counting",
     [] {
       for (set_flag_after(1); flag == 0;) counter = counter + 1;
     }},
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  kModes.at(argv[1])();
  print_time();
}
