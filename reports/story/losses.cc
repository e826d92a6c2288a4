#include "reports/story/losses.h"

#include <algorithm>
#include <array>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "reports/story/deeds.h"

namespace plumbline::reports {
namespace {

constexpr std::array<std::string_view, 4> kLossKinds = {"disk.bytes_lost", "disk.name_lost",
                                                        "disk.truncation_lost", "disk.block_torn"};
constexpr std::size_t kFurtherLossesMax = 10;

std::vector<const TraceRecord*> losses_of_kind(const Trace& trace, const Moment& moment,
                                               std::string_view kind) {
  std::vector<const TraceRecord*> records = moment.records;
  std::erase_if(records, [&](const TraceRecord* one) { return trace.name_of(*one) != kind; });
  // The third number counts lost bytes, and is 0 for the other kinds.
  std::ranges::stable_sort(records, std::greater(),
                           [](const TraceRecord* one) { return one->numbers[2]; });
  return records;
}

}  // namespace

bool has_losses(const Trace& trace, const Moment& moment) {
  return std::ranges::any_of(moment.records, [&](const TraceRecord* record) {
    return std::ranges::count(kLossKinds, trace.name_of(*record)) > 0;
  });
}

Why::Step describe_losses(const Trace& trace, const Moment& moment) {
  Why::Step step{moment.time_ns, moment.event, moment.node, name_of_node(trace, moment.node)};
  const char* separator = ": ";
  std::size_t further = 0;
  for (const std::string_view kind : kLossKinds) {
    const std::vector<const TraceRecord*> losses = losses_of_kind(trace, moment, kind);
    if (losses.empty()) continue;
    step.text += separator + trace.text_of(*losses.front());
    separator = "; ";
    for (std::size_t i = 1; i < losses.size(); ++i) {
      if (++further <= kFurtherLossesMax) step.details.push_back(trace.text_of(*losses[i]));
    }
  }
  if (further > 0) step.text += "; and " + std::to_string(further) + " more";
  step.deed = step.text;
  return step;
}

}  // namespace plumbline::reports
