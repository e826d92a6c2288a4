#include "scenarios/cli/function_coverage.h"

#include <fmt/format.h>

#include <set>
#include <string_view>
#include <utility>

#include "reports/campaign/never_ran.h"
#include "reports/text.h"
#include "scenarios/cli/suite_files.h"
#include "sim/linux/coverage/table.h"

namespace plumbline::cli {
namespace {

std::string content_or_nothing(const std::filesystem::path& path) {
  return reports::file_content(path).value_or("");
}

reports::Json listed_functions(coverage::Table& table) {
  reports::Json all = reports::Json::array();
  for (const coverage::Table::Module& module : table.modules()) {
    if (!module.is_complete || !module.is_listed) continue;
    for (const coverage::Table::Function& one : table.functions_of(module)) {
      std::string name = table.text_at(one.name);
      if (name.empty()) name = fmt::format("{}+{:#x}", table.text_at(module.name), one.offset);
      all.push_back({{"name", std::move(name)},
                     {"source", table.text_at(one.source)},
                     {"bytes", module.lacks_breakpoints ? 0 : one.size},
                     {"ran", module.lacks_breakpoints || one.has_run}});
    }
  }
  return all;
}

}  // namespace

std::size_t bytes_of_results(const std::filesystem::path& out) {
  return content_or_nothing(out / "results.jsonl").rfind('\n') + 1;
}

Status save_functions(const std::filesystem::path& out, std::size_t earlier_bytes) {
  coverage::Table* const table = coverage::Table::get();
  if (table == nullptr) return {};
  reports::Json line = {{"functions", listed_functions(*table)}};
  if (line["functions"].empty()) return {};
  std::string results = content_or_nothing(out / "results.jsonl");
  line["seeds"] = reports::NeverRan::keys_of(reports::summarize(results.erase(0, earlier_bytes)));
  if (line["seeds"].empty()) return {};
  const std::string earlier = earlier_bytes > 0 ? content_or_nothing(out / kFunctionsFile) : "";
  return replace_file(out / kFunctionsFile, earlier + reports::dumped(line) + "\n");
}

Status merge_functions(const std::vector<std::string>& folders, const std::filesystem::path& out) {
  std::set<std::string> lines;
  for (const std::filesystem::path folder : folders) {
    const std::string text = content_or_nothing(folder / kFunctionsFile);
    for (const std::string_view line : reports::lines_of(text)) lines.emplace(line);
  }
  std::string all;
  for (const std::string& line : lines) all += line + "\n";
  return all.empty() ? Status() : replace_file(out / kFunctionsFile, all);
}

}  // namespace plumbline::cli
