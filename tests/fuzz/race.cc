// Any race.json is refused, or gives lines without control characters, and can be written and read
// again.

#include "reports/run/race.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace reports = plumbline::reports;
  const auto race = reports::parse_race({reinterpret_cast<const char*>(data), size});
  if (!race) return 0;
  const std::string text = reports::race_text(*race);
  if (std::ranges::any_of(text, [](unsigned char c) { return c < ' ' && c != '\n'; })) std::abort();
  if (reports::race_section(*race).contains("<script")) std::abort();
  if (reports::race_text(reports::parse_race(reports::race_json(*race)).value()) != text)
    std::abort();
  return 0;
}
