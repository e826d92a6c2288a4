// Any line gives a record with bounded texts, or is malformed for a reason.

#include "scenarios/assertions/record.h"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <variant>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline::assertions;
  const Record record = parse_record({reinterpret_cast<const char*>(data), size});
  if (const auto* one = std::get_if<Assertion>(&record)) {
    if (one->id.empty() || one->id.size() > 1'003 || one->details.size() > 1'003) std::abort();
  }
  if (const auto* one = std::get_if<StopFaults>(&record); one && one->duration.ns < 0) std::abort();
  if (const auto* one = std::get_if<Malformed>(&record); one && one->problem.empty()) std::abort();
  return 0;
}
