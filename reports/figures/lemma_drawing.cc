#include "reports/figures/lemma_drawing.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "checker/history/store_text.h"
#include "reports/figures/figure.h"
#include "reports/run/operation_text.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

using checker::CitedStep;
using checker::CycleEdge;
using checker::Operation;

constexpr double kLineHigh = 18;
constexpr double kHeadingHigh = 26;
constexpr double kPadding = 10;
constexpr double kGapMin = 22;
constexpr double kBoxWidthMin = 230;
constexpr double kBoxWidthMax = 560;
constexpr double kToLabel = 54;  // From the side of a box.
constexpr double kLabelWidth = 230;
constexpr double kBoxLeft = kLabelWidth + kToLabel;
constexpr std::size_t kStepsMax = 8;
constexpr std::size_t kCitedStepsMax = 12;
constexpr std::size_t kOthersMax = 16;  // Of the transactions that are not on an edge.

std::string heading_of(const Operation& op, std::uint64_t index) {
  std::string text = fmt::format("#{} by {}", index, client_name(op.process));
  if (op.outcome == checker::Outcome::kUnknown) return text + ", outcome unknown";
  if (op.outcome == checker::Outcome::kFail) return text + ", failed";
  return op.revision ? fmt::format("{}, at revision {}", text, *op.revision) : text;
}

// All steps of a short transaction. Of a long one, those that the lemma uses.
std::set<std::uint64_t> steps_shown(const checker::Lemma& lemma, std::uint64_t operation,
                                    std::size_t count) {
  std::set<std::uint64_t> steps;
  for (const CycleEdge& edge : lemma.edges) {
    if (edge.from == operation && edge.from_step) steps.insert(*edge.from_step);
    if (edge.to == operation && edge.to_step) steps.insert(*edge.to_step);
  }
  for (const CitedStep& step : lemma.cited) {
    if (step.operation == operation && steps.size() < kCitedStepsMax) steps.insert(step.step);
  }
  for (std::uint64_t step = 0; step < count && count <= kStepsMax; ++step) steps.insert(step);
  return steps;
}

double height_of(const std::vector<std::string>& lines) {
  return kLineHigh * static_cast<double>(lines.size());
}

void draw_lines(Svg& svg, double x, double top, const std::vector<std::string>& lines,
                std::string_view css_class, Svg::Anchor anchor = Svg::Anchor::kStart) {
  for (const std::string& line : lines) {
    svg.text(x, top + 13, line, css_class, anchor);
    top += kLineHigh;
  }
}

std::string paint_of_edge(const CycleEdge& edge) {
  if (edge.kind == "rw") return "anti";
  return edge.kind == "ww" || edge.kind == "wr" ? "dependency" : "precedence";
}

}  // namespace

bool is_cycle(std::span<const CycleEdge> edges) {
  return !edges.empty() && edges.back().to == edges.front().from;
}

LemmaDrawing::LemmaDrawing(const checker::History& history, const checker::Lemma& lemma, double top)
    : history_(history), lemma_(lemma), box_width_(kBoxWidthMin), top_(top) {
  for (const CycleEdge& edge : lemma.edges) add_box(edge.from);
  if (!lemma.edges.empty() && !is_cycle(lemma.edges)) add_box(lemma.edges.back().to);
  const std::size_t boxes_max = boxes_.size() + kOthersMax;
  for (const CitedStep& step : lemma.cited) {
    if (boxes_.size() < boxes_max &&
        !std::ranges::contains(boxes_, step.operation, &Box::operation))
      add_box(step.operation);
  }
  for (const CycleEdge& edge : lemma.edges) labels_.push_back(wrap_label(edge.why, kLabelWidth));
  claim_ = wrap_label(lemma.claim, 0.8 * width());

  double y = top + kPadding + (claim_.empty() ? 0 : height_of(claim_) + kPadding);
  // A label is beside the gap of its edge, and may reach to the middle of both boxes.
  for (std::size_t i = 0; i < boxes_.size(); ++i) {
    Box& box = boxes_[i];
    box.top = i == 0 ? y : y + gap_after(i - 1);
    y = box.top + kHeadingHigh;
    for (Row& row : box.rows) {
      row.top = y;
      y += height_of(row.lines);
    }
    box.bottom = y += 6;
  }
  bottom_ = y + kPadding + 2;
}

void LemmaDrawing::add_box(std::uint64_t operation) {
  const Operation& op = history_.operations[operation];
  Box& box = boxes_.emplace_back(operation);
  const auto add_row = [&](const std::string& text) -> Row& {
    Row& row = box.rows.emplace_back(wrap_label(text, kBoxWidthMax - 2 * kPadding));
    for (const std::string& line : row.lines)
      box_width_ = std::max(box_width_, widest_width(line) + 2 * kPadding);
    return row;
  };
  box_width_ = std::max(box_width_, widest_width(heading_of(op, operation)) + 2 * kPadding);
  if (op.function != checker::Function::kTxn) {
    add_row(short_text(op));
    return;
  }
  const std::set<std::uint64_t> steps = steps_shown(lemma_, operation, op.arguments.size());
  for (const std::uint64_t step : steps) {
    const auto cited = std::ranges::find_if(lemma_.cited, [&](const CitedStep& one) {
      return one.operation == operation && one.step == step;
    });
    const bool is_cited = cited != lemma_.cited.end();
    Row& row = add_row(is_cited ? cited->text : checker::txn_step_text(op, step));
    row.step = step;
    row.is_cited = is_cited;
  }
  if (steps.size() < op.arguments.size())
    add_row(counted(op.arguments.size() - steps.size(), "step") + " not shown");
}

double LemmaDrawing::gap_after(std::size_t box) const {
  double label = box < labels_.size() ? height_of(labels_[box]) : 0;
  if (box == 0 && is_cycle(lemma_.edges)) label = std::max(label, height_of(labels_.back()));
  return std::max(kGapMin, label - kHeadingHigh);
}

double LemmaDrawing::Box::y_of(std::optional<std::uint64_t> step) const {
  const auto row = std::ranges::find(rows, step, &Row::step);
  return step && row != rows.end() ? row->top + kLineHigh / 2 : top + kHeadingHigh / 2;
}

double LemmaDrawing::width() const { return 2 * kBoxLeft + box_width_; }

void LemmaDrawing::draw(Svg& svg) const {
  if (top_ > 0) svg.line(0, top_, width(), top_, "rule");
  draw_lines(svg, width() / 2, top_ + kPadding, claim_, "strong", Svg::Anchor::kMiddle);
  for (const Box& box : boxes_) draw_box(svg, box);
  for (std::size_t i = 0; i < lemma_.edges.size(); ++i) draw_edge(svg, i);
}

void LemmaDrawing::draw_box(Svg& svg, const Box& box) const {
  const Operation& op = history_.operations[box.operation];
  svg.rect(kBoxLeft, box.top, box_width_, box.bottom - box.top, "transaction",
           shortened(full_text(op), 1'000));
  svg.text(kBoxLeft + kPadding, box.top + 18, heading_of(op, box.operation), "strong");
  for (const Row& row : box.rows) {
    if (row.is_cited)
      svg.rect(kBoxLeft + 1, row.top, box_width_ - 2, height_of(row.lines), "cited");
    draw_lines(svg, kBoxLeft + kPadding, row.top, row.lines,
               row.is_cited ? "label" : "label faint");
  }
}

void LemmaDrawing::draw_edge(Svg& svg, std::size_t i) const {
  const CycleEdge& edge = lemma_.edges[i];
  const bool is_back = i + 1 == lemma_.edges.size() && is_cycle(lemma_.edges);
  const Box& from = boxes_[i];
  const Box& to = boxes_[is_back ? 0 : i + 1];
  const double way = is_back ? -1 : 1;
  // Two arrows may meet one step, or pass each other, on the right side.
  const bool follows = !is_back && i > 0 && lemma_.edges[i - 1].to_step == edge.from_step;
  const double y1 = from.y_of(edge.from_step) + (follows ? 7 : 0);
  const double y2 = to.y_of(edge.to_step);
  const double side = is_back ? kBoxLeft : kBoxLeft + box_width_;
  const double out = way * (is_back || i % 2 == 0 ? 34 : 22);
  const double bend = way * 10;
  svg.path(fmt::format("M{0:.1f},{1:.1f}h{2}q{3},0 {3},{3}V{4:.1f}q0,{3} {5},{3}H{6:.1f}", side, y1,
                       out, bend, y2 - bend, -bend, side + way * 12),
           paint_of_edge(edge) + " shaft");
  svg.path(fmt::format("M{:.1f},{:.1f}l{},-6v12z", side, y2, way * 13),
           paint_of_edge(edge) + " tip");

  const double middle = is_back ? (to.bottom + from.top) / 2 : (from.bottom + to.top) / 2;
  const double top = middle - (height_of(labels_[i]) + kLineHigh) / 2;
  const Svg::Anchor anchor = is_back ? Svg::Anchor::kEnd : Svg::Anchor::kStart;
  draw_lines(svg, side + way * kToLabel, top, {shortened(edge.kind, 20)}, "strong", anchor);
  draw_lines(svg, side + way * kToLabel, top + kLineHigh, labels_[i], "label", anchor);
}

}  // namespace plumbline::reports
