#include "reports/figures/cycle_figure.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "checker/history/store_text.h"
#include "reports/figures/figure.h"
#include "reports/figures/svg.h"
#include "reports/run/operation_text.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

using checker::CycleEdge;

constexpr std::size_t kCycleEdgesMax = 24;

// The transactions go down the right column and up the left one. With an odd number, the lowest
// stands between the columns.
class CycleDrawing {
 public:
  CycleDrawing(const checker::History& history, const std::vector<CycleEdge>& cycle)
      : history_(history), cycle_(cycle) {
    for (std::size_t i = 0; i < cycle.size(); ++i) {
      steps_.push_back(steps_of(i));
      half_ = std::max(half_, (38 + kTextRow * static_cast<double>(steps_.back().size())) / 2);
    }
  }

  std::string draw() const {
    const double lowest = centre((cycle_.size() + 1) / 2).y;
    Svg svg(kWide, lowest + (cycle_.size() % 2 == 0 ? margin() : std::max(half_ + 10, 60.0)),
            "A dependency cycle of " + counted(cycle_.size(), "transaction"));
    for (std::size_t i = 0; i < cycle_.size(); ++i) {
      draw_box(svg, i);
      draw_edge(svg, i);
    }
    return std::move(svg).finish();
  }

 private:
  static constexpr double kWide = 1100;
  static constexpr double kHalfBox = 170;
  static constexpr double kTextRow = 17;
  static constexpr std::size_t kBoxStepsMax = 8;

  struct Spot {
    double x;
    double y;
  };
  struct StepLine {
    std::string text;
    bool cited = false;  // An edge of this transaction names its key.
  };

  const checker::Operation& operation(std::size_t i) const {
    return history_.operations[cycle_[i].from];
  }

  std::vector<StepLine> steps_of(std::size_t i) const {
    const checker::Operation& op = operation(i);
    if (op.function != checker::Function::kTxn) return {{short_text(op)}};
    std::string reasons =
        cycle_[i].why + " " + cycle_[(i + cycle_.size() - 1) % cycle_.size()].why + " ";
    std::ranges::replace(reasons, ',', ' ');
    std::vector<StepLine> lines;
    for (std::size_t step = 0; step < op.arguments.size(); ++step) {
      const std::string key = checker::step_key_text(op.arguments[step].list()[1]);
      lines.push_back(
          {checker::txn_step_text(op, step), reasons.find(" " + key + " ") != std::string::npos});
    }
    if (lines.size() <= kBoxStepsMax) return lines;
    std::erase_if(lines, [](const StepLine& line) { return !line.cited; });
    lines.resize(std::min(lines.size(), kBoxStepsMax));
    lines.push_back({counted(op.arguments.size() - lines.size(), "step") + " not shown"});
    return lines;
  }

  double margin() const { return std::max(half_ + 10, 112.0); }

  Spot centre(std::size_t i) const {
    const std::size_t down = (i + cycle_.size() - 1) % cycle_.size();
    const std::size_t up = cycle_.size() - 1 - down;
    const double side = down < up ? 1 : down > up ? -1 : 0;
    return {kWide / 2 + side * (kWide / 2 - kHalfBox - 10),
            margin() + static_cast<double>(std::min(down, up)) * (2 * half_ + 96)};
  }

  void draw_box(Svg& svg, std::size_t i) const {
    const checker::Operation& op = operation(i);
    const double x = centre(i).x - kHalfBox;
    double y = centre(i).y - half_;
    svg.rect(x, y, 2 * kHalfBox, 2 * half_, "transaction", full_text(op));
    svg.text(x + 12, y + 20,
             fmt::format("#{} by {}{}", cycle_[i].from, client_name(op.process),
                         op.outcome == checker::Outcome::kUnknown ? ", outcome unknown" : ""),
             "strong");
    y += 24;
    for (const StepLine& line : steps_[i]) {
      svg.text(x + 12, y += kTextRow, shortened(line.text, 46),
               line.cited ? "label" : "label faint");
    }
  }

  void draw_edge(Svg& svg, std::size_t i) const {
    const CycleEdge& edge = cycle_[i];
    const Spot a = centre(i);
    const Spot b = centre(i + 1);
    const std::vector<std::string> lines = wrap_label(edge.why, 42, 3);
    const double high = kTextRow * static_cast<double>(lines.size() + 1);
    const auto label = [&](double x, double top, Svg::Anchor anchor) {
      svg.text(x, top += 13, edge.kind, "strong", anchor);
      for (const std::string& line : lines) svg.text(x, top += kTextRow, line, "", anchor);
    };
    if (a.y == b.y) {
      const double way = a.x < b.x ? 1 : -1;
      draw_arrow(svg, edge, {a.x + way * kHalfBox, a.y - way * 12}, {kWide / 2, a.y - way * 56},
                 {b.x - way * kHalfBox, a.y - way * 12});
      label(kWide / 2, way > 0 ? a.y - 40 - high : a.y + 40, Svg::Anchor::kMiddle);
    } else if (a.x == b.x) {
      const double way = a.y < b.y ? 1 : -1;
      const double middle = (a.y + b.y) / 2;
      draw_arrow(svg, edge, {a.x, a.y + way * half_}, {a.x + way * 20, middle},
                 {a.x, b.y - way * half_});
      label(a.x - way * 10, middle - high / 2, way > 0 ? Svg::Anchor::kEnd : Svg::Anchor::kStart);
    } else if (a.y < b.y) {
      draw_arrow(svg, edge, {a.x - 90, a.y + half_}, {a.x - 90, b.y - 12},
                 {b.x + kHalfBox, b.y - 12});
      label(a.x - 120, b.y - 22, Svg::Anchor::kStart);
    } else {
      draw_arrow(svg, edge, {a.x - kHalfBox, a.y - 12}, {b.x + 90, a.y - 12},
                 {b.x + 90, b.y + half_});
      label(b.x + 120, a.y - 22, Svg::Anchor::kEnd);
    }
  }

  static void draw_arrow(Svg& svg, const CycleEdge& edge, Spot from, Spot bend, Spot to) {
    const bool by_data = edge.kind == "ww" || edge.kind == "wr";
    const std::string paint = edge.kind == "rw" ? "anti" : by_data ? "dependency" : "precedence";
    const double length = std::hypot(to.x - bend.x, to.y - bend.y);
    const Spot way{(to.x - bend.x) / length, (to.y - bend.y) / length};
    const Spot base{to.x - 14 * way.x, to.y - 14 * way.y};
    svg.path(fmt::format("M{:.1f},{:.1f}Q{:.1f},{:.1f} {:.1f},{:.1f}", from.x, from.y, bend.x,
                         bend.y, base.x, base.y),
             paint + " shaft");
    svg.path(fmt::format("M{:.1f},{:.1f}L{:.1f},{:.1f}l{:.1f},{:.1f}z", to.x, to.y,
                         base.x - 6 * way.y, base.y + 6 * way.x, 12 * way.y, -12 * way.x),
             paint + " tip");
  }

  const checker::History& history_;
  const std::vector<CycleEdge>& cycle_;
  std::vector<std::vector<StepLine>> steps_;
  double half_ = 0;  // Half the height of a box.
};

}  // namespace

std::string cycle_figure(const checker::History& history, std::vector<CycleEdge> cycle) {
  if (cycle.size() < 2) return "";
  if (cycle.size() > kCycleEdgesMax) {
    // The last edge is the one that contradicts the others, so it stays.
    CycleEdge& gap = cycle[kCycleEdgesMax - 2];
    gap.kind = "…";
    gap.why = "through " + counted(cycle.size() - kCycleEdgesMax, "more transaction");
    cycle.erase(cycle.begin() + kCycleEdgesMax - 1, cycle.end() - 1);
  }
  return figure_html(
      "Figure of the dependency cycle", CycleDrawing(history, cycle).draw(),
      "Each arrow leads to a transaction that must come later, so no order satisfies them all. "
      "The later one read a write of the earlier (<b>wr</b>), wrote after it (<b>ww</b>), changed "
      "what it read (<b>rw</b>), or was called after it returned (<b>real time</b>; within one "
      "client, <b>session</b>).");
}

}  // namespace plumbline::reports
