#include "sim/linux/debug/symbols/sites.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>

#ifdef __x86_64__
// Each function begins with `mov $NUMBER,%eax`, by which the test finds it.
asm(R"(
  .pushsection .text
  .cfi_startproc
  mov $0x51735101, %eax
  push %rbp
  mov %rsp, %rbp
  mov -8(%rbp), %eax
  mov 8(%rsp), %eax
  lea 8(%rdi), %rax
  mov %fs:0, %rax
  nopl (%rax)
  mov (%rdi), %eax
  mov (%r12), %eax
  lock incl (%rdi)
  xchg %eax, (%rdi)
  call pthread_mutex_lock@PLT
  call getppid@PLT
  call *pthread_cond_signal@GOTPCREL(%rip)
  jmp pthread_mutex_unlock@PLT
  .cfi_endproc

  .cfi_startproc
  mov $0x51735102, %eax
  mov -8(%rbp), %eax
  ret
  .cfi_endproc

  .cfi_startproc
  mov $0x51735103, %eax
  mov (%rdi), %eax
  ret
  .byte 0x06, 0x07
  .cfi_endproc
  .popsection
)");

namespace plumbline::symbols {
namespace {

const std::string& own_file() {
  static const std::string kBytes = [] {
    std::ifstream file("/proc/self/exe", std::ios::binary);
    return std::string(std::istreambuf_iterator<char>(file), {});
  }();
  return kBytes;
}

// "S" for each site of kSync, and "M" for each of kMemory.
std::string kinds_in_function(char number) {
  const std::string_view file = own_file();
  const Sites sites(file);
  const std::string head = std::string("\xb8") + number + "QsQ";
  const auto function = std::ranges::find_if(sites.functions(), [&](const auto& one) {
    return file.substr(one.offset).starts_with(head);
  });
  if (function == sites.functions().end()) return "no function";
  std::string kinds;
  for (const Site& site : sites.find(file, *function))
    kinds += site.kind == Site::Kind::kSync ? 'S' : 'M';
  return kinds;
}

TEST(Sites, AreLocksAtomicsAndMemoryBeyondTheStack) { EXPECT_EQ(kinds_in_function(1), "MMSSSMSS"); }

TEST(Sites, WithoutAFramePointerRbpLeadsToData) { EXPECT_EQ(kinds_in_function(2), "M"); }

TEST(Sites, AFunctionWithDataHasNone) { EXPECT_EQ(kinds_in_function(3), ""); }

TEST(Sites, AProgramOfTheUserMayHaveTheNameOfABuildTool) {
  EXPECT_TRUE(is_build_tool("/usr/lib/go/bin/go"));
  EXPECT_TRUE(is_build_tool("/usr/lib/go/pkg/tool/linux_amd64/link"));
  EXPECT_FALSE(is_build_tool("/src/build/go"));
}

TEST(Sites, OtherFilesHaveNoFunctions) {
  EXPECT_TRUE(Sites("#!/bin/sh\n").functions().empty());
  EXPECT_TRUE(Sites(std::string_view(own_file()).substr(0, 4096)).functions().empty());
}

}  // namespace
}  // namespace plumbline::symbols
#endif
