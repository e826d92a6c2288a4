// Only the address in an instruction matters here, which all opcodes encode alike. See the opcode
// maps in appendix A of Intel's manual, volume 2.

#include "sim/linux/threads/operands.h"

#include <algorithm>
#include <cstring>
#include <initializer_list>
#include <string_view>
#include <utility>

namespace plumbline::supervisor {
namespace {

using Word = std::uint64_t;

bool is_in(int byte, std::initializer_list<std::pair<int, int>> ranges) {
  return std::ranges::any_of(
      ranges, [&](const auto& range) { return range.first <= byte && byte <= range.second; });
}

// An instruction up to its opcode.
struct Head {
  const std::uint8_t* rest = nullptr;
  int map = 0;  // 1 after 0F, 2 after 0F 38, 3 after 0F 3A
  int opcode = 0;
  int rex = 0;  // the bits W, R, X and B
  Word segment = 0;
  bool has_short_address = false;
  bool has_short_operand = false;
  bool has_lock = false;
  bool has_rep = false;
  bool is_evex = false;
};

Head head_of(const Code& code, const user_regs_struct& registers) {
  constexpr std::string_view kPrefixes = "\x26\x2e\x36\x3e\x64\x65\x66\x67\xf0\xf2\xf3";
  Head head;
  const std::uint8_t* at = code.data();
  for (; at < &code[14] && (*at >> 4 == 4 || kPrefixes.find(char(*at)) != kPrefixes.npos); ++at) {
    head.rex = *at >> 4 == 4 ? *at & 15 : 0;
    if (*at == 0x64) head.segment = registers.fs_base;
    if (*at == 0x65) head.segment = registers.gs_base;
    head.has_short_operand |= *at == 0x66;
    head.has_short_address |= *at == 0x67;
    head.has_lock |= *at == 0xf0;
    head.has_rep |= *at >= 0xf2;
  }
  if (*at == 0x0f) {
    head.map = at[1] == 0x38 ? 2 : at[1] == 0x3a ? 3 : 1;
    at += std::min(head.map, 2);
  } else if (*at == 0xc5) {
    head.map = 1;
    at += 2;
  } else if (*at == 0xc4 || *at == 0x62) {
    head.is_evex = *at == 0x62;
    head.map = at[1] & (head.is_evex ? 15 : 31);
    head.rex = ~at[1] >> 5 & 7;
    at += head.is_evex ? 4 : 3;
  }
  head.opcode = *at;
  head.rest = at + 1;
  return head;
}

bool is_described(const Head& head) {
  const bool has_address = *head.rest >> 6 != 3;
  switch (head.map) {
    case 0:  // ports, segments, pushf and popf, absolute addresses, enter, interrupts, xlat, APX
      return !is_in(head.opcode, {{0x6c, 0x6f},
                                  {0x8e, 0x8f},
                                  {0x9c, 0x9d},
                                  {0xa0, 0xa3},
                                  {0xc8, 0xc8},
                                  {0xca, 0xcf},
                                  {0xd5, 0xd7},
                                  {0xf1, 0xf1}});
    case 1:  // xsave and its kin, but not the fences or cmpxchg16b
      if (head.opcode == 0xae) return !has_address;
      if (head.opcode == 0xc7) return (*head.rest >> 3 & 7) == 1;
      // syscall, rdtsc, cpuid, segments, maskmov
      return !is_in(head.opcode,
                    {{0x00, 0x0c}, {0x30, 0x37}, {0xa0, 0xa2}, {0xa8, 0xaa}, {0xf7, 0xf7}});
    case 2:  // tiles, gathers, scatters, movdir64b
      return !is_in(head.opcode, {{0x49, 0x4b}, {0x90, 0x93}, {0xa0, 0xa3}, {0xf8, 0xf8}});
    default: return head.map == 3;
  }
}

// Whether a ModRM byte follows, and its address is used. That excludes lea and the long nops.
bool uses_modrm(const Head& head) {
  if (head.map == 1)
    return !is_in(head.opcode, {{0x18, 0x1f}, {0x77, 0x77}, {0x80, 0x8f}, {0xc8, 0xcf}});
  if (head.map > 1) return true;
  if (head.opcode < 0x40) return head.opcode % 8 < 4;
  return is_in(head.opcode, {{0x63, 0x63},
                             {0x69, 0x69},
                             {0x6b, 0x6b},
                             {0x80, 0x8c},
                             {0xc0, 0xc1},
                             {0xc6, 0xc7},
                             {0xd0, 0xd3},
                             {0xd8, 0xdf},
                             {0xf6, 0xf7},
                             {0xfe, 0xff}});
}

std::vector<MemoryRange> ranges_of_modrm(const Head& head, const Code& code,
                                         const user_regs_struct& r) {
  const std::array<Word, 16> values = {r.rax, r.rcx, r.rdx, r.rbx, r.rsp, r.rbp, r.rsi, r.rdi,
                                       r.r8,  r.r9,  r.r10, r.r11, r.r12, r.r13, r.r14, r.r15};
  const std::uint8_t* at = head.rest;
  const int modrm = *at++;
  const int mod = modrm >> 6;
  if (mod == 3) return {};
  Word size = head.map != 0 ? 64 : is_in(head.opcode, {{0xd8, 0xdf}}) ? 108 : 8;
  if (head.map == 1 && is_in(head.opcode, {{0xa3, 0xc1}})) size = 8;  // such as cmpxchg and movzx
  Word address = head.segment;
  const bool has_sib = modrm % 8 == 4;
  const int sib = has_sib ? *at++ : modrm;
  const int index = (sib >> 3 & 7) | (head.rex & 2) << 2;
  if (has_sib && index != 4) address += values[index] << (sib >> 6);
  const bool has_base = mod != 0 || sib % 8 != 5;
  if (has_base) address += values[sib % 8 | (head.rex & 1) << 3];
  if (mod == 2 || !has_base) {
    std::int32_t displacement = 0;
    std::memcpy(&displacement, at, sizeof displacement);
    address += displacement;
  }
  if (!has_base && !has_sib) {  // from the instruction's end, after up to 4 bytes of an immediate
    address += r.rip + (at + 4 - code.data());
    size += 4;
  }
  // bt, bts, btr and btc add the number of a bit, which has 32 or 64 bits itself.
  if (head.map == 1 && is_in(head.opcode, {{0xa3, 0xbb}}) && head.opcode % 8 == 3) {
    const Word bit = values[(modrm >> 3 & 7) | (head.rex & 4) << 1];
    address += ((head.rex & 8) != 0 ? std::int64_t(bit) : std::int32_t(bit)) >> 3;
  }
  if (mod != 1) return {{address, size}};
  // EVEX multiplies a short displacement by a size that depends on the opcode.
  std::vector<MemoryRange> ranges;
  for (std::int64_t factor = 1; factor <= (head.is_evex ? 64 : 1); factor *= 2)
    ranges.push_back({address + factor * std::int8_t(*at), size});
  return ranges;
}

// Arithmetic and logic with a register or an immediate, but not cmp; not and neg; inc and dec.
std::optional<MemoryRange> plain_update_of(const Head& head, Word address) {
  const int variant = *head.rest >> 3 & 7;
  const bool has_immediate = is_in(head.opcode, {{0x80, 0x83}});
  const bool updates = head.opcode < 0x38 ? head.opcode % 8 < 2
                       : has_immediate    ? variant != 7
                                          : (head.opcode >> 1 == 0xf6 >> 1 && variant >> 1 == 1) ||
                                                (head.opcode >= 0xfe && variant < 2);
  if (head.map != 0 || head.has_lock || !updates) return std::nullopt;
  const Word size = head.opcode % 2 == 0     ? 1
                    : (head.rex & 8) != 0    ? 8
                    : head.has_short_operand ? 2
                                             : 4;
  const bool is_from_end = (*head.rest & 0xc7) == 5;
  if (is_from_end && has_immediate) address += head.opcode == 0x81 ? std::min<Word>(size, 4) : 1;
  return MemoryRange{address, size};
}

}  // namespace

std::optional<Operands> operands_of(const Code& code, const user_regs_struct& registers) {
  const Head head = head_of(code, registers);
  if (!is_described(head)) return std::nullopt;
  Operands operands{.is_pause = code[0] == 0xf3 && code[1] == 0x90};
  const auto is_one_of = [&](std::initializer_list<std::pair<int, int>> opcodes) {
    return head.map == 0 && is_in(head.opcode, opcodes);
  };
  if (uses_modrm(head)) operands.data = ranges_of_modrm(head, code, registers);
  if (!operands.data.empty())
    operands.plain_update = plain_update_of(head, operands.data[0].address);
  // A single step makes one round of a repeated instruction for strings.
  if (is_one_of({{0xa4, 0xa7}, {0xaa, 0xaf}})) {
    operands.data = {{head.segment + registers.rsi, 8}, {registers.rdi, 8}};
    operands.is_repeated = head.has_rep;
  }
  if (is_one_of({{0x50, 0x5f}, {0x68, 0x6a}, {0xc2, 0xc3}, {0xe8, 0xe8}, {0xff, 0xff}}))
    operands.stack = {registers.rsp - 8, 16};
  if (is_one_of({{0xc9, 0xc9}})) operands.stack = {registers.rbp, 8};
  if (head.has_short_address && !operands.data.empty()) return std::nullopt;
  return operands;
}

}  // namespace plumbline::supervisor
