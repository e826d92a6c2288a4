#include "reports/figures/order_figure.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <iterator>
#include <set>
#include <span>
#include <utility>

#include "checker/verdict/valid_prefix.h"
#include "reports/figures/figure.h"
#include "reports/figures/svg.h"
#include "reports/page.h"
#include "reports/run/operation_table.h"
#include "reports/run/operation_text.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

using checker::ValidOrder;

constexpr std::size_t kOrderRowsDrawn = 8;
constexpr std::size_t kRefusalsListed = 50;

// A row for each operation: its text, its bar from call to return, and the state after it.
class OrderDrawing {
 public:
  OrderDrawing(const checker::History& history, const ValidOrder& order)
      : history_(history),
        order_(order),
        steps_(std::span(order.steps).last(std::min(order.steps.size(), kOrderRowsDrawn))),
        refused_(std::span(order.refused).first(std::min(order.refused.size(), kOrderRowsDrawn))) {
    for (const auto& rows : {steps_, refused_}) {
      for (const ValidOrder::Step& step : rows) {
        times_.insert({operation(step).invoked_at, latest(operation(step))});
      }
    }
  }

  std::string draw() const {
    Svg svg(kWide, y_of(steps_.size() + refused_.size()),
            "The end of " + checker::order_title(order_));
    draw_start(svg);
    for (std::size_t i = 0; i < steps_.size() + refused_.size(); i += 2) {
      svg.rect(0, y_of(i) - kRowHigh / 2, kWide, kRowHigh, "stripe");
    }
    for (std::size_t i = 0; i < steps_.size(); ++i) {
      draw_row(svg, steps_[i], y_of(i), false);
      svg.text(kStates, y_of(i) + 4, shortened(steps_[i].text, 44),
               i + 1 == steps_.size() ? "strong" : "label");
    }
    const double stop = y_of(steps_.size()) - kRowHigh / 2;
    svg.line(0, stop, kWide, stop, "window");
    for (std::size_t i = 0; i < refused_.size(); ++i) {
      draw_row(svg, refused_[i], y_of(steps_.size() + i), true);
      svg.text(kStates, y_of(steps_.size() + i) + 4, "✖ cannot follow", "broken-label");
    }
    draw_points(svg);
    return std::move(svg).finish();
  }

 private:
  static constexpr double kWide = 1130;
  static constexpr double kBars = 460;
  static constexpr double kStates = 800;
  static constexpr double kRowHigh = 26;

  const checker::Operation& operation(const ValidOrder::Step& step) const {
    return history_.operations[step.operation];
  }
  static std::int64_t latest(const checker::Operation& op) {
    return op.outcome == checker::Outcome::kUnknown ? checker::kNever : op.returned_at;
  }
  static double y_of(std::size_t row) { return 64 + static_cast<double>(row) * kRowHigh; }
  double slot() const { return (kStates - kBars - 20) / static_cast<double>(times_.size()); }
  double x_of(std::int64_t time) const {
    return kBars + slot() * static_cast<double>(std::distance(times_.begin(), times_.find(time)));
  }
  double right_end(const checker::Operation& op) const { return x_of(latest(op)) + slot() * 0.8; }

  void draw_start(Svg& svg) const {
    svg.text(4, 14, "operation", "small");
    svg.text(kBars, 14, "from call to return, not to scale", "small");
    svg.text(kStates, 14, "state after it", "small");
    svg.line(0, 22, kWide, 22, "rule");
    const std::size_t hidden = order_.steps.size() - steps_.size();
    const std::uint64_t earlier = order_.omitted + hidden;
    svg.text(4, 42, earlier == 0 ? "at the start" : counted(earlier, "earlier operation"),
             "label faint");
    svg.text(kStates, 42, shortened(hidden == 0 ? order_.start : order_.steps[hidden - 1].text, 44),
             "label");
  }

  void draw_row(Svg& svg, const ValidOrder::Step& step, double y, bool refused) const {
    const checker::Operation& op = operation(step);
    svg.text(4, y + 4, fmt::format("#{} {}", step.operation, client_name(op.process)),
             "label faint");
    svg.text(96, y + 4, shortened(short_text(op), 50), refused ? "broken-label" : "label");
    svg.rect(x_of(op.invoked_at), y - 7, right_end(op) - x_of(op.invoked_at), 14,
             refused ? "fail broken" : outcome_class(op.outcome), full_text(op));
  }

  // Each operation takes effect as early as its call and its predecessor allow.
  void draw_points(Svg& svg) const {
    std::string line;
    std::string points;
    double x = 0;
    for (std::size_t i = 0; i < steps_.size(); ++i) {
      const checker::Operation& op = operation(steps_[i]);
      x = std::min(std::max(x, x_of(op.invoked_at) + slot() / 2), right_end(op));
      line += fmt::format("{}{:.1f},{:.1f}", i == 0 ? 'M' : 'L', x, y_of(i));
      points += fmt::format("M{:.1f},{:.1f}h0", x, y_of(i));
    }
    svg.path(line, "edge");
    svg.path(points, "effect");
  }

  const checker::History& history_;
  const ValidOrder& order_;
  std::span<const ValidOrder::Step> steps_;
  std::span<const ValidOrder::Step> refused_;
  std::set<std::int64_t> times_;
};

std::string_view order_claim(const ValidOrder& order) {
  if (order.by_revision) {
    return "The store's revisions give the order, and no other was tried. States show only the "
           "keys of the operation that cannot follow.";
  }
  return order.longest
             ? "No valid order has more, whichever operations of unknown outcome took effect."
             : "The search reached its limit, so a longer one may exist.";
}

std::string refusal_list(const checker::History& history, const ValidOrder& order) {
  std::string html = "<ul>\n";
  for (std::size_t i = 0; i < order.refused.size() && i < kRefusalsListed; ++i) {
    const ValidOrder::Step& next = order.refused[i];
    html += fmt::format("<li>#{} <code>{}</code> cannot follow: {}.\n", next.operation,
                        cell(short_text(history.operations[next.operation])),
                        markup(shortened(next.text, 1'000)));
  }
  if (order.refused.size() > kRefusalsListed) {
    html += fmt::format("<li>and {} more.\n", order.refused.size() - kRefusalsListed);
  }
  return html + "</ul>\n";
}

std::string order_steps_table(const checker::History& history, const ValidOrder& order) {
  if (order.steps.empty()) return "";
  Table table(order.omitted == 0 ? "The whole order"
                                 : "Its last " + counted(order.steps.size(), "operation"),
              {{"#", true}, {"client"}, {"operation"}, {"state after it"}});
  for (const ValidOrder::Step& step : order.steps) {
    const checker::Operation& op = history.operations[step.operation];
    table.row({with_commas(step.operation), client_name(op.process), cell(short_text(op)),
               cell(step.text)});
  }
  return "<details><summary>The order as a table</summary>\n" + std::move(table).finish() +
         "</details>\n";
}

}  // namespace

std::string valid_order_figure(const checker::History& history, const checker::Report& report) {
  if (!report.valid_order) return "";
  const ValidOrder& order = *report.valid_order;
  std::string title = checker::order_title(order);
  title[0] = static_cast<char>(std::toupper(title[0]));
  if (!report.key.empty() && !order.by_revision) title += " of key " + report.key;
  return fmt::format(
             "<h3>{}</h3>\n<p>It has {}, and stops at the state <b><code>{}</code></b>. {}</p>\n",
             cell(title), checker::order_share(order), cell(order.last_state()),
             order_claim(order)) +
         refusal_list(history, order) +
         figure_html("Figure of the valid order", OrderDrawing(history, order).draw(),
                     "The order runs from top to bottom, and stops at the dashed line. A dot marks "
                     "where an operation takes effect. A hatched operation got no answer.") +
         order_steps_table(history, order);
}

}  // namespace plumbline::reports
