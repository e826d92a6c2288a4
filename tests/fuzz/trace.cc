// No content of trace.bin crashes its reader, or reaches a terminal as a control character.

#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "reports/run/trace_lines.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline::reports;
  const auto trace = parse_trace({reinterpret_cast<const char*>(data), size}, "trace.bin");
  if (!trace) return 0;
  for (const TraceLine& line : list_trace_lines(trace.value())) {
    const std::string text = render_trace_line(trace.value(), line);
    if (text.find_first_of("\n\r\x1b") != text.npos) std::abort();
  }
  return 0;
}
