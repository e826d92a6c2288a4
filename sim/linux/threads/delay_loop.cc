#include "sim/linux/threads/delay_loop.h"

#include <sys/user.h>

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace plumbline::supervisor {
namespace {

constexpr std::string_view kPause = "\xf3\x90";

// The number of the counter's register, if the code is: pause; decrement; jnz to the pause.
std::optional<int> counter_of_delay_loop(std::string code) {
  if (!code.starts_with(kPause)) return std::nullopt;
  std::size_t at = kPause.size();
  const int rex = (code[at] & 0xf0) == 0x40 ? code[at++] : 0;
  const int number = (rex & 1) << 3 | (code[at + 1] & 7);
  code[at + 1] &= ~7;
  // dec, sub $1 and add $-1
  for (const std::string decrement : {"\xff\xc8", "\x83\xe8\x01", "\x83\xc0\xff"}) {
    const auto length = static_cast<int>(at + decrement.size() + 2);
    if (code.substr(at).starts_with(decrement + '\x75' + static_cast<char>(-length))) return number;
  }
  return std::nullopt;
}

}  // namespace

void skip_delay_loop(Tracee& thread) {
  std::string code(10, '\0');  // a pause before the longest loop
  try {
    thread.read(thread.registers().rip - kPause.size(), code.data(), code.size());
  } catch (const BadAddress&) {
    return;
  }
  // The pause takes nearly all the time, so an interrupt comes before or after it.
  std::optional<int> counter = counter_of_delay_loop(code);
  if (!counter) counter = counter_of_delay_loop(code.substr(kPause.size()));
  if (!counter) return;
  user_regs_struct& r = thread.change_registers();
  const std::array registers = {&r.rax, &r.rcx, &r.rdx, &r.rbx, &r.rsp, &r.rbp, &r.rsi, &r.rdi,
                                &r.r8,  &r.r9,  &r.r10, &r.r11, &r.r12, &r.r13, &r.r14, &r.r15};
  *registers.at(*counter) = 1;
}

}  // namespace plumbline::supervisor
