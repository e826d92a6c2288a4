#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "checker/history/contrast.h"
#include "checker/history/history.h"
#include "checker/verdict/verdict.h"
#include "reports/page.h"

namespace plumbline::reports {

// Operations as the pages show them, as HTML.

// A value of any length for a cell: shortened and escaped.
std::string cell(std::string_view value);
std::vector<Column> operation_columns();
// `mark` stands before the operation: "" or a sign.
std::vector<std::string> operation_cells(const checker::Operation& operation, std::uint64_t index,
                                         std::string_view mark,
                                         const checker::Contrast& contrast = {});
// "1,234: 1,200 ok, 30 failed, 4 unknown"
std::string operation_counts(const checker::History& history);

// The witness of a finding, as a table and as a figure with its heading. Only finding_table() can
// call it a proof, if the report is one. REQUIRES: every index is in the history.
std::string finding_table(const checker::History& history, const checker::Report& finding);
std::string witness_drawn(const checker::History& history,
                          const std::vector<std::uint64_t>& witness,
                          std::optional<std::uint64_t> broken = std::nullopt);

}  // namespace plumbline::reports
