// For never_ran_test.py. It fails if a breakpoint has changed its treatment of SIGTRAP.
// Without an argument, it calls no function whose name begins with "unused".

#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <csignal>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>
#include <utility>

void used_in_library();
void unused_in_library();

[[gnu::noinline]] void unused_small() { std::puts("small"); }
[[gnu::noinline]] void unused_large(const std::string& text) {
  std::puts((text + std::to_string(text.size()) + text).c_str());
}
[[gnu::noinline]] void used_in_child() { std::puts("child"); }
[[gnu::noinline]] void used_while_blocked() { std::puts("blocked"); }
[[gnu::noinline]] void used_with_handler() { std::puts("handler"); }
[[gnu::noinline]] void used_by_seeds_of_one_parity() { std::puts("even"); }
[[gnu::noinline]] void used_by_seeds_of_other_parity() { std::puts("odd"); }
// Its own copy stays, and is never called.
[[gnu::always_inline, gnu::used]] inline void used_inline() { std::puts("inline"); }

// Each begins with an atomic instruction, which is also a site of the fault `preempt`.
template <int kStep>
[[gnu::noinline]] void add(std::atomic<int>& sum) {
  sum += kStep;
}

// Each seed calls some for the first time, soon after a system call.
template <int... kSteps>
void add_by_chance(std::atomic<int>& sum, std::integer_sequence<int, kSteps...>) {
  static constexpr std::array kAll = {add<kSteps + 1>...};
  for (std::size_t i = 0, chance = 0; i < 10; ++i) {
    getentropy(&chance, sizeof chance);
    kAll[chance % kAll.size()](sum);
  }
}

void require_blocked_trap(void (*function)()) {
  sigset_t all, before, after;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, &before);
  function();
  sigprocmask(SIG_SETMASK, &before, &after);
  if (sigismember(&after, SIGTRAP) != 1) std::abort();
}

int main(int count, char** words) {
  if (count > 1) {
    unused_small();
    unused_large(words[1]);
    unused_in_library();
  }
  used_in_library();
  used_inline();
  if (fork() == 0) return used_in_child(), 0;
  wait(nullptr);
  require_blocked_trap(used_while_blocked);
  std::signal(SIGTRAP, [](int) {});
  require_blocked_trap(used_with_handler);
  std::raise(SIGTRAP);
  // As with generated code, the fault now also makes single steps.
  if (mmap(nullptr, 1, PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) == MAP_FAILED) return 1;
  std::atomic<int> sum = 0;
  const auto work = [&] { add_by_chance(sum, std::make_integer_sequence<int, 250>()); };
  const std::jthread other(work);
  work();
  unsigned char chance = 0;
  getentropy(&chance, 1);
  if (chance % 2 == 0) used_by_seeds_of_one_parity();
  if (chance % 2 == 1) used_by_seeds_of_other_parity();
}
