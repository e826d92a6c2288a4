#include "reports/run/trace_details.h"

#include <algorithm>

#include "reports/text.h"

namespace plumbline::reports {
namespace {

// Twice what the simulator keeps. A row can repeat a long text in a few bytes.
constexpr std::size_t kTraceTextBytesMax = std::size_t{256} << 20;

using Cells = Json::array_t;

// Empty if the value is not an array.
const Cells& cells_in(const Json& value) {
  static const Cells none;
  return value.is_array() ? value.get_ref<const Cells&>() : none;
}

bool has_counts(const Cells& cells, std::size_t count) {
  return cells.size() >= count && std::all_of(cells.data(), cells.data() + count,
                                              [](auto& cell) { return cell.is_number_unsigned(); });
}

void read_arrivals(const Json& header, Trace& trace) {
  for (const Json& row : member(header, "arrivals")) {
    const Cells& cells = cells_in(row);
    if (cells.size() != 3 || !has_counts(cells, 3)) continue;
    trace.arrivals.push_back({cells[0].get<std::uint64_t>(), cells[1].get<std::uint32_t>(),
                              cells[2].get<std::uint64_t>()});
  }
}

void read_simulator_events(const Json& header, Trace& trace) {
  const Cells& cells = cells_in(member(header, "events"));
  if (!has_counts(cells, cells.size())) return;
  trace.events.reserve(cells.size() / 3);
  std::uint64_t time = 0;
  for (std::size_t i = 0; i + 2 < cells.size(); i += 3) {
    const std::uint64_t event = i / 3;
    time += cells[i].get<std::uint64_t>();
    trace.events.push_back(
        {.event = event,
         .scheduled_by = event - std::min(event, cells[i + 1].get<std::uint64_t>()),
         .time_ns = static_cast<std::int64_t>(time),
         .node = cells[i + 2].get<std::uint32_t>()});
  }
}

void read_reached_probes(const Json& header, Trace& trace) {
  const Cells& probes = cells_in(member(header, "probes"));
  const Cells& cells = cells_in(member(header, "reached"));
  if (!has_counts(cells, cells.size())) return;
  for (std::size_t i = 0; i + 1 < cells.size(); i += 2) {
    const auto event = cells[i].get<std::size_t>();
    const auto probe = cells[i + 1].get<std::size_t>();
    if (event >= trace.events.size() || probe >= probes.size()) continue;
    trace.events[event].probes.push_back(text_in(probes[probe], "name"));
  }
}

void read_mishaps(const Json& header, Trace& trace) {
  for (const Json& row : member(header, "mishaps")) {
    const Cells& cells = cells_in(row);
    if (!has_counts(cells, 2)) continue;
    const auto type = cells[1].get<std::uint64_t>();
    if (type > static_cast<std::uint64_t>(TraceMishap::Type::kRepeated)) continue;
    TraceMishap& mishap = trace.mishaps.emplace_back();
    mishap.type = static_cast<TraceMishap::Type>(type);
    mishap.record = cells[0].get<std::uint64_t>();
    if (has_counts(cells, 3)) mishap.fault = cells[2].get<std::uint32_t>();
  }
}

void read_node_texts(const Json& header, Trace& trace) {
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::string> previous;
  std::size_t bytes = 0;
  for (const Json& row : member(header, "texts")) {
    const Cells& cells = cells_in(row);
    if (cells.size() != 8 || !has_counts(cells, 7) || !cells[7].is_string()) continue;
    std::array<std::uint64_t, 7> numbers{};
    for (std::size_t i = 0; i < numbers.size(); ++i) numbers[i] = cells[i].get<std::uint64_t>();
    const auto [type, node, before, time, event, head, tail] = numbers;
    if (type > static_cast<std::uint64_t>(TraceText::Type::kState)) continue;
    std::string& text = previous[{type, node}];
    if (head > text.size() || tail > text.size() - head) continue;
    text.replace(head, text.size() - head - tail, cells[7].get_ref<const std::string&>());
    bytes += text.size();
    if (bytes > kTraceTextBytesMax) {
      trace.notes.emplace_back("the trace has more than 256 MiB of text; the rest is left out");
      return;
    }
    trace.texts.push_back({static_cast<TraceText::Type>(type), before,
                           static_cast<std::int64_t>(time), event, static_cast<std::uint32_t>(node),
                           text});
  }
}

void read_labels_and_remarks(const Json& header, Trace& trace) {
  for (const Json& row : member(header, "labels")) {
    const Cells& cells = cells_in(row);
    if (cells.size() != 2 || !cells[0].is_string() || !cells[1].is_string()) continue;
    trace.labels[cells[0].get<std::string>()] = cells[1].get<std::string>();
  }
  for (const Json& row : member(header, "remarks")) {
    const Cells& cells = cells_in(row);
    if (cells.size() != 2 || !has_counts(cells, 1) || !cells[1].is_string()) continue;
    trace.remarks[cells[0].get<std::uint64_t>()] = cells[1].get<std::string>();
  }
}

void read_handovers_and_calls(const Json& header, Trace& trace) {
  for (const Json& row : member(header, "handovers")) {
    const Cells& cells = cells_in(row);
    if (cells.size() != 3 || !has_counts(cells, 3) || cells[2] > cells[0]) continue;
    trace.handovers.push_back({cells[0].get<std::uint64_t>(), cells[1].get<std::uint64_t>(),
                               cells[2].get<std::uint64_t>()});
  }
  for (const Json& row : member(header, "calls")) {
    const Cells& cells = cells_in(row);
    if (cells.size() != 6 || !has_counts(cells, 4) || !cells[4].is_string() ||
        !cells[5].is_string() || cells[3] > static_cast<std::uint64_t>(TraceCall::Step::kFailed))
      continue;
    trace.calls.push_back({cells[0].get<std::uint64_t>(), cells[1].get<std::uint32_t>(),
                           cells[2].get<std::uint32_t>(),
                           static_cast<TraceCall::Step>(cells[3].get<int>()),
                           cells[4].get<std::string>(), cells[5].get<std::string>()});
  }
}

}  // namespace

void read_trace_details(const Json& header, Trace& trace) {
  read_arrivals(header, trace);
  read_simulator_events(header, trace);
  read_reached_probes(header, trace);
  read_mishaps(header, trace);
  read_node_texts(header, trace);
  read_labels_and_remarks(header, trace);
  read_handovers_and_calls(header, trace);
  if (const std::uint64_t dropped = count_in(header, "texts_dropped")) {
    trace.notes.push_back(
        "the logs or states of the nodes exceeded their limit, so the trace lacks " +
        counted(dropped, "early line"));
  }
}

}  // namespace plumbline::reports
