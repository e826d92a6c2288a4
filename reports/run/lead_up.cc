#include "reports/run/lead_up.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <ranges>

#include "reports/run/stacks.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kLeadingFaultsMax = 4;
// verdict.json has whole milliseconds.
constexpr std::int64_t kFaultTimeStep = 1'000'000;

bool outlasts_its_end(const FaultPeriod& fault) {
  return fault.family == "disk" ||
         (fault.family == "process" && fault.kind != "pause" && fault.kind != "slow-processor");
}

bool strikes(const FaultPeriod& fault, const std::string& node) {
  return fault.nodes.empty() || (" " + fault.nodes + ",").contains(" " + node + ",");
}

std::vector<const FaultPeriod*> faults_up_to_failure(const RunFiles& run) {
  const std::int64_t failed_at = run.violation_window().to_ns;
  std::vector<const FaultPeriod*> faults;
  for (const FaultPeriod& fault : run.faults) {
    if (fault.start_ns <= failed_at) faults.push_back(&fault);
  }
  std::ranges::stable_sort(faults, {}, &FaultPeriod::start_ns);
  return faults;
}

// "; n1 loses 18 unsynced bytes of log at offset 40", of the largest loss.
std::string losses_during(const FaultPeriod& fault, const Trace& trace) {
  const TraceRecord* largest = nullptr;
  std::uint64_t count = 0;
  for (const TraceRecord& record : trace.records) {
    if (record.time_ns < fault.start_ns || record.time_ns > fault.end_ns + kFaultTimeStep ||
        !is_loss(trace, record))
      continue;
    if (!strikes(fault, trace.node_name(record.node))) continue;
    ++count;
    // The third number counts lost bytes, and is 0 for the other kinds of losses.
    if (largest == nullptr || record.numbers[2] > largest->numbers[2]) largest = &record;
  }
  if (largest == nullptr) return "";
  const std::string text = trace.text_of(*largest);
  // Its callers follow, and are in the table of all losses.
  return fmt::format(": {} {}{}", trace.node_name(largest->node), text.substr(0, text.find("; ")),
                     count == 1 ? "" : fmt::format(", and {} more", count - 1));
}

}  // namespace

std::vector<const FaultPeriod*> leading_faults(const RunFiles& run) {
  if (run.verdict == SeedVerdict::kPass) return {};
  std::vector<const FaultPeriod*> faults = faults_up_to_failure(run);
  if (faults.size() <= kLeadingFaultsMax) return faults;
  if (run.is_shrunk) return {faults.end() - kLeadingFaultsMax, faults.end()};
  const auto first_of = [](auto&& range, const auto& holds) -> const FaultPeriod* {
    const auto found = std::ranges::find_if(range, [&](auto* one) { return holds(*one); });
    return found == range.end() ? nullptr : *found;
  };
  const auto is_active = [window = run.violation_window()](const FaultPeriod& one) {
    return window.overlaps(one.start_ns, one.end_ns);
  };
  const auto has_harmed_dead_node = [&](const FaultPeriod& one) {
    return run.death && outlasts_its_end(one) && strikes(one, run.death->node);
  };
  auto latest = faults | std::views::reverse;
  const FaultPeriod* const active = first_of(latest, is_active);
  const std::array suspects = {
      first_of(faults, is_active), active == nullptr ? faults.back() : active,
      first_of(latest, outlasts_its_end), first_of(latest, has_harmed_dead_node)};
  std::erase_if(faults, [&](const auto* one) { return !std::ranges::contains(suspects, one); });
  return faults;
}

std::string lead_up_html(const RunFiles& run) {
  if (run.verdict == SeedVerdict::kPass || !run.crash_json.empty()) return "";
  const std::vector<const FaultPeriod*> faults = leading_faults(run);
  const std::size_t all = faults_up_to_failure(run).size();
  if (all == 0) return run.is_shrunk ? "<p>Shrinking has left no fault.</p>\n" : "";
  const std::string share = faults.size() == all ? "" : fmt::format("{} of ", faults.size());
  std::string html = fmt::format("<p>{}{} {}:</p>\n<ul>\n", share, counted(all, "fault"),
                                 run.is_shrunk ? "that shrinking has left"
                                               : "before the failure, which need not be its cause");
  for (const FaultPeriod* fault : faults) {
    html += fmt::format(
        "<li><b>{}{}</b> from {} to {}{}\n", markup(fault->kind),
        fault->nodes.empty() ? "" : " of " + markup(shortened(fault->nodes, 200)),
        seconds_text(fault->start_ns), seconds_text(fault->end_ns),
        markup(shortened(outlasts_its_end(*fault) ? losses_during(*fault, run.trace) : "", 300)));
  }
  return html + "</ul>\n";
}

}  // namespace plumbline::reports
