#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/linux/supervisor/tracee.h"

// System calls as text, in the notation of strace.
//
// Invariants: these functions only read from the thread, and an address that they cannot read is
// shown as a number. Their text is printable ASCII of bounded size, without ids of the kernel.
namespace plumbline::supervisor {

class CallText {
 public:
  // REQUIRES: the thread has stopped before the call.
  explicit CallText(const Tracee& thread);

  long number() const { return call_.number; }
  // `read(3</etc/hosts>, 0x7ffe1c, 512)`
  std::string without_result() const;
  // `read(3</etc/hosts>, "127.0.0.1", 512) = 9`
  std::string with_result(const Tracee& thread, long result) const;

 private:
  Call call_;
  std::vector<std::string> arguments_;
};

// "SIGKILL", or the number.
std::string name_of_signal(int signal);
// `["sh", "-c", "exit"]`
std::string text_of_words(const std::vector<std::string>& words);

}  // namespace plumbline::supervisor
