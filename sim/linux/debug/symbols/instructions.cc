// See the opcode maps in appendix A of Intel's manual, volume 2.

#include "sim/linux/debug/symbols/instructions.h"

#include <algorithm>
#include <cstring>

namespace plumbline::symbols {
namespace {

constexpr std::size_t kInstructionBytesMax = 15;

// What follows each opcode:
//   .  nothing      b  1 byte        m  ModRM             a  an address
//   x  invalid      w  2 bytes       B  ModRM, then b     v  z, or 8 bytes after REX.W
//   p  a prefix     e  3 bytes       Z  ModRM, then z     z  4 bytes, or 2 after the prefix 66
//   >  another map  d  4 bytes       t  ModRM, and for the instruction `test` then b or z
constexpr std::string_view kPlainForms =
    "mmmmbzxxmmmmbzx>mmmmbzxxmmmmbzxxmmmmbzpxmmmmbzpxmmmmbzpxmmmmbzpx"
    "pppppppppppppppp................xx>mppppzZbBxxxxbbbbbbbbbbbbbbbb"
    "BZxBmmmmmmmmxmxm..........x.....aaaa....bz......bbbbbbbbvvvvvvvv"
    "BBw.>>BZe.xx.bxxmmmmxxxxmmmmmmmmbbbbxxxxddxbxxxxpxpp..tt..xx..mm";
constexpr std::string_view kFormsAfter0F =
    "mmmmx.xxxxx.xm.Bmmmmmmmmmmmmmmmmxxxxxxxxmmmmmmmmx.x..xxx>x>xxxxx"
    "mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmBBBBmmm.mmmmmmmm"
    "ddddddddddddddddmmmmmmmmmmmmmmmm...mBmmm..xmBmmmmmmmmmmmmmBmmmmm"
    "mmBmBBBm........mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmm";
static_assert(kPlainForms.size() == 256 && kFormsAfter0F.size() == 256);

// Bytes beyond the end are zeros.
struct CodeReader {
  int peek() const { return at < code.size() ? code[at] & 0xff : 0; }
  int take() {
    const int byte = peek();
    ++at;
    return byte;
  }

  std::string_view code;
  std::size_t at = 0;
};

// Reads from the byte after `escape` to the opcode.
char take_form_in_other_map(CodeReader& reader, int escape) {
  int map = 1;
  if (escape == 0x0f) {
    if (kFormsAfter0F[reader.peek()] == '>') map = reader.take() == 0x38 ? 2 : 3;
  } else {  // VEX, or after 62 EVEX
    if (escape != 0xc5) map = reader.peek() & (escape == 0x62 ? 7 : 31);
    reader.at += escape == 0xc5 ? 1 : escape == 0xc4 ? 2 : 3;
  }
  const char form = kFormsAfter0F[reader.take()];
  if (map == 1) return form == '>' ? 'x' : form;
  return map == 3 ? 'B' : map == 2 || map == 5 || map == 6 ? 'm' : 'x';
}

struct Prefixes {
  bool has_short_operand = false;
  bool has_short_address = false;
  bool is_wide = false;
  bool has_high_base = false;
  bool has_lock = false;
  bool has_segment = false;  // of the thread's own storage
};

// Returns Instruction::base.
int take_modrm(CodeReader& reader, const Prefixes& prefixes) {
  const int modrm = reader.take();
  const int mod = modrm >> 6;
  if (mod == 3) return Instruction::kNoMemory;
  const int base = (modrm % 8 == 4 ? reader.take() : modrm) % 8;
  reader.at += mod == 1 ? 1 : mod == 2 || base == 5 ? 4 : 0;
  if (mod != 0 || base != 5) return base + (prefixes.has_high_base ? 8 : 0);
  return modrm % 8 == 5 ? Instruction::kNextInstruction : Instruction::kNoBase;
}

std::size_t size_of_immediate(char form, const Prefixes& prefixes) {
  const std::size_t operand = prefixes.has_short_operand && !prefixes.is_wide ? 2 : 4;
  switch (form) {
    case 'b':
    case 'B': return 1;
    case 'w': return 2;
    case 'e': return 3;
    case 'd': return 4;
    case 'z':
    case 'Z': return operand;
    case 'v': return prefixes.is_wide ? 8 : operand;
    case 'a': return prefixes.has_short_address ? 4 : 8;
    default: return 0;
  }
}

// By mov, xor or pop.
bool sets_register(std::string_view instruction, int number) {
  CodeReader reader{instruction};
  if (reader.peek() == 0x48) reader.take();
  const int opcode = reader.take();
  const int modrm = reader.take();
  if (opcode == 0x31 || opcode == 0x33) return modrm == 0xc0 + 9 * number;
  if (opcode == 0x89 || opcode == 0xc7) return (modrm & 0xc7) == 0xc0 + number;
  if (opcode == 0x8b) return (modrm >> 3 & 7) == number;
  return opcode == 0xb8 + number || opcode == 0x58 + number;
}

// Returns where decoding reaches or passes `place`, or nothing at an invalid instruction.
template <class Visit>
std::optional<std::size_t> decode_up_to(std::string_view code, std::size_t at, std::size_t place,
                                        Visit visit) {
  while (at < std::min(place, code.size())) {
    const std::optional<Instruction> next = decode_instruction(code.substr(at));
    if (!next) return std::nullopt;
    visit(at);
    at += next->size;
  }
  return at;
}

}  // namespace

std::optional<Instruction> decode_instruction(std::string_view code) {
  CodeReader reader{code.substr(0, kInstructionBytesMax)};
  Prefixes prefixes;
  int opcode = reader.take();
  for (; kPlainForms[opcode] == 'p'; opcode = reader.take()) {
    prefixes.has_short_operand |= opcode == 0x66;
    prefixes.has_short_address |= opcode == 0x67;
    prefixes.has_lock |= opcode == 0xf0;
    prefixes.has_segment |= opcode == 0x64 || opcode == 0x65;
    prefixes.is_wide = opcode >> 3 == 9;
    prefixes.has_high_base = (opcode & 0xf1) == 0x41;
  }
  const int second = reader.peek();
  char form = kPlainForms[opcode];
  if (form == '>') form = take_form_in_other_map(reader, opcode);
  if (form == 't') form = (second & 0x30) != 0 ? 'm' : opcode == 0xf6 ? 'B' : 'Z';
  Instruction found;
  if (form == 'm' || form == 'B' || form == 'Z') found.base = take_modrm(reader, prefixes);
  const std::size_t end_of_distance = reader.at + (form == 'd' ? sizeof found.distance : 0);
  found.size = reader.at + size_of_immediate(form, prefixes);
  if (form == 'x' || found.size > reader.code.size()) return std::nullopt;
  if (form == 'd' || found.base == Instruction::kNextInstruction)
    std::memcpy(&found.distance, &code[end_of_distance - sizeof found.distance], 4);
  // lea, and the rows of prefetches and nops
  const bool only_names = opcode == 0x8d || (opcode == 0x0f && (second >> 3 == 3 || second == 0xd));
  if (only_names || prefixes.has_segment) found.base = Instruction::kNoMemory;
  found.is_atomic = found.base != Instruction::kNoMemory &&
                    (prefixes.has_lock || opcode == 0x86 || opcode == 0x87);
  const int variant = second >> 3 & 7;
  found.is_branch =
      opcode == 0xe8 || opcode == 0xe9 || (opcode == 0xff && (variant == 2 || variant == 4));
  return found;
}

bool is_instruction_after(std::string_view code, std::size_t start, std::size_t place) {
  return decode_up_to(code, start, place, [](std::size_t) {}) == place;
}

// If these bytes are code, one of any 15 in a row begins an instruction.
bool looks_like_instruction(std::string_view code, std::size_t place, int input) {
  constexpr std::size_t kBytesBefore = 256;
  constexpr std::size_t kSetWithin = 24;
  const std::size_t first = place - std::min(place, kBytesBefore);
  bool is_confirmed = false;
  for (std::size_t start = first; start < (first == 0 ? 1 : first + kInstructionBytesMax);
       ++start) {
    bool has_input = false;
    const std::optional<std::size_t> end = decode_up_to(code, start, place, [&](std::size_t at) {
      has_input |= at + kSetWithin >= place && sets_register(code.substr(at), input);
    });
    if (end && end != place) return false;
    is_confirmed |= end && has_input;
  }
  return is_confirmed;
}

}  // namespace plumbline::symbols
