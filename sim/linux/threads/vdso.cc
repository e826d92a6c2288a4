#include "sim/linux/threads/vdso.h"

#include <elf.h>

#include <cstring>
#include <iterator>
#include <string_view>

// The code is data here, and runs only in the program. It is in assembly, because a compiler may
// add calls and instrumentation. It has 64 bytes for each of kFunctions, and then their helper.
asm(R"(
  .pushsection .rodata
  .balign 64
  .globl plumbline_vdso_code
  .hidden plumbline_vdso_code
plumbline_vdso_code:
.Lvdso_code:              # clock_gettime
  mov $228, %eax
  mov %edi, %ecx
  call .Lvdso_read
  jc .Lvdso_call
  mov %rax, (%rsi)
  mov %rdx, 8(%rsi)
  xor %eax, %eax
  ret

  .org .Lvdso_code + 64   # gettimeofday
  mov $96, %eax
  test %rdi, %rdi
  jz .Lvdso_call
  test %rsi, %rsi
  jnz .Lvdso_call
  xor %ecx, %ecx
  call .Lvdso_read
  jc .Lvdso_call
  mov %rax, (%rdi)
  mov %edx, %eax
  xor %edx, %edx
  mov $1000, %ecx
  div %ecx
  mov %rax, 8(%rdi)
  xor %eax, %eax
  ret

  .org .Lvdso_code + 128  # time
  mov $201, %eax
  xor %ecx, %ecx
  call .Lvdso_read
  jc .Lvdso_call
  test %rdi, %rdi
  jz 1f
  mov %rax, (%rdi)
1:ret

  .org .Lvdso_code + 192  # clock_getres
  mov $229, %eax
.Lvdso_call:
  syscall
  ret

  .org .Lvdso_code + 256  # getcpu
  lea -4096(%rip), %rax
  and $-4096, %rax        # ClockValues
  mov 64(%rax), %ecx      # processor
  xor %eax, %eax
  test %rdi, %rdi
  jz 1f
  mov %ecx, (%rdi)
1:test %rsi, %rsi
  jz 1f
  mov %eax, (%rsi)
1:ret

# Reads the clock ecx into rax (seconds) and rdx (nanoseconds), or sets the carry and keeps rax.
.Lvdso_read:
  lea -4096(%rip), %r8
  and $-4096, %r8         # ClockValues
  cmp $63, %ecx
  ja 2f
  bt %rcx, 48(%r8)        # known_clocks
  jnc 2f
  cmpq $0, 16(%r8)        # reads_left
  jle 2f
  decq 16(%r8)
  bts %rcx, 56(%r8)       # read_clocks
  mov 8(%r8), %rax        # tick
  add %rax, (%r8)         # last_reading
  mov 32(%r8), %rax       # steady_offset
  bt %rcx, 40(%r8)        # wall_clocks
  cmovc 24(%r8), %rax     # wall_offset
  add (%r8), %rax
  cqo
  mov $1000000000, %ecx
  idiv %rcx
  clc
  ret
2:stc
  ret
  .org .Lvdso_code + 384
  .popsection
)");
extern "C" const char plumbline_vdso_code[384];

namespace plumbline::supervisor {
namespace {

constexpr std::string_view kFunctions[] = {"__vdso_clock_gettime", "__vdso_gettimeofday",
                                           "__vdso_time", "__vdso_clock_getres", "__vdso_getcpu"};
constexpr Elf64_Word kSymbols = 1 + std::size(kFunctions);  // the first one is empty
constexpr Elf64_Xword kFunctionBytes = 64;
constexpr std::size_t kLoopInCode = 224;          // after clock_getres
constexpr Elf64_Half kVersion = 2;                // the first index that is not reserved
constexpr Elf64_Word kHashOfVersion = 0x3ae75f6;  // ELF's hash of LINUX_2.6

struct Image {
  Elf64_Ehdr header;
  Elf64_Phdr load;
  Elf64_Phdr dynamic;
  Elf64_Dyn tags[10];
  Elf64_Sym symbols[kSymbols];
  // A hash table with one bucket, whose chain leads from the last symbol to the first.
  Elf64_Word hash[3] = {1, kSymbols, kSymbols - 1};
  Elf64_Word chain[kSymbols];
  Elf64_Verdef version;
  Elf64_Verdaux version_name;
  Elf64_Half versions[kSymbols];
  char names[160];
  char code[sizeof plumbline_vdso_code];
};
static_assert(sizeof(Image) <= kPageBytes);

Elf64_Phdr segment(Elf64_Word type, Elf64_Word flags, Elf64_Off start, Elf64_Xword size) {
  return {type, flags, start, start, start, size, size, kPageBytes};
}

}  // namespace

std::size_t loop_in_vdso() { return offsetof(Image, code) + kLoopInCode; }

std::string vdso_image() {
  std::string names(1, '\0');
  const auto add_name = [&](std::string_view name) {
    const auto start = static_cast<Elf64_Word>(names.size());
    names.append(name) += '\0';
    return start;
  };
  Image image{.header = {.e_ident = {ELFMAG0, 'E', 'L', 'F', ELFCLASS64, ELFDATA2LSB, EV_CURRENT},
                         .e_type = ET_DYN,
                         .e_machine = EM_X86_64,
                         .e_version = EV_CURRENT,
                         .e_phoff = offsetof(Image, load),
                         .e_ehsize = sizeof(Elf64_Ehdr),
                         .e_phentsize = sizeof(Elf64_Phdr),
                         .e_phnum = 2},
              .load = segment(PT_LOAD, PF_R | PF_X, 0, sizeof(Image)),
              .dynamic = segment(PT_DYNAMIC, PF_R, offsetof(Image, tags), sizeof Image::tags),
              .tags = {{DT_SONAME, {add_name("linux-vdso.so.1")}},
                       {DT_HASH, {offsetof(Image, hash)}},
                       {DT_STRTAB, {offsetof(Image, names)}},
                       {DT_STRSZ, {sizeof Image::names}},
                       {DT_SYMTAB, {offsetof(Image, symbols)}},
                       {DT_SYMENT, {sizeof(Elf64_Sym)}},
                       {DT_VERDEF, {offsetof(Image, version)}},
                       {DT_VERDEFNUM, {1}},
                       {DT_VERSYM, {offsetof(Image, versions)}}},
              .version = {VER_DEF_CURRENT, 0, kVersion, 1, kHashOfVersion, sizeof(Elf64_Verdef), 0},
              .version_name = {add_name("LINUX_2.6"), 0}};
  for (Elf64_Word i = 1; i < kSymbols; ++i) {
    image.symbols[i] = {.st_name = add_name(kFunctions[i - 1]),
                        .st_info = ELF64_ST_INFO(STB_GLOBAL, STT_FUNC),
                        .st_shndx = 1,
                        .st_value = offsetof(Image, code) + (i - 1) * kFunctionBytes,
                        .st_size = kFunctionBytes};
    image.chain[i] = i - 1;
    image.versions[i] = kVersion;
  }
  names.copy(image.names, sizeof image.names);
  std::memcpy(image.code, plumbline_vdso_code, sizeof image.code);
  std::memcpy(image.code + kLoopInCode, &kCallsInLoop, sizeof kCallsInLoop);
  return {reinterpret_cast<const char*>(&image), sizeof image};
}

}  // namespace plumbline::supervisor
