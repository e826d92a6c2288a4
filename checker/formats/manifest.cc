#include "checker/formats/manifest.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <set>
#include <string_view>
#include <utility>

#include "checker/history/lines.h"
#include "checker/history/names.h"
#include "checker/history/text.h"

namespace plumbline::checker {
namespace {

constexpr std::size_t kLineBytesMax = std::size_t{1} << 20;
constexpr std::array<std::string_view, 3> kVerdicts = {"valid", "invalid", "unknown"};

struct Column {
  std::string_view name;
  std::string ManifestRow::*text;  // nullptr for the count of operations.
};

constexpr std::array<Column, 9> kColumns = {{
    {"file", &ManifestRow::file},
    {"format", &ManifestRow::format},
    {"model", &ManifestRow::model},
    {"params", &ManifestRow::params},
    {"semantics", &ManifestRow::semantics},
    {"level", &ManifestRow::level},
    {"workload", &ManifestRow::workload},
    {"expect", &ManifestRow::expect},
    {"ops", nullptr},
}};

// Without the blanks and the quotes that a spreadsheet puts around it.
std::string text_of_cell(std::string_view cell) {
  cell.remove_prefix(std::min(cell.find_first_not_of(' '), cell.size()));
  cell = cell.substr(0, cell.find_last_not_of(' ') + 1);
  if (cell.size() < 2 || cell.front() != '"' || cell.back() != '"') return std::string(cell);
  std::string text;
  for (std::size_t i = 1; i + 1 < cell.size(); i += cell.substr(i, 2) == R"("")" ? 2 : 1)
    text += cell[i];
  return text;
}

void make_lower_case(std::string& text) {
  for (char& c : text) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
}

std::vector<std::string> cells_of(std::string_view line) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  std::vector<std::string> cells;
  for (;;) {
    const auto tab = line.find('\t');
    cells.push_back(text_of_cell(line.substr(0, tab)));
    if (tab == std::string_view::npos) return cells;
    line.remove_prefix(tab + 1);
  }
}

class ManifestReader {
 public:
  ManifestReader(std::istream& in, const std::string& file)
      : lines_(in, kLineBytesMax), file_(file) {}

  Result<std::vector<ManifestRow>> read() {
    if (auto any = next(); !any || !any.value()) {
      return any ? problem(Problem::Kind::kTruncated, "the manifest is empty") : any.problem();
    }
    if (auto done = read_names(); !done) return done.problem();
    std::vector<ManifestRow> rows;
    for (;;) {
      auto any = next();
      if (!any) return any.problem();
      if (!any.value()) return rows;
      if (lines_.text().find_first_not_of(" \t\r") == std::string_view::npos) continue;
      auto row = read_row();
      if (!row) return row.problem();
      rows.push_back(std::move(row.value()));
    }
  }

 private:
  Problem problem(Problem::Kind kind, std::string reason) const {
    return {kind, file_, lines_.number(), std::move(reason)};
  }
  Problem malformed(std::string reason) const {
    return problem(Problem::Kind::kMalformed, std::move(reason));
  }

  // False at the end.
  Result<bool> next() {
    switch (lines_.next()) {
      case Lines::Next::kLine: return true;
      case Lines::Next::kEnd: return false;
      case Lines::Next::kPartial:
        return problem(Problem::Kind::kTruncated, "truncated: the line has no end");
      case Lines::Next::kTooLong:
        return malformed("the line is longer than " + std::to_string(kLineBytesMax) + " bytes");
      case Lines::Next::kUnreadable: return problem(Problem::Kind::kIo, "cannot be read");
    }
    return false;
  }

  Status read_names() {
    auto names = cells_of(lines_.text());
    for (std::string& name : names) make_lower_case(name);
    columns_ = names.size();
    for (std::size_t i = 0; i < kColumns.size(); ++i) {
      const auto at = std::find(names.begin(), names.end(), kColumns[i].name);
      if (at == names.end() && (kColumns[i].name == "file" || kColumns[i].name == "expect")) {
        return malformed("column '" + std::string(kColumns[i].name) + "' is missing");
      }
      if (std::count(names.begin(), names.end(), kColumns[i].name) > 1) {
        return malformed("column '" + std::string(kColumns[i].name) + "' occurs twice");
      }
      position_[i] = static_cast<std::size_t>(at - names.begin());
    }
    return Done{};
  }

  Result<ManifestRow> read_row() {
    const auto cells = cells_of(lines_.text());
    if (cells.size() != columns_) {
      return malformed(std::to_string(cells.size()) + " columns, but the first line has " +
                       std::to_string(columns_));
    }
    ManifestRow row;
    row.line = lines_.number();
    for (std::size_t i = 0; i < kColumns.size(); ++i) {
      if (position_[i] == columns_) continue;  // the table lacks this column
      const std::string_view cell = cells[position_[i]];
      if (kColumns[i].text != nullptr) {
        row.*kColumns[i].text = cell;
      } else if (auto done = set_operations(row, cell); !done) {
        return done.problem();
      }
    }
    make_lower_case(row.expect);
    if (auto fault = fault_of_row(row); !fault.empty()) return malformed(fault);
    return row;
  }

  Status set_operations(ManifestRow& row, std::string_view cell) {
    if (cell.empty()) return Done{};
    row.operations = whole_number<std::uint64_t>(cell);
    if (!row.operations) return malformed("column 'ops' must be a number of operations");
    return Done{};
  }

  std::string fault_of_row(const ManifestRow& row) {
    if (row.file.empty()) return "column 'file' is empty";
    if (!files_.insert(row.file).second) return "file '" + row.file + "' occurs twice";
    if (std::find(kVerdicts.begin(), kVerdicts.end(), row.expect) == kVerdicts.end()) {
      return unknown_name("verdict", row.expect, kVerdicts);
    }
    return {};
  }

  Lines lines_;
  const std::string& file_;
  std::size_t columns_ = 0;
  std::array<std::size_t, kColumns.size()> position_{};
  std::set<std::string> files_;
};

}  // namespace

Result<std::vector<ManifestRow>> read_manifest(std::istream& in, const std::string& file) {
  return ManifestReader(in, file).read();
}

}  // namespace plumbline::checker
