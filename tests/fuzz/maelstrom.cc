// Whatever bytes come as a history of a workload of Maelstrom, they are refused with a reason, or
// get a verdict whose leading finding has a sentence.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <sstream>
#include <string>

#include "checker/check.h"
#include "checker/formats/load.h"
#include "checker/history/workloads.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline::checker;
  for (const MaelstromWorkload& workload : kMaelstromWorkloads) {
    const std::string name(workload.name);
    std::istringstream in(std::string(reinterpret_cast<const char*>(data), size));
    const auto history = load_history(in, "f", {.format = "jepsen-edn", .workload = name});
    if (!history) {
      if (history.problem().reason.empty()) std::abort();
      continue;
    }
    const CheckResult result =
        check_history(history.value(), {.step_budget = 10'000, .workload = name});
    if (result.finding() != nullptr && result.finding()->sentence.empty()) std::abort();
    static_cast<void>(render_text(result, history.value()));
  }
  return 0;
}
