#include "sim/linux/debug/symbols/symbols.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <ucontext.h>
#include <unistd.h>

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#ifdef __x86_64__
namespace plumbline::symbols {
namespace {

std::size_t count_own_frames(Symbols& symbols) {
  ucontext_t context{};
  ::getcontext(&context);
  Registers registers{};
  registers[6] = context.uc_mcontext.gregs[REG_RBP];
  registers[7] = context.uc_mcontext.gregs[REG_RSP];
  registers.back() = context.uc_mcontext.gregs[REG_RIP];
  return symbols.unwind(::getpid(), registers).size();
}

// As when one ld.so runs several programs, which then share their Symbols.
TEST(Symbols, UnwindsAfterTheFirstModuleIsGone) {
  constexpr std::size_t kBytes = 4096;
  const int file = ::open("/bin/sh", O_RDONLY | O_CLOEXEC);
  void* const first = ::mmap(std::bit_cast<void*>(std::uintptr_t{0x100000}), kBytes, PROT_READ,
                             MAP_PRIVATE | MAP_FIXED_NOREPLACE, file, 0);
  ::close(file);
  ASSERT_NE(first, MAP_FAILED);
  Symbols symbols;
  EXPECT_GT(count_own_frames(symbols), 1U);
  ::munmap(first, kBytes);
  symbols.place_of(::getpid(), 0);
  // These strings reuse the memory that the module has had.
  std::vector<std::string> junk;
  for (std::size_t i = 0; i < 8192; ++i) junk.emplace_back(16 + i % 1024, 'x');
  EXPECT_GT(count_own_frames(symbols), 1U);
}

}  // namespace
}  // namespace plumbline::symbols
#endif
