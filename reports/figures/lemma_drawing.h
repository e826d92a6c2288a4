#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "checker/history/history.h"
#include "checker/verdict/verdict.h"
#include "reports/figures/svg.h"

namespace plumbline::reports {

bool is_cycle(std::span<const checker::CycleEdge> edges);

// One part of a proof about transactions. Its transactions are boxes in one column: first those on
// the edges, then the others that it cites. Arrows lead from step to step: down the right side,
// and back up the left one if they close a cycle.
//
// Invariants: each step at the end of an edge is drawn. Texts are wrapped, and never overlap.
class LemmaDrawing {
 public:
  // `top`: where it begins in the figure. The other arguments must outlive this object.
  // REQUIRES: the operations and steps are in the history.
  LemmaDrawing(const checker::History& history, const checker::Lemma& lemma, double top);

  std::size_t boxes() const { return boxes_.size(); }
  double width() const;
  double bottom() const { return bottom_; }
  void draw(Svg& svg) const;

 private:
  using Lines = std::vector<std::string>;
  struct Row {
    Lines lines;
    std::optional<std::uint64_t> step = {};
    bool is_cited = false;
    double top = 0;
  };
  struct Box {
    std::uint64_t operation = 0;
    std::vector<Row> rows = {};
    double top = 0;
    double bottom = 0;

    // The height at which an arrow meets the step, or the heading.
    double y_of(std::optional<std::uint64_t> step) const;
  };

  void add_box(std::uint64_t operation);
  double gap_after(std::size_t box) const;
  void draw_box(Svg& svg, const Box& box) const;
  void draw_edge(Svg& svg, std::size_t edge) const;

  const checker::History& history_;
  const checker::Lemma& lemma_;
  Lines claim_;
  std::vector<Lines> labels_;  // By edge.
  std::vector<Box> boxes_;
  double box_width_;
  double top_;
  double bottom_ = 0;
};

}  // namespace plumbline::reports
