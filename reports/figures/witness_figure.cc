#include "reports/figures/witness_figure.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <ranges>
#include <set>

#include "checker/history/text.h"
#include "reports/figures/svg.h"
#include "reports/run/operation_text.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

using checker::Operation;
using checker::Outcome;

constexpr double kNamesOfClients = 56;
constexpr double kWidthWanted = 1150;  // fits the page in a window of 1280 pixels
constexpr double kWitnessLane = 52;
constexpr double kTop = 6;
constexpr double kWitnessBar = 18;
constexpr double kRightMargin = 16;
constexpr double kRoomOfLastTime = 60;
// The least distance between two times, and the most letters of a label, from the best on.
constexpr std::array kSteps = {110.0, 74.0, 50.0, 34.0, 22.0};
constexpr std::array<std::size_t, 4> kLabelSizes = {110, 70, 44, 30};
constexpr std::size_t kEdgesUpTo = 14;  // Operations; with more the arrows would hide the bars.

bool is_open(const Operation& op) {
  return op.outcome == Outcome::kUnknown || op.returned_at == checker::kNever;
}

bool precedes(const Operation& a, const Operation& b) {
  return !is_open(a) && a.returned_at < b.invoked_at;
}

class Figure {
 public:
  Figure(const checker::History& history, const std::vector<std::uint64_t>& witness,
         std::optional<std::uint64_t> broken)
      : first_(history.operations.data()), broken_(broken), contrast_(history, witness) {
    for (const std::uint64_t index : witness) {
      if (ops_.size() < kWitnessFigureMax) ops_.push_back(&history.operations[index]);
    }
    place_times();
    place_lanes();
    fit_to_page();
  }

  std::string draw() {
    Svg svg(width(), height(),
            fmt::format("The witness: {}, one lane per client", counted(ops_.size(), "operation")));
    lanes(svg);
    axis(svg);
    if (ops_.size() <= kEdgesUpTo) edges(svg);
    for (const Operation* op : ops_) bar(svg, *op);
    return std::move(svg).finish();
  }

 private:
  void place_times() {
    std::set<std::int64_t> times;
    for (const Operation* op : ops_) {
      times.insert(op->invoked_at);
      if (!is_open(*op)) times.insert(op->returned_at);
    }
    for (const std::int64_t time : times) slots_.emplace(time, slots_.size());
  }

  // In the order of the first calls, so that most arrows lead down, and not through a label.
  void place_lanes() {
    for (const Operation* op : ops_) lanes_.emplace(op->process, lanes_.size());
  }

  // The most generous layout that fits; otherwise the narrowest.
  void fit_to_page() {
    for (const std::size_t letters : kLabelSizes) {
      label_max_ = letters;
      for (const double step : kSteps) {
        place_slots(step);
        if (width() <= kWidthWanted) return;
      }
    }
  }

  // A label begins above its bar. It may be longer than that, but ends before the next label of its
  // lane, and within the figure.
  void place_slots(double step) {
    xs_.assign(slots_.size() + 1, 0);
    std::map<std::int64_t, double> label_ends;  // by client
    for (const auto& [time, slot] : slots_) {
      double& x = xs_[slot] = slot == 0 ? kNamesOfClients + 8 : xs_[slot - 1] + step;
      auto called = ops_ | std::views::filter(
                               [at = time](const Operation* op) { return op->invoked_at == at; });
      for (const Operation* op : called) x = std::max(x, label_ends[op->process]);
      for (const Operation* op : called) label_ends[op->process] = x + label_width(*op) + 12;
    }
    xs_.back() = xs_[slots_.size() - 1] + kRoomOfLastTime;
    for (const auto& [process, end] : label_ends) xs_.back() = std::max(xs_.back(), end);
  }

  // Labels are larger than other texts, and that of the broken operation is bold.
  double label_width(const Operation& op) const {
    return text_width(label(op)) * (is_broken(op) ? 1.25 : 1.12);
  }

  std::uint64_t index_of(const Operation& op) const {
    return static_cast<std::uint64_t>(&op - first_);
  }
  bool is_broken(const Operation& op) const { return broken_ == index_of(op); }
  std::string label(const Operation& op) const {
    return fmt::format("{}#{} {}", is_broken(op) ? "✖ " : "", index_of(op),
                       shortened(short_text(op, contrast_), label_max_));
  }
  std::size_t slot(std::int64_t time) const { return slots_.at(time); }
  std::size_t end_slot(const Operation& op) const {
    return is_open(op) ? slots_.size() : slot(op.returned_at);
  }
  double x_of(std::size_t slot) const { return xs_[slot]; }
  double y_of(const Operation& op) const {
    return kTop + static_cast<double>(lanes_.at(op.process)) * kWitnessLane + 22;
  }
  double width() const { return xs_.back() + kRightMargin; }
  double height() const { return kTop + static_cast<double>(lanes_.size()) * kWitnessLane + 26; }

  void lanes(Svg& svg) const {
    for (const auto& [process, lane] : lanes_) {
      const double y = kTop + static_cast<double>(lane) * kWitnessLane;
      svg.text(4, y + 22 + kWitnessBar - 5, client_name(process));
      svg.line(kNamesOfClients, y + 22 + kWitnessBar + 6, width(), y + 22 + kWitnessBar + 6,
               "rule");
    }
  }

  void bar(Svg& svg, const Operation& op) const {
    const double x = x_of(slot(op.invoked_at));
    const double end = x_of(end_slot(op));
    const double y = y_of(op);
    svg.rect(x, y, end - x - (is_open(op) ? 14 : 0), kWitnessBar,
             outcome_class(op.outcome) + (is_broken(op) ? " broken" : ""), full_text(op));
    if (is_open(op)) svg.line(end - 14, y + kWitnessBar / 2, end + 12, y + kWitnessBar / 2, "open");
    svg.text(x, y - 6, label(op), is_broken(op) ? "broken-label" : "label");
  }

  bool is_direct(const Operation& a, const Operation& b) const {
    return precedes(a, b) && std::none_of(ops_.begin(), ops_.end(), [&](const Operation* between) {
             return precedes(a, *between) && precedes(*between, b);
           });
  }

  void edges(Svg& svg) const {
    for (const Operation* a : ops_) {
      for (const Operation* b : ops_) {
        if (a->process != b->process && is_direct(*a, *b)) edge(svg, *a, *b);
      }
    }
  }

  void edge(Svg& svg, const Operation& a, const Operation& b) const {
    const double x1 = x_of(end_slot(a));
    const double y1 = y_of(a) + kWitnessBar / 2;
    const double x2 = x_of(slot(b.invoked_at));
    const double y2 = y_of(b) + kWitnessBar / 2;
    svg.path(fmt::format("M{:.1f},{:.1f}C{:.1f},{:.1f} {:.1f},{:.1f} {:.1f},{:.1f}", x1, y1,
                         x1 + 30, y1, x2 - 40, y2, x2 - 6, y2),
             "edge");
    svg.arrow_right(x2, y2);
  }

  void axis(Svg& svg) const {
    std::vector<std::int64_t> times;
    for (const auto& [time, slot] : slots_) times.push_back(time);
    const checker::TimeText text{std::span<const std::int64_t>(times)};
    double free_from = 0;
    for (const auto& [time, slot] : slots_) {
      const double x = x_of(slot);
      svg.line(x, kTop, x, height() - 18, "rule");
      if (x < free_from) continue;
      const auto owner = std::ranges::find_if(ops_, [at = time](const Operation* op) {
        return op->invoked_at == at || op->returned_at == at;
      });
      const std::string label = text(time, **owner);
      if (x + text_width(label) > width()) continue;
      svg.text(x, height() - 5, label, "small");
      free_from = x + text_width(label) + 4;
    }
  }

  const Operation* first_;  // Of the history, for the numbers of operations.
  std::optional<std::uint64_t> broken_;
  checker::Contrast contrast_;
  std::vector<const Operation*> ops_;
  std::map<std::int64_t, std::size_t> slots_;
  std::map<std::int64_t, std::size_t> lanes_;
  std::vector<double> xs_;  // of each slot, and of the end
  std::size_t label_max_ = 0;
};

}  // namespace

std::string witness_figure(const checker::History& history,
                           const std::vector<std::uint64_t>& witness,
                           std::optional<std::uint64_t> broken) {
  return witness.empty() ? std::string() : Figure(history, witness, broken).draw();
}

}  // namespace plumbline::reports
