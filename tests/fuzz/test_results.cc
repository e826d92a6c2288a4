// Any report of a test runner gives failed tests that have a name, and a place of one line.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "scenarios/subjects/common/test_results/failed_tests.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace results = plumbline::test_results;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  for (const auto read : {results::read_junit, results::read_tap, results::read_printed}) {
    for (const results::FailedTest& test : read(text)) {
      if (test.name.empty() || test.place.find('\n') != std::string::npos) std::abort();
    }
  }
  return 0;
}
