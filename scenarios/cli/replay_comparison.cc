#include "scenarios/cli/replay_comparison.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "nodes/base/hex.h"
#include "reports/json_fields.h"
#include "scenarios/cli/changed_inputs.h"
#include "scenarios/run/run_directory.h"
#include "scenarios/run/run_inputs.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;

// Those of shrunk.json are in the folder shrunk.
std::string recorded_inputs(const fs::path& run) {
  for (const fs::path& folder : {run, run.parent_path() / run.stem(), run.parent_path()}) {
    if (const auto text = reports::file_content(folder / scenarios::kInputsFile)) return *text;
  }
  return {};
}

std::vector<std::string> logs_that_differ(const std::vector<scenarios::LogHash>& recorded,
                                          const std::vector<scenarios::LogHash>& now) {
  std::set<std::string> names;
  for (const auto* logs : {&recorded, &now}) {
    for (const scenarios::LogHash& one : *logs) {
      if (std::ranges::count(recorded, one) != std::ranges::count(now, one)) names.insert(one.log);
    }
  }
  return {names.begin(), names.end()};
}

std::string sentence_about_logs(std::vector<std::string> names) {
  constexpr std::size_t kNamedMax = 4;
  if (names.size() == 1) return "the log of " + names.front() + " differs";
  if (names.size() > kNamedMax) {
    names[kNamedMax - 1] = fmt::format("and {} more", names.size() - kNamedMax + 1);
    names.resize(kNamedMax);
  }
  return fmt::format("the logs of {} differ", fmt::join(names, ", "));
}

}  // namespace

ReplayComparison compare_replay(const std::string& run, const scenarios::RunFile& file,
                                const scenarios::RunResult& result) {
  const std::string hash = hex16(result.trace_hash);
  ReplayComparison found{"trace hash " + hash};
  const auto with = [&](const std::string& rest) {
    found.sentence += rest;
    return found;
  };
  if (file.is_edited) return with("; the run was changed after it was recorded");
  if (file.trace_hash.empty()) return with(fmt::format(", {} events", result.events));
  const bool has_program = file.scenario.program.has_value();
  if (file.trace_hash == hash) {
    if (has_program && file.logs.empty())
      return with(", as recorded; the record lacks the programs' output");
    found.other_logs = logs_that_differ(file.logs, scenarios::log_hashes(result.logs));
    found.is_identical = found.other_logs.empty();
    if (found.is_identical) return with(", identical to the recorded run");
  }
  const std::string inputs = has_program ? recorded_inputs(run) : "";
  // A run of 0.5.0 has other names for its inputs, and its build differs anyway.
  if (!file.logs.empty())
    found.changes = changed_inputs(inputs, scenarios::inputs_text(result.inputs));
  const std::string since = found.changes.empty() ? "" : "; since then:";
  if (file.trace_hash == hash)
    return with(", as recorded, but " + sentence_about_logs(found.other_logs) + since);
  const std::string recorded = "; the run was recorded with " + file.trace_hash;
  const std::string build = file.build.substr(0, file.build.find(" node "));
  if (build != scenarios::build_id() ||
      (since.empty() && file.build != build_id_for(file.scenario)))
    return with(recorded + " by another build (" + file.build + ")" + since);
  if (!since.empty()) return with(recorded + since);
  if (has_program &&
      (inputs.empty() || !result.has_all_inputs || scenarios::has_secret(result.inputs)))
    return with(recorded + ", and not all its inputs are known; one may have changed");
  found.is_nondeterministic = true;
  return with(", but the same build recorded " + file.trace_hash +
              ": the run is not deterministic");
}

}  // namespace plumbline::cli
