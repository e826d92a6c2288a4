#include "reports/figures/time_axis.h"

#include <algorithm>
#include <cstdlib>

#include "checker/history/text.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

// A step of 1, 2 or 5 times a power of ten nanoseconds that gives at most ten ticks.
std::int64_t tick_step(TimeWindow window) {
  std::int64_t step = 1;
  for (std::size_t i = 0; (window.to_ns - window.from_ns) / step > 10; ++i) {
    step = i % 3 == 1 ? step / 2 * 5 : step * 2;
  }
  return step;
}

int tick_decimals(std::int64_t step) {
  int decimals = 0;
  for (std::int64_t unit = 1'000'000'000; unit > 1 && step % unit != 0; unit /= 10) ++decimals;
  return decimals;
}

bool has_lines(const checker::History& history) {
  return !history.operations.empty() && history.operations.back().call_line != 0;
}

// The line of the call or return that is nearest to `time`. REQUIRES: has_lines(history).
std::string nearest_line(const checker::History& history, std::int64_t time) {
  const checker::Operation* nearest = &history.operations.front();
  std::int64_t at = nearest->invoked_at;
  for (const checker::Operation& op : history.operations) {
    for (const std::int64_t event : {op.invoked_at, op.returned_at}) {
      if (std::abs(event - time) >= std::abs(at - time)) continue;
      nearest = &op;
      at = event;
    }
  }
  return checker::TimeText{}(at, *nearest);
}

std::string tick_text(const checker::History& history, std::int64_t time, std::int64_t step) {
  if (has_lines(history)) return nearest_line(history, time);
  if (time < checker::kCalendarTimesFrom) return seconds_number(time, tick_decimals(step)) + " s";
  return checker::TimeText{0, step}(time);
}

}  // namespace

double TimeScale::operator()(std::int64_t time) const {
  // A double cannot tell apart the nanoseconds since 1970.
  const auto from = static_cast<long double>(window_.from_ns);
  const auto share = static_cast<double>((time - from) / std::max(1.0L, window_.to_ns - from));
  return kGutter + kPlot * std::clamp(share, 0.0, 1.0);
}

void draw_axis(Svg& svg, TimeWindow shown, const TimeScale& x, double height,
               const checker::History& history) {
  const std::int64_t step = tick_step(shown);
  double free_from = 0;
  std::string last;
  // Counted in steps: a sum of times may lie beyond the end of the clock.
  const std::int64_t first = shown.from_ns / step + (shown.from_ns % step != 0 ? 1 : 0);
  for (std::int64_t tick = first; tick <= shown.to_ns / step; ++tick) {
    const std::int64_t time = tick * step;
    svg.line(x(time), 0, x(time), height - kAxis + 4, "rule");
    const std::string text = tick_text(history, time, step);
    const double half = text_width(text) / 2;
    const double middle = std::min(x(time), kGutter + kPlot + 8 - half);
    if (middle - half < free_from || text == last) continue;
    svg.text(middle, height - 5, text, "small", Svg::Anchor::kMiddle);
    free_from = middle + half;
    last = text;
  }
}

bool has_times(const checker::History& history) {
  return !has_lines(history) &&
         std::ranges::any_of(history.operations, [](const checker::Operation& op) {
           return op.invoked_at > 0 || (op.returned_at > 0 && op.returned_at != checker::kNever);
         });
}

std::string window_text(const checker::History& history, TimeWindow window) {
  if (has_lines(history))
    return nearest_line(history, window.from_ns) + " .. " + nearest_line(history, window.to_ns);
  const checker::TimeText time{window.from_ns, window.to_ns};
  return time(window.from_ns) + " .. " + time(window.to_ns);
}

}  // namespace plumbline::reports
