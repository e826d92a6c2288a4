#include "reports/figures/performance_figure.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "checker/guarantees/ending.h"
#include "checker/history/text.h"
#include "reports/figures/figure.h"
#include "reports/figures/svg.h"
#include "reports/figures/time_axis.h"
#include "reports/page.h"
#include "reports/run/operation_text.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

using checker::Operation;
using checker::Outcome;

std::string latency_label(double ns) {
  if (ns >= 1e11) return fmt::format("{:.0f} s", ns / 1e9);
  for (const auto& [unit, name] : {std::pair{1e9, "s"}, {1e6, "ms"}, {1e3, "µs"}}) {
    if (ns >= unit * 0.9995) return fmt::format("{:.3g} {}", ns / unit, name);
  }
  return fmt::format("{:.0f} ns", ns);
}

// The least of 1, 2 or 5 times a power of ten that is not below `value`.
double round_up_for_axis(double value) {
  const double power = std::pow(10, std::floor(std::log10(value)));
  for (const double factor : {1, 2, 5}) {
    if (factor * power >= value) return factor * power;
  }
  return 10 * power;
}

// By nearest rank. REQUIRES: not empty.
double latency_percentile(std::vector<double>& latencies, std::size_t percent) {
  const auto at =
      latencies.begin() + static_cast<std::ptrdiff_t>((latencies.size() * percent + 99) / 100 - 1);
  std::nth_element(latencies.begin(), at, latencies.end());
  return *at;
}

class PerformanceDrawing {
 public:
  // REQUIRES: `whole` is not empty, and holds the calls and returns of `ops`.
  PerformanceDrawing(const std::vector<const Operation*>& ops,
                     const std::vector<FaultPeriod>& faults, TimeWindow whole)
      : ops_(ops),
        whole_(whole),
        x_(whole),
        slices_(std::clamp<std::size_t>(ops.size() / 8, 10, 106)) {
    double least = length();
    double most = 1;
    for (const Operation* op : ops) {
      const double latency = latency_of(*op);
      if (latency > 0) least = std::min(least, latency);
      most = std::max(most, latency);
      if (op->outcome == Outcome::kOk) slice_at(op->invoked_at).latencies.push_back(latency);
      if (op->returned_at != checker::kNever)
        ++slice_at(op->returned_at).ended[static_cast<std::size_t>(op->outcome)];
    }
    top_power_ = static_cast<int>(std::floor(std::log10(most))) + 1;
    low_power_ = std::min(static_cast<int>(std::floor(std::log10(least))), top_power_ - 1);
    for (const FaultPeriod& fault : faults) {
      if (!whole.overlaps(fault.start_ns, fault.end_ns)) continue;
      const bool fits = kinds_.size() < kKindsMax || kinds_.contains(fault.kind);
      kinds_[fits ? fault.kind : "other kinds"].push_back(&fault);
    }
  }

  void add_roles(const std::vector<LogLine>& roles) {
    for (const LogLine& role : roles) lanes_[role.process].push_back(&role);
  }
  void add_lost(const Operation& op) { lost_.push_back(&op); }

  std::string draw() {
    const double height = rate_floor() + kAxis;
    Svg svg(kGutter + kPlot + 8, height,
            "Latency and throughput of " + counted(ops_.size(), "operation") + " over time");
    draw_axis(svg, whole_, x_, height);
    draw_faults(svg);
    draw_roles(svg);
    draw_latencies(svg);
    draw_lost(svg);
    draw_percentile(svg, 99, "p99");
    draw_percentile(svg, 50, "median");
    draw_throughput(svg);
    return std::move(svg).finish();
  }

  // Of a run with phases, only that of the faults is measured.
  std::string summary() const {
    TimeWindow measured = whole_;
    const auto phases = lanes_.find(kPhaseLane);
    for (const LogLine* phase :
         phases == lanes_.end() ? std::vector<const LogLine*>() : phases->second) {
      if (phase->text == "faults") measured.from_ns = phase->time_ns;
      if (phase->text == "final phase") measured.to_ns = phase->time_ns;
    }
    std::vector<double> all;
    for (const Operation* op : ops_) {
      if (op->outcome == Outcome::kOk && op->invoked_at >= measured.from_ns &&
          op->invoked_at <= measured.to_ns)
        all.push_back(latency_of(*op));
    }
    const char* const when = phases == lanes_.end() ? "" : " of the phase of faults";
    if (all.empty()) return fmt::format("No operation{} was answered.", when);
    const double ns = std::max(1.0, static_cast<double>(measured.to_ns - measured.from_ns));
    return fmt::format(
        "{} in {}{}, or {:.1f} per second. Latency: median {}, p99 {}, maximum {}.",
        counted(all.size(), "answered operation"), latency_label(ns), when,
        static_cast<double>(all.size()) * 1e9 / ns, latency_label(latency_percentile(all, 50)),
        latency_label(latency_percentile(all, 99)), latency_label(latency_percentile(all, 100)));
  }

 private:
  static constexpr const char* kPhaseLane = "phase";
  static constexpr std::size_t kKindsMax = 16;
  static constexpr double kKindRow = 24;
  static constexpr double kTitleRow = 32;
  static constexpr double kLatencyHigh = 200;
  static constexpr double kRateHigh = 110;
  static constexpr int kMarkGrid = 3;  // Marks that are closer than this are drawn once.

  struct Slice {
    std::vector<double> latencies;         // Of the answered operations that were called in it.
    std::array<std::uint64_t, 3> ended{};  // By outcome.
  };

  double length() const { return static_cast<double>(whole_.to_ns - whole_.from_ns); }
  double slice_count() const { return static_cast<double>(slices_.size()); }
  double slice_x(std::size_t i) const {
    return kGutter + kPlot * static_cast<double>(i) / slice_count();
  }
  Slice& slice_at(std::int64_t time) {
    const double at = static_cast<double>(time - whole_.from_ns) / length() * slice_count();
    return slices_[std::min(static_cast<std::size_t>(at), slices_.size() - 1)];
  }
  double latency_of(const Operation& op) const {
    return static_cast<double>(std::min(op.returned_at, whole_.to_ns) - op.invoked_at);
  }
  double latency_floor() const {
    return static_cast<double>(kinds_.size() + lanes_.size()) * kKindRow + kTitleRow + kLatencyHigh;
  }
  double rate_floor() const { return latency_floor() + kTitleRow + 6 + kRateHigh; }
  double latency_y(double ns) const {
    const double decades = std::max(0.0, std::log10(std::max(ns, 1.0)) - low_power_);
    return latency_floor() - kLatencyHigh * decades / (top_power_ - low_power_);
  }

  static void draw_level(Svg& svg, double y, const std::string& label) {
    svg.line(kGutter, y, kGutter + kPlot, y, "rule");
    svg.text(kGutter - 6, y + 4, label, "small", Svg::Anchor::kEnd);
  }

  // A row and a layer of shade for each kind.
  void draw_faults(Svg& svg) const {
    if (!kinds_.empty()) svg.text(4, 14, "faults", "strong");
    const checker::TimeText time{};
    double y = 0;
    for (const auto& [kind, faults] : kinds_) {
      std::set<std::pair<long, long>> drawn;
      std::string shade;
      const std::string label = shortened(kind, 40);
      double first = kGutter + kPlot - text_width(label);
      for (const FaultPeriod* fault : faults) {
        const double from = x_(fault->start_ns);
        const double wide = std::max(x_(fault->end_ns) - from, 2.0);
        if (!drawn.emplace(std::lround(from / 2), std::lround(wide / 2)).second) continue;
        first = std::min(first, from);
        svg.band(from, y + 15, wide, 8, fault->family, "faultbar",
                 shortened(fault->kind + " " + fault->nodes, 80) + "; " + time(fault->start_ns) +
                     " .. " + time(fault->end_ns));
        shade += fmt::format("M{:.1f} {:.0f}h{:.1f}V{:.0f}H{:.1f}z", from, y + 23, wide,
                             rate_floor(), from);
      }
      svg.path(shade, "fault-shade");
      svg.text(first, y + 11, label);
      y += kKindRow;
    }
  }

  void draw_roles(Svg& svg) const {
    double y = static_cast<double>(kinds_.size()) * kKindRow + 6;
    for (const auto& [node, roles] : lanes_) {
      svg.text(4, y + 14, shortened(node, 8), "strong");
      for (std::size_t i = 0; i < roles.size(); ++i) {
        const auto x_at = [&](std::int64_t ns) {
          return x_(std::clamp(ns, whole_.from_ns, whole_.to_ns));
        };
        const double from = x_at(roles[i]->time_ns);
        const double wide =
            x_at(i + 1 < roles.size() ? roles[i + 1]->time_ns : whole_.to_ns) - from;
        if (wide < 1) continue;
        const std::string& role = roles[i]->text;
        const char* paint = role == "leader" ? "role leads" : "role away";
        if (role == "ready" || role == "up" || role == "faults") paint = "role";
        svg.rect(from, y, wide, 19, paint, role);
        if (text_width(role) + 6 < wide) svg.text(from + 3, y + 14, role);
      }
      y += kKindRow;
    }
  }

  void draw_lost(Svg& svg) const {
    if (lost_.empty()) return;
    std::set<std::pair<long, long>> cells;
    std::string path;
    for (const Operation* op : lost_) {
      const long x = std::lround(x_(op->invoked_at));
      const long y = std::lround(latency_y(latency_of(*op)));
      if (cells.emplace(x / kMarkGrid, y / kMarkGrid).second) path += fmt::format("M{} {}h0", x, y);
    }
    svg.path(path, "mark-lost");
    const double title = latency_floor() - kLatencyHigh - 12;
    svg.path(fmt::format("M520 {}h0", title - 4), "key mark-lost");
    svg.text(529, title, "acknowledged and lost");
  }

  void draw_latencies(Svg& svg) const {
    const double title = latency_floor() - kLatencyHigh - 12;
    svg.text(4, title, "latency", "strong");
    for (int power = low_power_; power <= top_power_; ++power) {
      draw_level(svg, latency_y(std::pow(10, power)), latency_label(std::pow(10, power)));
    }
    constexpr std::array<const char*, 3> kMarks = {"h0", "m-2-2l4 4m0-4l-4 4", "m0-4l4 7h-8z"};
    std::array<std::set<std::pair<long, long>>, 3> cells;
    std::array<std::string, 3> paths;
    for (const Operation* op : ops_) {
      const auto outcome = static_cast<std::size_t>(op->outcome);
      const long x = std::lround(x_(op->invoked_at));
      const long y = std::lround(latency_y(latency_of(*op)));
      const int grid = op->outcome == Outcome::kOk ? kMarkGrid : 2 * kMarkGrid;
      if (cells[outcome].emplace(x / grid, y / grid).second)
        paths[outcome] += fmt::format("M{} {}{}", x, y, kMarks[outcome]);
    }
    double key = 700;
    for (std::size_t i = 0; i < paths.size(); ++i, key += 60) {
      const std::string name = outcome_class(static_cast<Outcome>(i));
      svg.path(paths[i], "mark-" + name);
      svg.path(fmt::format("M{} {}{}", key, title - 4, kMarks[i]), "key mark-" + name);
      svg.text(key + 9, title, name);
    }
    for (const std::string name : {"median", "p99"}) {
      svg.line(key + 30, title - 4, key + 54, title - 4, "key " + name);
      svg.text(key + 60, title, name);
      key += 100;
    }
  }

  // The line has a gap where no call was answered.
  void draw_percentile(Svg& svg, std::size_t percent, std::string_view css_class) {
    std::string path;
    for (std::size_t i = 0; i < slices_.size(); ++i) {
      if (slices_[i].latencies.empty()) continue;
      const bool goes_on = i > 0 && !slices_[i - 1].latencies.empty();
      path += fmt::format("{}{:.1f} {:.1f}", goes_on ? 'L' : 'M', (slice_x(i) + slice_x(i + 1)) / 2,
                          latency_y(latency_percentile(slices_[i].latencies, percent)));
    }
    svg.path(path, css_class);
  }

  void draw_throughput(Svg& svg) const {
    const double slice_ns = length() / slice_count();
    svg.text(4, rate_floor() - kRateHigh - 12, "throughput, operations per second", "strong");
    std::uint64_t most = 1;
    for (const Slice& slice : slices_)
      most = std::max(most, slice.ended[0] + slice.ended[1] + slice.ended[2]);
    const double highest = static_cast<double>(most) * 1e9 / slice_ns;
    const double step = round_up_for_axis(highest / 4);
    const int levels = static_cast<int>(std::ceil(highest / step));
    for (int i = 0; i <= levels; ++i) {
      draw_level(svg, rate_floor() - kRateHigh * i / levels, fmt::format("{:.7g}", step * i));
    }
    std::map<Outcome, std::string> bars;
    for (std::size_t i = 0; i < slices_.size(); ++i) {
      double y = rate_floor();
      for (const Outcome outcome : {Outcome::kOk, Outcome::kFail, Outcome::kUnknown}) {
        const std::uint64_t count = slices_[i].ended[static_cast<std::size_t>(outcome)];
        if (count == 0) continue;
        const double high =
            static_cast<double>(count) * 1e9 / slice_ns * kRateHigh / (step * levels);
        y -= high;
        bars[outcome] += fmt::format("M{0:.1f} {1:.1f}H{2:.1f}v{3:.1f}H{0:.1f}z", slice_x(i) + 1, y,
                                     slice_x(i + 1) - 1, high);
      }
    }
    for (const auto& [outcome, path] : bars) svg.path(path, outcome_class(outcome));
  }

  const std::vector<const Operation*>& ops_;
  TimeWindow whole_;
  TimeScale x_;
  std::vector<Slice> slices_;
  int low_power_ = 0;  // The axis of latency runs between these powers of ten nanoseconds.
  int top_power_ = 1;
  std::map<std::string, std::vector<const FaultPeriod*>> kinds_;
  std::map<std::string, std::vector<const LogLine*>> lanes_;
  std::vector<const Operation*> lost_;
};

}  // namespace

std::string performance_section(const checker::History& history, std::vector<FaultPeriod> faults,
                                const std::vector<LogLine>& roles) {
  if (!has_times(history)) return "";
  std::vector<const Operation*> ops;
  TimeWindow whole{history.operations.front().invoked_at, 0};
  for (const Operation& op : history.operations) {
    if (op.function != checker::Function::kWatch) ops.push_back(&op);
    whole.from_ns = std::min(whole.from_ns, op.invoked_at);
    whole.to_ns =
        std::max(whole.to_ns, op.returned_at == checker::kNever ? op.invoked_at : op.returned_at);
  }
  // A fault after the last answer may be the reason why there is no later one.
  for (const FaultPeriod& fault : faults) whole.to_ns = std::max(whole.to_ns, fault.start_ns);
  if (ops.empty() || whole.to_ns == whole.from_ns) return "";
  for (const checker::RecordedFault& fault : history.meta.faults) {
    faults.push_back({.kind = fault.kind, .start_ns = fault.from, .end_ns = fault.to});
  }
  PerformanceDrawing drawing(ops, faults, whole);
  drawing.add_roles(roles);
  for (const std::uint64_t lost : checker::judge_ending(history, history.meta.semantics).lost)
    drawing.add_lost(history.operations[lost]);
  std::string legend =
      "Latency is drawn at the time of the call, on a logarithmic scale. Without an answer, it is "
      "how long the client waited. Throughput counts operations when they end: <b>filled</b> ok, "
      "<b>outlined</b> failed, <b>hatched</b> unknown.";
  if (!faults.empty()) legend += " Times with an active fault are shaded.";
  const std::string summary = "<p>" + drawing.summary() + "</p>\n";
  return section("performance", "Latency and throughput",
                 summary + figure_html("Figure of latency and throughput", drawing.draw(), legend));
}

}  // namespace plumbline::reports
