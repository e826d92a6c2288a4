#include "reports/run/operation_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "checker/history/text.h"
#include "reports/figures/figure.h"
#include "reports/figures/witness_figure.h"
#include "reports/run/operation_text.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

using checker::Operation;

constexpr std::size_t kCellMax = 300;
constexpr std::size_t kWitnessRowsMax = 100;

std::string answer_cell(const Operation& op, const checker::Contrast& contrast) {
  const std::string answer = cell(checker::answer_text(op, contrast));
  if (op.note().empty()) return answer;
  return answer + " <span class=\"dim\">" + cell(op.note().str()) + "</span>";
}

std::string claim_of_witness(const checker::Report& finding) {
  const bool is_one = finding.witness.size() == 1;
  const std::string subject =
      is_one ? "This operation" : "These " + counted(finding.witness.size(), "operation");
  if (finding.verdict != checker::Verdict::kInvalid) return subject + " could not be judged";
  if (finding.is_proof) return subject + (is_one ? " proves" : " prove") + " the violation";
  return subject + (is_one ? " shows" : " show") +
         " where the violation is. The verdict may also rest on the other operations of the "
         "history";
}

}  // namespace

std::string cell(std::string_view value) { return markup(shortened(value, kCellMax)); }

std::vector<Column> operation_columns() {
  return {{"#", true},       {"", false},   {"called", true}, {"returned", true},
          {"client → node"}, {"operation"}, {"outcome"},      {"answer"}};
}

std::vector<std::string> operation_cells(const Operation& op, std::uint64_t index,
                                         std::string_view mark, const checker::Contrast& contrast) {
  const checker::TimeText time{0, 1'000};  // To the microsecond.
  return {with_commas(index),
          std::string(mark),
          time(op.invoked_at, op),
          time(op.returned_at, op),
          cell(served_by(op)),
          cell(checker::call_text(op, contrast)),
          std::string(checker::name_of(op.outcome)),
          answer_cell(op, contrast)};
}

std::string operation_counts(const checker::History& history) {
  std::array<std::uint64_t, 3> counts{};
  for (const Operation& op : history.operations) ++counts[static_cast<std::size_t>(op.outcome)];
  return fmt::format("{}: {} ok, {} failed, {} unknown", with_commas(history.operations.size()),
                     with_commas(counts[0]), with_commas(counts[1]), with_commas(counts[2]));
}

std::string finding_table(const checker::History& history, const checker::Report& finding) {
  const std::vector<std::uint64_t>& witness = finding.witness;
  const checker::Contrast contrast(history, witness);
  Table table("Witness", operation_columns());
  const std::size_t shown = std::min(witness.size(), kWitnessRowsMax);
  for (std::size_t i = 0; i < shown; ++i) {
    table.row(operation_cells(history.operations[witness[i]], witness[i], "▶", contrast));
  }
  std::string html = "<p>" + claim_of_witness(finding) + ":</p>\n";
  if (shown < witness.size()) {
    html += banner(
        fmt::format("The first {} of {} are listed.", shown, counted(witness.size(), "operation")));
  }
  return html + std::move(table).finish();
}

std::string witness_drawn(const checker::History& history,
                          const std::vector<std::uint64_t>& witness,
                          std::optional<std::uint64_t> broken) {
  std::string html = figure_html("Figure of the witness", witness_figure(history, witness, broken),
                                 "In the order of calls and returns, not to scale.");
  if (witness.size() <= kWitnessFigureMax) return html;
  return html + fmt::format("<p class=\"dim\">The first {} of {} are drawn.</p>\n",
                            kWitnessFigureMax, counted(witness.size(), "operation"));
}

}  // namespace plumbline::reports
