#pragma once

#include <cstdint>
#include <string>

#include "checker/history/history.h"
#include "reports/figures/svg.h"
#include "reports/run/trace_reader.h"

namespace plumbline::reports {

// The layout that all figures with a scale of time share, in pixels, so that they stand in line.
inline constexpr double kGutter = 64;  // Left of the plot, for names.
inline constexpr double kPlot = 1060;
inline constexpr double kAxis = 22;  // Below the plot, for times.

// Where a time stands on a figure that shows `window`. Times outside stand at its ends.
class TimeScale {
 public:
  explicit TimeScale(TimeWindow window) : window_(window) {}
  double operator()(std::int64_t time) const;

 private:
  TimeWindow window_;
};

// Round times below, with a line upwards from each; `height` is that of the whole figure.
// If `history` has no times, the axis shows the lines of its file.
void draw_axis(Svg& svg, TimeWindow shown, const TimeScale& x, double height,
               const checker::History& history = {});

// False if the history is empty, or if its times are all 0 or only number its events.
bool has_times(const checker::History& history);
// "1.200 s .. 1.350 s", or "line 4 .. line 9".
std::string window_text(const checker::History& history, TimeWindow window);

}  // namespace plumbline::reports
