#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

#include "reports/figures/svg.h"
#include "reports/figures/time_axis.h"
#include "reports/page.h"
#include "reports/run/why.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr const char* kWhatAFutureIs =
    "A future equals this run up to some time, and then continues under another seed.";

std::string us_text(std::int64_t us) { return seconds_number(us * 1'000, 6) + " s"; }

// "12 of 32 (23-55 %)"
std::string share_text(const Share& share) {
  return fmt::format("{} of {} ({:.0f}-{:.0f} %)", share.part, share.whole, 100 * share.low(),
                     100 * share.high());
}

// The cells of both curves, by time.
std::map<std::int64_t, std::array<std::string, 2>> curve_rows(const Why& why) {
  std::map<std::int64_t, std::array<std::string, 2>> rows;
  for (const Why::Point& point : why.planned_faults)
    rows[point.at_us][0] = share_text(point.failed);
  for (const Why::Point& point : why.new_faults) rows[point.at_us][1] = share_text(point.failed);
  return rows;
}

std::string rise_sentence(const Why& why) {
  if (!why.rise) return "Neither curve rises: the failure is as likely from the start as later.";
  return fmt::format(
      "The steepest rise is between {} and {}: with {} faults, from {:.0f} % to {:.0f} %.",
      us_text(why.rise->from.at_us), us_text(why.rise->to.at_us),
      why.rise->with_new_faults ? "new" : "the planned", 100 * why.rise->from.failed.value(),
      100 * why.rise->to.failed.value());
}

std::string event_lines(const Why::Rise& rise) {
  if (rise.events.empty())
    return "  No record is in this time. A node drew a choice, such as when it acts next.\n";
  std::string out;
  if (rise.events_left_out > 0)
    out += "  ... " + counted(rise.events_left_out, "earlier record") + "\n";
  for (const std::string& event : rise.events) out += "  " + plain(event) + "\n";
  return out;
}

std::string curves_figure(const Why& why) {
  constexpr double kTop = 30;
  constexpr double kHeight = 200;
  const auto rows = curve_rows(why);
  const TimeWindow shown{0, rows.empty() ? 1 : rows.rbegin()->first * 1'000 + 1};
  const TimeScale scale(shown);
  const auto x = [&](const Why::Point& point) { return scale(point.at_us * 1'000); };
  const auto y = [](double share) { return kTop + kHeight * (1 - share); };
  const double height = kTop + kHeight + 8 + kAxis;
  Svg svg(kGutter + kPlot + 8, height,
          "Share of the forked runs that fail, by the time at which they begin");
  draw_axis(svg, shown, scale, height);
  for (const double share : {0.0, 0.5, 1.0}) {
    svg.line(kGutter, y(share), kGutter + kPlot, y(share), "rule");
    svg.text(kGutter - 10, y(share) + 4, fmt::format("{:.0f} %", 100 * share), "small",
             Svg::Anchor::kEnd);
  }
  double legend = kGutter + 10;
  const auto draw = [&](const Why::Curve& curve, const std::string& style, const char* name) {
    std::string line;
    std::string back;
    std::string band;
    for (const Why::Point& point : curve) {
      const char step = line.empty() ? 'M' : 'L';
      line += fmt::format("{}{:.1f} {:.1f}", step, x(point), y(point.failed.value()));
      band += fmt::format("{}{:.1f} {:.1f}", step, x(point), y(point.failed.high()));
      back.insert(0, fmt::format("L{:.1f} {:.1f}", x(point), y(point.failed.low())));
    }
    if (curve.empty()) return;
    svg.path(band + back + "Z", style + " interval");
    svg.path(line, style + " curve");
    svg.line(legend, 12, legend + 30, 12, style + " curve");
    svg.text(legend + 36, 16, name, "over");
    legend += 60 + text_width(name);
  };
  draw(why.planned_faults, "planned", "planned faults");
  draw(why.new_faults, "drawn", "new faults");
  if (why.rise) {
    svg.arrow_down((x(why.rise->from) + x(why.rise->to)) / 2, kTop - 2, "witness-mark");
    svg.arrow_down(legend + 6, 17, "witness-mark");
    svg.text(legend + 18, 16, "steepest rise", "over");
  }
  return std::move(svg).finish();
}

}  // namespace

std::string why_text(const Why& why) {
  std::string out = fmt::format(
      "{}, {}\n{}\nFutures that fail in the same way, with 95 % confidence intervals:\n\n",
      plain(why.verdict), plain(why.property), kWhatAFutureIs);
  const auto row = [&out](const std::string& line) {
    out += line.substr(0, line.find_last_not_of(' ') + 1) + "\n";
  };
  row(fmt::format("{:>12}  {:<24}{}", "from", "planned faults", "new faults"));
  for (const auto& [at_us, cells] : curve_rows(why)) {
    row(fmt::format("{:>12}  {:<24}{}", us_text(at_us), cells[0], cells[1]));
  }
  out += "\n" + rise_sentence(why) + "\n" + (why.rise ? event_lines(*why.rise) : "");
  if (why.faults.empty()) return out;
  row(fmt::format("\n{:<24}{:>12}  {:<16}{:<24}{}", "fault", "begins", "run without it",
                  "forked runs without it", "forked runs with it"));
  for (const Why::Fault& fault : why.faults) {
    row(fmt::format("{:<24}{:>12}  {:<16}{:<24}{}",
                    fmt::format("{} {}", fault.id, plain(fault.kind)), us_text(fault.at_us),
                    fault.run_fails_without ? "still fails" : "does not fail",
                    share_text(fault.without), share_text(fault.with)));
  }
  return out;
}

std::string why_section(const Why& why) {
  if (why.planned_faults.empty() && why.new_faults.empty()) return "";
  std::string html = fmt::format(
      "<p>{} The curves show how many forked runs fail alike, with 95&#160;% confidence "
      "intervals.</p>\n<div class=\"scroll\" tabindex=\"0\" role=\"region\" aria-label=\"Figure of "
      "the futures\">\n{}</div>\n<p>{}</p>\n",
      kWhatAFutureIs, curves_figure(why), markup(rise_sentence(why)));
  if (why.rise) html += preformatted_box(event_lines(*why.rise));
  Table faults("Failures without each fault", {{"fault"},
                                               {"begins", true},
                                               {"run without it"},
                                               {"forked runs without it", true},
                                               {"forked runs with it", true}});
  for (const Why::Fault& fault : why.faults) {
    faults.row({fmt::format("{} {}", fault.id, markup(fault.kind)), us_text(fault.at_us),
                fault.run_fails_without ? "still fails" : "does not fail",
                share_text(fault.without), share_text(fault.with)});
  }
  if (!why.faults.empty()) html += std::move(faults).finish();
  Table points("Futures that fail",
               {{"from", true}, {"planned faults", true}, {"new faults", true}});
  for (const auto& [at_us, cells] : curve_rows(why))
    points.row({us_text(at_us), cells[0], cells[1]});
  html += "<details><summary>The points of the curves</summary>\n" + std::move(points).finish() +
          "</details>\n";
  return section("why", "When the failure became likely", html);
}

}  // namespace plumbline::reports
