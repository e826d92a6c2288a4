#include "sim/linux/supervisor/own_traps.h"

#include <gtest/gtest.h>

#if defined(__x86_64__) && __has_include(<seccomp.h>)
#include <cpuid.h>
#include <sys/prctl.h>
#include <x86intrin.h>

#include <array>
#include <csignal>

namespace plumbline::supervisor {
namespace {

bool traps_rdtsc() {
  int mode = 0;
  ::prctl(PR_GET_TSC, &mode);
  return mode == PR_TSC_SIGSEGV;
}

std::array<unsigned, 4> vendor_of_processor() {
  std::array<unsigned, 4> words{};
  __get_cpuid(0, words.data(), &words[1], &words[2], &words[3]);
  return words;
}

TEST(OwnTraps, TrappedInstructionsGiveRealResults) {
  const auto vendor = vendor_of_processor();
  const auto before = __rdtsc();
  set_own_traps(true);
  unsigned core = 0;
  const auto first = __rdtsc();
  const auto second = __rdtscp(&core);
  EXPECT_EQ(vendor_of_processor(), vendor);
  EXPECT_TRUE(traps_rdtsc());
  set_own_traps(false);
  EXPECT_FALSE(traps_rdtsc());
  EXPECT_LT(before, first);
  EXPECT_LT(first, second);
  EXPECT_LT(second, __rdtsc());
}

TEST(OwnTrapsDeathTest, OtherFaultsStillEndTheProcess) {
  EXPECT_DEATH((set_own_traps(true), ::raise(SIGSEGV)), "");
  // A privileged instruction faults with the same code as a trap.
  const auto halt = [] { asm volatile("hlt"); };
  EXPECT_DEATH((set_own_traps(true), halt()), "");
}

}  // namespace
}  // namespace plumbline::supervisor
#endif
