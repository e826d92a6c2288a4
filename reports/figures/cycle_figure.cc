#include "reports/figures/cycle_figure.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "reports/figures/figure.h"
#include "reports/figures/lemma_drawing.h"
#include "reports/figures/svg.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

using checker::CycleEdge;
using checker::Lemma;

constexpr std::size_t kEdgesMax = 16;
// No further lemma is drawn after this number of transactions.
constexpr std::size_t kBoxesMax = 24;

// The ends of a long path stay, because the sentence names them.
void skip_middle(Lemma& lemma) {
  std::vector<CycleEdge>& edges = lemma.edges;
  if (edges.size() <= kEdgesMax) return;
  CycleEdge& gap = edges[kEdgesMax - 2];
  gap = {gap.from, edges.back().from, "…",
         "through " + counted(edges.size() - kEdgesMax, "more transaction")};
  edges.erase(edges.begin() + kEdgesMax - 1, edges.end() - 1);
  std::erase_if(lemma.cited, [&](const checker::CitedStep& step) {
    return step.operation != edges.back().to &&
           !std::ranges::contains(edges, step.operation, &CycleEdge::from);
  });
}

// So that time mostly runs down the page.
void begin_with_first_call(std::vector<CycleEdge>& edges) {
  if (!is_cycle(edges)) return;
  std::ranges::rotate(edges, std::ranges::min_element(edges, {}, &CycleEdge::from));
}

std::string legend(bool has_edges, std::size_t left_out) {
  std::string html = "The marked steps are those that the proof uses.";
  if (has_edges) {
    html +=
        " Each arrow leads to a transaction that must come later, so no order satisfies a cycle. "
        "The later one read a write of the earlier (<b>wr</b>), wrote after it (<b>ww</b>), "
        "changed what it read (<b>rw</b>), or was called after it returned (<b>real time</b>; "
        "within one client, <b>session</b>).";
  }
  if (left_out > 0) html += " The text below has " + counted(left_out, "more part") + ".";
  return html;
}

}  // namespace

std::string cycle_figure(const checker::History& history, const checker::Report& report) {
  std::vector<Lemma> parts = report.lemmas;
  if (!report.cycle.empty() || !report.cited.empty())
    parts.insert(parts.begin(), {"", report.cycle, report.cited});
  if (parts.empty()) return "";
  std::vector<LemmaDrawing> drawings;
  std::size_t boxes = 0;
  double width = 0;
  double height = 0;
  for (Lemma& part : parts) {
    if (boxes >= kBoxesMax) break;
    skip_middle(part);
    begin_with_first_call(part.edges);
    drawings.emplace_back(history, part, height);
    boxes += drawings.back().boxes();
    width = std::max(width, drawings.back().width());
    height = drawings.back().bottom();
  }
  Svg svg(width, height,
          report.cycle.empty()
              ? "The transactions of the proof"
              : "A dependency cycle of " + counted(report.cycle.size(), "transaction"));
  for (const LemmaDrawing& drawing : drawings) drawing.draw(svg);
  return figure_html("Figure of the transactions", std::move(svg).finish(),
                     legend(!parts[0].edges.empty(), parts.size() - drawings.size()));
}

}  // namespace plumbline::reports
