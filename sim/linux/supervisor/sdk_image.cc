#include "sim/linux/supervisor/sdk_image.h"

#include <elf.h>

#include <cstddef>
#include <cstring>
#include <iterator>
#include <string_view>
#include <type_traits>

#include "sim/linux/protocol/sdk_paths.h"

// The code is data here, and runs only in the programs. It is in assembly, so that each build has
// the same bytes, and a run replays with all of them. The path for records follows the code.
asm(R"(
  .pushsection .rodata
  .balign 64
  .globl plumbline_sdk_code
  .hidden plumbline_sdk_code
plumbline_sdk_code:
.Lsdk_code:               # returns 0 or false
  xor %eax, %eax
  ret

  .org .Lsdk_code + 16    # fuzz_get_random
  push $0
  mov %rsp, %rdi
  mov $8, %esi
  xor %edx, %edx
  mov $318, %eax          # getrandom
  syscall
  pop %rax
  ret

  .org .Lsdk_code + 48    # the version of the interface
  mov $2, %eax
  ret

  .org .Lsdk_code + 64    # fuzz_json_data
  lea .Lsdk_tail+1(%rip), %rax
  push $1
  push %rax
  push %rsi
  push %rdi
  mov %rsp, %r8
  mov $2, %r9d
  call .Lsdk_write
  add $32, %rsp
  ret

# Writes the r9 buffers at r8 as a record. eax is negative if the file cannot be opened.
.Lsdk_write:
  lea .Lsdk_code+512(%rip), %rdi
  mov $0x80001, %esi      # O_WRONLY | O_CLOEXEC
  mov $2, %eax            # open
  syscall
  test %eax, %eax
  js 1f
  mov %eax, %edi
  mov %r8, %rsi
  mov %r9, %rdx
  mov $20, %eax           # writev
  syscall
  mov $3, %eax            # close
  syscall
1:ret

  .org .Lsdk_code + 192   # the start of the program
  cmpq $2, (%rsp)
  jne 3f
  mov 16(%rsp), %rsi
  xor %edx, %edx
1:movzbl (%rsi,%rdx), %eax
  inc %edx
  cmp $46, %eax           # a point
  je 1b
  lea -48(%rax), %ecx
  cmp $9, %ecx            # a digit
  jbe 1b
  test %eax, %eax
  jnz 3f
  dec %edx
  jz 3f
  lea .Lsdk_tail(%rip), %rax
  push $2
  push %rax
  push %rdx
  push %rsi
  lea .Lsdk_head(%rip), %rax
  push $26
  push %rax
  mov %rsp, %r8
  mov $3, %r9d
  call .Lsdk_write
  mov %eax, %edi
  shr $31, %edi
2:mov $231, %eax          # exit_group
  syscall
3:mov $2, %edi
  lea .Lsdk_usage(%rip), %rsi
  mov $39, %edx
  mov $1, %eax            # write
  syscall
  jmp 2b

  .org .Lsdk_code + 352   # notify_coverage_v2
  movabs $0xffffffffff, %rax  # the longest lease, of the generation 0
  ret

  .org .Lsdk_code + 368   # coverage_lease_generation_addr
  lea .Lsdk_generation(%rip), %rax
  ret

  .org .Lsdk_code + 384
.Lsdk_generation:
  .quad 0
.Lsdk_head:
  .ascii "{\"plumbline_stop_faults\": "
.Lsdk_tail:
  .ascii "}\n"
.Lsdk_usage:
  .ascii "usage: $ANTITHESIS_STOP_FAULTS SECONDS\n"
  .org .Lsdk_code + 512
  .popsection
)");
extern "C" const char plumbline_sdk_code[512];

namespace plumbline::supervisor {
namespace {

struct SdkFunction {
  std::string_view name;
  Elf64_Addr offset = 0;  // in the code
};
// Nothing uses coverage. `false` and a long lease ask a program not to report that edge again.
constexpr SdkFunction kSdkFunctions[] = {{"fuzz_get_random", 16},
                                         {"fuzz_json_data", 64},
                                         {"fuzz_json_data_unfilterable", 64},
                                         {"fuzz_flush"},
                                         {"instrumentation_max_abi_version", 48},
                                         {"instrumentation_request_abi_version", 48},
                                         {"notify_coverage_v2", 352},
                                         {"coverage_lease_generation_addr", 368},
                                         {"__sanitizer_cov_pcs_init"},
                                         {"init_coverage_module"},
                                         {"notify_coverage"},
                                         {"__sanitizer_cov_trace_pc_guard"},
                                         {"__sanitizer_cov_trace_pc_guard_init"},
                                         {"__sanitizer_cov_trace_pc_guard_internal"}};
constexpr Elf64_Addr kStartOfProgram = 192;
constexpr Elf64_Word kSdkSymbols = 1 + std::size(kSdkFunctions);  // the first one is empty
constexpr Elf64_Xword kSdkPage = 4096;

struct SdkImage {
  Elf64_Ehdr header;
  Elf64_Phdr segments[4];
  Elf64_Dyn tags[7];
  Elf64_Sym symbols[kSdkSymbols];
  // A hash table with one bucket, whose chain leads from the last symbol to the first.
  Elf64_Word hash[3] = {1, kSdkSymbols, kSdkSymbols - 1};
  Elf64_Word chain[kSdkSymbols];
  char names[512];
  char code[sizeof plumbline_sdk_code];
  char records_path[64];
};
static_assert(sizeof(SdkImage) <= kSdkPage && std::has_unique_object_representations_v<SdkImage>);

}  // namespace

std::string sdk_image() {
  constexpr Elf64_Off kTags = offsetof(SdkImage, tags), kCode = offsetof(SdkImage, code);
  constexpr Elf64_Xword kSize = sizeof(SdkImage), kTagsSize = sizeof SdkImage::tags;
  SdkImage image{
      .header = {.e_ident = {ELFMAG0, 'E', 'L', 'F', ELFCLASS64, ELFDATA2LSB, EV_CURRENT},
                 .e_type = ET_DYN,
                 .e_machine = EM_X86_64,
                 .e_version = EV_CURRENT,
                 .e_entry = kCode + kStartOfProgram,
                 .e_phoff = offsetof(SdkImage, segments),
                 .e_ehsize = sizeof(Elf64_Ehdr),
                 .e_phentsize = sizeof(Elf64_Phdr),
                 .e_phnum = 4},
      // Older loaders write to the tags, so the file is mapped once more.
      .segments = {{PT_LOAD, PF_R | PF_X, 0, 0, 0, kSize, kSize, kSdkPage},
                   {PT_LOAD, PF_R | PF_W, 0, kSdkPage, 0, kSize, kSize, kSdkPage},
                   {PT_DYNAMIC, PF_R | PF_W, kTags, kSdkPage + kTags, 0, kTagsSize, kTagsSize, 8},
                   {PT_GNU_STACK, PF_R | PF_W, 0, 0, 0, 0, 0, 16}},
      .tags = {{DT_SONAME, {1}},
               {DT_HASH, {offsetof(SdkImage, hash)}},
               {DT_STRTAB, {offsetof(SdkImage, names)}},
               {DT_STRSZ, {sizeof SdkImage::names}},
               {DT_SYMTAB, {offsetof(SdkImage, symbols)}},
               {DT_SYMENT, {sizeof(Elf64_Sym)}}}};
  std::string names = std::string(1, '\0') + "libvoidstar.so" + '\0';
  for (Elf64_Word i = 1; const auto& [name, offset] : kSdkFunctions) {
    image.symbols[i] = {.st_name = static_cast<Elf64_Word>(names.size()),
                        .st_info = ELF64_ST_INFO(STB_GLOBAL, STT_FUNC),
                        .st_shndx = 1,
                        .st_value = kCode + offset};
    image.chain[i] = i - 1;
    names.append(name) += '\0';
    ++i;
  }
  names.copy(image.names, sizeof image.names);
  std::memcpy(image.code, plumbline_sdk_code, sizeof image.code);
  std::string_view(kRecordsPath).copy(image.records_path, sizeof image.records_path);
  return {reinterpret_cast<const char*>(&image), sizeof image};
}

}  // namespace plumbline::supervisor
