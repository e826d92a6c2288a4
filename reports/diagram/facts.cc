#include "reports/diagram/facts.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "reports/page.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kEndedFaultsListed = 5;
constexpr std::size_t kTimedRowsMax = 1'000;

std::string messages_touched_by(const FaultPeriod& fault, const Diagram& diagram) {
  std::size_t lost = 0;
  std::size_t late = 0;
  const Diagram::Arrow* last = nullptr;
  for (const Diagram::Arrow& arrow : diagram.arrows) {
    if (diagram.events[arrow.ended].at_ns > diagram.failed_at_ns) break;
    if (std::ranges::count(arrow.faults, fault.id) == 0) continue;
    ++(arrow.is_lost ? lost : late);
    if (!arrow.is_lost) last = &arrow;
  }
  std::string text = lost == 0 ? "" : " It dropped " + counted(lost, "message") + ".";
  if (last == nullptr) return text;
  const Diagram::Event& sent = diagram.events[last->sent];
  return text + fmt::format(
                    " It delayed or repeated {}. The last, {}, left {} at {} and reached {} at {}.",
                    counted(late, "message"), last->label, diagram.lanes[sent.lane].name,
                    seconds_text(sent.at_ns), diagram.lanes[last->to_lane].name,
                    seconds_text(diagram.events[last->ended].at_ns));
}

bool has_message_after_end(const FaultPeriod& fault, const Diagram& diagram) {
  return std::ranges::any_of(diagram.arrows, [&](const Diagram::Arrow& arrow) {
    return !arrow.is_lost && diagram.events[arrow.ended].at_ns > fault.end_ns &&
           std::ranges::count(arrow.faults, fault.id) > 0;
  });
}

std::string listed_faults(std::string_view heading, const std::vector<const FaultPeriod*>& faults,
                          const Diagram& diagram) {
  if (faults.empty()) return "";
  std::string html = fmt::format("<p>{}:</p>\n<ul>\n", heading);
  for (const FaultPeriod* fault : faults) {
    html += fmt::format("<li>{} {} <span class=\"dim\">{} .. {}, fault {}.</span>{}\n",
                        markup(fault->kind), markup(fault->nodes),
                        seconds_number(fault->start_ns, 3), seconds_text(fault->end_ns),
                        markup(fault->id), markup(messages_touched_by(*fault, diagram)));
  }
  return html + "</ul>\n";
}

struct TimedRow {
  std::int64_t at_ns = 0;
  std::vector<std::string> texts;
};

// The first column is the time. Of too many rows, it has those that lead up to the failure.
std::string timed_table(std::string_view caption, std::vector<Column> columns,
                        std::vector<TimedRow> rows, std::int64_t failed_at_ns) {
  std::ranges::stable_sort(rows, {}, &TimedRow::at_ns);
  const std::size_t count = std::min(rows.size(), kTimedRowsMax);
  const auto later = std::ranges::upper_bound(rows, failed_at_ns, {}, &TimedRow::at_ns);
  const std::size_t end = std::max(count, static_cast<std::size_t>(later - rows.begin()));
  Table table(caption, std::move(columns), Table::Filter::kBox);
  for (std::size_t i = end - count; i < end; ++i) {
    std::vector<std::string> cells = {seconds_number(rows[i].at_ns, 6)};
    for (const std::string& text : rows[i].texts) cells.push_back(markup(shortened(text, 500)));
    table.row(cells);
  }
  const std::string cut = fmt::format("{} of {} rows are shown, near the failure.",
                                      with_commas(count), with_commas(rows.size()));
  return (count < rows.size() ? banner(cut) : "") + std::move(table).finish();
}

std::string nodes_section(const Diagram& diagram) {
  std::vector<std::string_view> states(diagram.lanes.size());
  for (const Diagram::Event& event : diagram.events) {
    if (event.at_ns > diagram.failed_at_ns) break;
    if (!event.state.empty()) states[event.lane] = event.state;
  }
  Table last("The nodes at " + seconds_text(diagram.failed_at_ns),
             {{"node"}, {"status"}, {"last reported state"}});
  std::vector<TimedRow> changes;
  for (std::size_t i = 0; i < diagram.lanes.size(); ++i) {
    const Diagram::Lane& lane = diagram.lanes[i];
    if (lane.is_client || lane.statuses.empty()) continue;
    std::string_view current;
    for (const Diagram::Status& status : lane.statuses) {
      changes.push_back({status.from_ns, {lane.name, status.text}});
      if (status.from_ns <= diagram.failed_at_ns) current = status.text;
    }
    last.row({markup(lane.name), markup(current), markup(states[i])});
  }
  if (changes.empty()) return "";
  return folded_section(
      "nodes", "Nodes",
      std::move(last).finish() + timed_table("Changes of status",
                                             {{"time, s", true}, {"node"}, {"status"}},
                                             std::move(changes), diagram.failed_at_ns));
}

std::string logs_section(const Diagram& diagram) {
  std::vector<TimedRow> rows;
  for (const Diagram::Event& event : diagram.events) {
    for (const Diagram::Line& line : event.lines) {
      if (line.kind != "log" && line.kind != "stderr") continue;
      rows.push_back({event.at_ns, {diagram.lanes[event.lane].name, line.kind, line.text}});
    }
  }
  if (rows.empty()) return "";
  return folded_section(
      "logs", "Logs",
      timed_table("Log lines", {{"time, s", true}, {"node"}, {"source"}, {"text"}}, std::move(rows),
                  diagram.failed_at_ns));
}

std::string mishaps_section(const Diagram& diagram) {
  std::vector<TimedRow> rows;
  for (const Diagram::Arrow& arrow : diagram.arrows) {
    if (arrow.mishap.empty()) continue;
    const Diagram::Event& sent = diagram.events[arrow.sent];
    rows.push_back({sent.at_ns,
                    {arrow.is_lost ? "" : seconds_number(diagram.events[arrow.ended].at_ns, 6),
                     diagram.lanes[sent.lane].name + " → " + diagram.lanes[arrow.to_lane].name,
                     arrow.label, arrow.mishap}});
  }
  if (rows.empty()) return "";
  return folded_section(
      "mishaps", "Lost, delayed and repeated messages",
      timed_table("Messages",
                  {{"sent, s", true}, {"arrived, s", true}, {"link"}, {"message"}, {"fate"}},
                  std::move(rows), diagram.failed_at_ns));
}

}  // namespace

std::string faults_before_failure(const Diagram& diagram, const RunFiles& run) {
  const TimeWindow window = run.violation_window();
  std::vector<const FaultPeriod*> active;
  std::vector<const FaultPeriod*> ended;
  for (const FaultPeriod& fault : run.faults) {
    if (fault.start_ns > diagram.failed_at_ns) continue;
    (fault.end_ns < window.from_ns ? ended : active).push_back(&fault);
  }
  std::ranges::stable_sort(ended, std::ranges::greater(), &FaultPeriod::end_ns);
  const std::size_t earlier = ended.size();
  std::erase_if(ended, [&](const FaultPeriod* fault) {
    return !active.empty() && !has_message_after_end(*fault, diagram);
  });
  ended.resize(std::min(ended.size(), kEndedFaultsListed));
  std::string html = listed_faults("Faults active in this part of the run", active, diagram) +
                     listed_faults("Earlier faults, whose effects may last", ended, diagram);
  if (ended.size() < earlier) {
    html += fmt::format("<p>{} had ended before, and may matter too: see <i>Faults</i>.</p>\n",
                        counted(earlier - ended.size(), "other fault"));
  }
  return html.empty() ? "<p>No fault began before the failure.</p>\n" : html;
}

std::string diagram_tables(const Diagram& diagram) {
  return logs_section(diagram) + nodes_section(diagram) + mishaps_section(diagram);
}

}  // namespace plumbline::reports
