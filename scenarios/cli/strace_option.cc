#include "scenarios/cli/strace_option.h"

#include <fmt/format.h>

#include <algorithm>

#include "reports/text.h"
#include "scenarios/subjects/common/failures/inspectable.h"
#include "sim/trace/trace_details.h"

namespace plumbline::cli {

Status StracedCalls::check(const LineFilter& filter, const scenarios::Scenario& scenario) {
  if (filter.straced_nodes().empty() || programs::is_supervised(scenario)) return {};
  return Error{Errc::kInvalid,
               "--strace needs a run of `sim --server`, or of `sim --bin` without --lockstep; " +
                   scenario.name + " has no such program, so use --node for a node's records"};
}

Status StracedCalls::watch(const LineFilter& filter, sim::Simulation& simulation) {
  sim::TraceDetails& details = *simulation.trace().details();
  for (const std::string& name : filter.straced_nodes()) {
    const std::vector<NodeId> nodes = simulation.nodes();
    const auto node = std::ranges::find_if(nodes, [&](NodeId one) {
      return name == simulation.name(one) || name == std::to_string(one.value);
    });
    if (node == nodes.end()) {
      std::string known;
      for (const NodeId one : nodes) known += (known.empty() ? "" : ", ") + simulation.name(one);
      return Error{Errc::kInvalid, "--strace " + name + ": this run has only " + known};
    }
    details.straced.insert(*node);
    silent_[*node] = name;
  }
  details.take_system_calls = [this, &filter, &simulation](NodeId node, std::string_view calls) {
    silent_.erase(node);
    const RunPoint now{simulation.events(), simulation.now()};
    if (!filter.includes(now)) return;
    for (const std::string_view call : reports::lines_of(calls)) {
      std::string text =
          fmt::format("{} {}.{} strace {}", reports::seconds_number(now.time->ns, 9),
                      simulation.name(node), simulation.incarnation(node).value, call);
      if (filter.matches(text)) lines_.push_back({*now.event, std::move(text)});
    }
  };
  return {};
}

Result<std::vector<std::string>> StracedCalls::choose_lines(const LineFilter& filter,
                                                            const reports::Trace& trace,
                                                            TrueTime end) {
  if (silent_.empty()) return filter.choose_lines(trace, end, std::move(lines_));
  const std::string& name = silent_.begin()->second;
  return Error{Errc::kInvalid, "--strace " + name + ": this node has started no program; --node " +
                                   name + " prints its records"};
}

}  // namespace plumbline::cli
