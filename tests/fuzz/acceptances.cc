// A file of accepted failures is refused with a reason, or gives identities with their dates.

#include "reports/campaign/acceptances.h"

#include <cstddef>
#include <cstdint>
#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto read =
      plumbline::reports::parse_acceptances({reinterpret_cast<const char*>(data), size}, "file");
  if (!read) {
    if (read.problem().reason.empty()) std::abort();
    return 0;
  }
  for (const plumbline::reports::Acceptance& one : read.value()) {
    if (one.identity.empty() || one.until.size() != 10) std::abort();
  }
  return 0;
}
