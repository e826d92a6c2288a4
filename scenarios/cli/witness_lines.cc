#include "scenarios/cli/witness_lines.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "reports/run/operation_text.h"
#include "reports/run/trace_lines.h"
#include "reports/text.h"

namespace plumbline::cli {
namespace {

using TimedLine = std::pair<std::int64_t, std::string>;

constexpr std::size_t kFaultLinesMax = 6;
constexpr std::size_t kWitnessCharactersMax = 200;

TimedLine line_of_record(const reports::Trace& trace, const reports::TraceRecord& record) {
  const std::string text = reports::render_trace_line(
      trace, {record.time_ns, record.event, record.node, record.incarnation, &record});
  return {record.time_ns, "  " + reports::shortened(text, kWitnessCharactersMax)};
}

TimedLine line_of_operation(const checker::Operation& operation) {
  const std::string end =
      operation.returned_at == checker::kNever
          ? "never returns"
          : "returns at " + reports::seconds_number(operation.returned_at, 6) + " s";
  return {
      operation.invoked_at,
      fmt::format("> {} {} {}, {}", reports::seconds_number(operation.invoked_at, 9),
                  reports::plain(reports::served_by(operation)),
                  reports::shortened(reports::short_text(operation), kWitnessCharactersMax), end)};
}

// The arrivals of the last request and of the last answer during the operation.
void add_messages(const reports::Trace& trace, const checker::Operation& operation,
                  std::set<const reports::TraceRecord*>& messages) {
  const std::string client = reports::client_name(operation.process);
  const reports::TimeWindow window{operation.invoked_at, operation.returned_at};
  const reports::TraceRecord* request = nullptr;
  const reports::TraceRecord* answer = nullptr;
  for (const reports::TraceArrival& arrival : trace.arrivals) {
    if (arrival.record - trace.first >= trace.records.size()) continue;
    const reports::TraceRecord& record = trace.records[arrival.record - trace.first];
    if (!window.contains(record.time_ns)) continue;
    if (trace.node_name(arrival.sender) == client) request = &record;
    if (trace.node_name(record.node) == client) answer = &record;
  }
  messages.insert({request, answer});
  messages.erase(nullptr);
}

std::vector<TimedLine> last_faults(const reports::Trace& trace, std::int64_t end_ns,
                                   std::size_t most) {
  std::vector<TimedLine> lines;
  for (auto record = trace.records.rbegin(); record != trace.records.rend() && lines.size() < most;
       ++record) {
    if (record->node == 0 && record->time_ns <= end_ns && trace.name_of(*record) == "fault.started")
      lines.insert(lines.begin(), line_of_record(trace, *record));
  }
  return lines;
}

// The last ones during the operations of the witness.
std::vector<TimedLine> preemptions_during(const checker::History& history,
                                          const std::vector<std::uint64_t>& witness,
                                          const reports::Trace& trace, std::size_t most) {
  std::vector<TimedLine> lines;
  for (auto record = trace.records.rbegin(); record != trace.records.rend() && lines.size() < most;
       ++record) {
    const auto is_open = [&](std::uint64_t index) {
      const checker::Operation& one = history.operations[index];
      return reports::TimeWindow{one.invoked_at, one.returned_at}.contains(record->time_ns);
    };
    if (std::ranges::any_of(witness, is_open) && trace.name_of(*record) == "moment.preempted")
      lines.insert(lines.begin(), line_of_record(trace, *record));
  }
  return lines;
}

}  // namespace

std::vector<std::string> witness_lines(const checker::History& history,
                                       const std::vector<std::uint64_t>& witness,
                                       const reports::Trace& trace, std::size_t lines_max) {
  std::vector<TimedLine> timed;
  std::int64_t last_call_ns = 0;
  for (const std::uint64_t index : witness) {
    timed.push_back(line_of_operation(history.operations.at(index)));
    last_call_ns = std::max(last_call_ns, timed.back().first);
  }
  if (timed.size() > lines_max) {
    const auto first = timed.begin() + static_cast<std::ptrdiff_t>(lines_max / 2);
    const std::size_t left_out = timed.size() - lines_max + 1;
    first->second = fmt::format("> ... {} more; the report has all", left_out);
    timed.erase(first + 1, first + static_cast<std::ptrdiff_t>(left_out));
  }
  for (TimedLine& fault :
       last_faults(trace, last_call_ns, std::min(kFaultLinesMax, lines_max - timed.size())))
    timed.push_back(std::move(fault));
  for (TimedLine& preemption : preemptions_during(
           history, witness, trace, std::min(kFaultLinesMax, lines_max - timed.size())))
    timed.push_back(std::move(preemption));
  if (timed.size() + 2 * witness.size() <= lines_max) {
    std::set<const reports::TraceRecord*> messages;
    for (const std::uint64_t index : witness)
      add_messages(trace, history.operations[index], messages);
    for (const reports::TraceRecord* const record : messages)
      timed.push_back(line_of_record(trace, *record));
  }
  std::ranges::stable_sort(timed, {}, &TimedLine::first);
  std::vector<std::string> lines;
  for (TimedLine& line : timed) lines.push_back(std::move(line.second));
  return lines;
}

std::vector<std::string> fault_lines(const reports::Trace& trace, std::int64_t end_ns,
                                     std::size_t lines_max) {
  std::vector<std::string> lines;
  for (TimedLine& line : last_faults(trace, end_ns, std::min(kFaultLinesMax, lines_max)))
    lines.push_back(std::move(line.second));
  return lines;
}

}  // namespace plumbline::cli
