#include "reports/run/log_section.h"

#include <algorithm>
#include <fstream>

#include "reports/page.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr const char* kWhoOfFault = "fault";

std::vector<LogLine> lines_and_faults(const RunFiles& run) {
  std::vector<LogLine> lines = run.logs;
  for (const FaultPeriod& fault : run.faults) {
    const std::string what = fault.kind + (fault.nodes.empty() ? "" : " of " + fault.nodes);
    lines.push_back({fault.start_ns, kWhoOfFault, what + " begins"});
    if (fault.end_ns > fault.start_ns) lines.push_back({fault.end_ns, kWhoOfFault, what + " ends"});
  }
  std::ranges::stable_sort(lines, {}, &LogLine::time_ns);
  return lines;
}

}  // namespace

std::vector<LogLine> read_log_lines(const std::string& path) {
  std::vector<LogLine> lines;
  std::ifstream file(path);
  for (LogLine line; file >> line.time_ns >> line.process && line.time_ns >= 0;) {
    std::getline(file.ignore(), line.text);
    lines.push_back(line);
  }
  return lines;
}

std::string log_section(const RunFiles& run, const RowBudget& budget) {
  if (run.logs.empty()) return "";
  const std::vector<LogLine> lines = lines_and_faults(run);
  const TimeWindow window = run.violation_window();
  std::vector<RowPlace> places;
  for (const LogLine& line : lines) {
    const std::int64_t distance = distance_from(window, line.time_ns, line.time_ns);
    places.push_back({distance == 0 || line.process == kWhoOfFault ? 0 : 1, distance});
  }
  const auto cells = [&](std::size_t i) {
    return std::vector{seconds_number(lines[i].time_ns, 3), markup(shortened(lines[i].process, 80)),
                       markup(shortened(lines[i].text, 500))};
  };
  const RowChoice choice =
      choose_rows(places, budget, [&](std::size_t i) { return cells_bytes(cells(i)); });
  Table table("What the processes logged, between the faults",
              {{"time, s", true}, {"who"}, {"what"}}, Table::Filter::kBox);
  for (const std::size_t i : choice.rows)
    table.row(cells(i), lines[i].process == kWhoOfFault ? "hit" : places[i].rank == 0 ? "in" : "");
  return folded_section("logs", "Logs",
                        "<p>These are " + with_commas(choice.rows.size()) + " of " +
                            with_commas(lines.size()) +
                            " lines. The folder <code>nodes</code> has the complete logs.</p>\n" +
                            std::move(table).finish());
}

}  // namespace plumbline::reports
