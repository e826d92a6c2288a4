// Any log gives stacks of a bounded size, and each cause has a fingerprint of one line. That of a
// hang does not depend on the order of the threads.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "sim/linux/debug/frames/hangs.h"
#include "sim/linux/debug/frames/printed.h"
#include "sim/linux/debug/frames/readable.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace frames = plumbline::frames;
  const std::string_view log(reinterpret_cast<const char*>(data), size);
  for (const char* const scheme : {"_RN", "$LT$"}) {
    if (frames::for_reader({scheme + std::string(log)}).function.size() > 3 * size + 4)
      std::abort();
  }
  const frames::Stacks stacks = frames::read_printed_stacks(log);
  if (frames::read_final_stack(log).size() > 1) std::abort();
  if (frames::brief_text(stacks).empty() != frames::full_text(stacks).empty()) std::abort();
  const std::string hang = frames::fingerprint_of_hang(stacks);
  if (hang != frames::fingerprint_of_hang({stacks.rbegin(), stacks.rend()})) std::abort();
  for (const frames::Stack& stack : stacks) {
    if (stack.frames.empty() || stack.frames.size() > 100) std::abort();
    if (stack.cause.empty()) continue;
    const std::string fingerprint = frames::fingerprint_of(stack);
    if (fingerprint.size() > 1'000 || fingerprint.find('\n') != std::string::npos) std::abort();
  }
  return 0;
}
