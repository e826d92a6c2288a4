#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "sim/vitals.h"

namespace plumbline::scenarios {

// Memory that the process of a job shares with its parent. A dying process fills it without using
// the heap, which may be corrupt.
struct BlackBox {
  enum class Cause : std::uint8_t {
    kNone,
    kSignal,
    kStackOverflow,
    kException,
    kOutOfMemory,
    kExit,
    kSanitizer,
    kStandstill,  // endless events at one simulated time
    // The parent sets these, and sends SIGALRM.
    kEndless,
    kBlocked,
  };
  struct Stack {
    std::size_t depth;
    std::array<std::uintptr_t, 96> addresses;  // innermost first
  };
  static constexpr std::size_t kSamplesMax = 400;

  sim::Vitals vitals;
  bool has_answered;
  bool has_last_words;
  Cause cause;
  sim::Vitals at_death;    // set together with the cause
  int number;              // the signal, or the exit status
  std::uintptr_t address;  // of a bad access
  std::array<char, 256> exception_type;
  std::array<char, 8192> exception_text;
  std::array<char, 32768> output;  // the end of what an OutputCapture had not yet read
  // An endless event is sampled several times, to find the function that it never leaves.
  std::size_t samples_wanted;
  std::size_t samples;
  std::array<Stack, kSamplesMax> stacks;

  const sim::Vitals& place() const { return cause == Cause::kNone ? vitals : at_death; }
};

// All zero, except that it continues the simulation of this process, if that is a job itself.
std::shared_ptr<BlackBox> make_black_box();

// In a forked process: runs the job, writes its answer to `answer_fd`, and ends the process. Any
// other end is noted in the box.
[[noreturn]] void run_with_black_box(const std::function<std::string()>& job, BlackBox& box,
                                     int answer_fd);

// If the process of this job dies, it first fills the box and then calls `words`, whose result
// becomes JobEnd::last_words. That call interrupts any code, so it may die too.
void set_last_words(std::function<std::string()> words);

bool runs_under_sanitizer();

}  // namespace plumbline::scenarios
