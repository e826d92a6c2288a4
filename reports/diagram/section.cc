#include "reports/diagram/section.h"

#include <fmt/format.h>

#include <algorithm>

#include "reports/diagram/packing.h"
#include "reports/diagram/page_files.h"
#include "reports/figures/timeline.h"
#include "reports/page.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

std::string timeline_without_script(const RunFiles& run) {
  const TimeWindow shown = shown_window(run);
  const Timeline timeline = timeline_figure(run, shown);
  const auto figure = [](const std::string& heading, const std::string& svg) {
    return fmt::format(
        "<h3>{0}</h3>\n<div class=\"scroll\" tabindex=\"0\" role=\"region\" "
        "aria-label=\"{0}\">\n{1}</div>\n",
        heading, svg);
  };
  std::string html =
      "<div id=\"diagram-still\">\n<p>The diagram of nodes and messages needs scripts. The tables "
      "below list the same facts.</p>\n" +
      timeline_legend() + figure("The whole run", overview_figure(run, shown)) +
      figure(seconds_text(shown.from_ns) + " .. " + seconds_text(shown.to_ns), timeline.svg);
  if (timeline.drawn < timeline.in_view) {
    html +=
        banner(fmt::format("{} of the {} operations in this part are drawn: the witness, then "
                           "operations on its key, then the nearest others.",
                           with_commas(timeline.drawn), with_commas(timeline.in_view)));
  }
  return html + "</div>\n";
}

std::string why_arrows_are_missing(const RunFiles& run) {
  if (run.is_real()) return "A real run has no trace, so the diagram shows no messages.";
  const bool has_deliveries = std::ranges::any_of(run.trace.kinds, [](const auto& kind) {
    return kind.second.name == "net.deliver" || kind.second.name == "stream.chunk";
  });
  if (!has_deliveries || !run.trace.arrivals.empty()) return "";
  return "This trace does not link arrivals to their senders, so only lost messages have arrows. "
         "For a complete trace, simulate the seed again with an empty output directory.";
}

}  // namespace

std::string diagram_section(const Diagram& diagram, const RunFiles& run, std::size_t bytes_left) {
  const std::string timeline = timeline_without_script(run);
  bytes_left -= std::min(bytes_left, timeline.size() + diagram_controls().size());
  const PackedDiagram packed = pack_diagram(diagram, run, bytes_left / 2);
  std::string html;
  if (packed.part) {
    html += banner(fmt::format(
        "The run is too large for one page. The diagram has its events and operations from {} to "
        "{}. Shrink the run to see all of it.",
        seconds_text(packed.part->from_ns), seconds_text(packed.part->to_ns)));
  }
  if (const std::string reason = why_arrows_are_missing(run); !reason.empty()) {
    html += "<p class=\"dim\">" + markup(reason) + "</p>\n";
  }
  html += diagram_controls();
  html += "<script type=\"text/plain\" id=\"diagram-data\">" + packed.text + "</script>\n";
  return section("timeline", "When it happened", html + timeline);
}

}  // namespace plumbline::reports
