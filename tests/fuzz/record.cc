// Any line gives a record with bounded texts, or is malformed for a reason. No bytes hide a false
// assertion that follows them, or that has them in a string of its details.

#include "scenarios/subjects/common/assertions/record.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <variant>

#include "sim/linux/records/record_splitter.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline::assertions;
  const Record record = parse_record({reinterpret_cast<const char*>(data), size});
  if (const auto* one = std::get_if<Assertion>(&record)) {
    if (one->id.empty() || one->id.size() > 1'003 || one->details.size() > 1'003) std::abort();
  }
  if (const auto* one = std::get_if<StopFaults>(&record); one && one->duration.ns < 0) std::abort();
  if (const auto* one = std::get_if<Malformed>(&record); one && one->problem.empty()) std::abort();

  std::string text(reinterpret_cast<const char*>(data), size);
  if (may_be_failure(text) && describe_failure(text).empty()) std::abort();
  const auto finds_failure = [](const std::string& bytes) {
    plumbline::records::RecordSplitter splitter;
    return std::ranges::any_of(splitter.add(bytes), [](const std::string& line) {
      const Record found = parse_record(line);
      const auto* const one = std::get_if<Assertion>(&found);
      return one != nullptr && one->id == "it" && one->fails();
    });
  };
  const std::string start = R"({"antithesis_assert":{"condition":false,"details":")";
  const std::string end = "\",\"id\":\"it\"}}\n";
  if (!finds_failure(text + "\n" + start + end)) std::abort();
  std::erase(text, '"');
  if (!finds_failure(start + text + " " + end)) std::abort();
  return 0;
}
