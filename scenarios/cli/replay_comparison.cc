#include "scenarios/cli/replay_comparison.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <system_error>

#include "nodes/base/hex.h"
#include "reports/json_fields.h"
#include "scenarios/cli/changed_inputs.h"
#include "scenarios/cli/missing_program.h"
#include "scenarios/run/identity.h"
#include "scenarios/run/run_directory.h"
#include "scenarios/run/run_inputs.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;

// That of shrunk.json is the folder shrunk. Empty if no inputs were recorded.
fs::path folder_of_record(const fs::path& run) {
  if (run.empty()) return {};
  for (const fs::path& folder :
       {run, run.parent_path() / run.stem(), (run / "..").lexically_normal()}) {
    std::error_code error;
    if (fs::exists(folder / scenarios::kInputsFile, error)) return folder;
  }
  return {};
}

std::string recorded_inputs(const fs::path& run) {
  const fs::path folder = folder_of_record(run);
  return folder.empty() ? "" : reports::file_content(folder / scenarios::kInputsFile).value_or("");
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

ReplayComparison compare_traces(const std::string& run, const scenarios::RunFile& file,
                                const scenarios::RunResult& result) {
  const std::string hash = hex16(result.trace_hash);
  ReplayComparison found{"trace hash " + hash};
  const auto with = [&](const std::string& rest) {
    found.sentence += rest;
    return found;
  };
  if (file.is_edited) return with("; the run was changed after it was recorded");
  if (file.trace_hash.empty()) return with(fmt::format(", {} events", result.events));
  const bool is_foreign = file.scenario.subject().is_foreign;
  if (file.trace_hash == hash) {
    if (is_foreign && file.logs.empty())
      return with(", as recorded; the record lacks the programs' output");
    found.other_logs = logs_that_differ(file.logs, scenarios::log_hashes(result.logs));
    found.is_identical = found.other_logs.empty();
    if (found.is_identical) return with(", identical to the recorded run");
  }
  const std::string inputs = is_foreign ? recorded_inputs(run) : "";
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
  if (is_foreign &&
      (inputs.empty() || !result.has_all_inputs || scenarios::has_secret(result.inputs)))
    return with(recorded + ", and not all its inputs are known; one may have changed");
  found.is_nondeterministic = true;
  return with(", but the same build recorded " + file.trace_hash +
              ": the run is not deterministic");
}

// Earlier releases have saved no identity, or a coarser one. Empty if the outcome is the same.
std::string compare_outcomes(const scenarios::RunFile& file, const scenarios::RunResult& result,
                             const reports::Json& line) {
  const std::string verdict(scenarios::name_of(result.verdict));
  const std::string identity = line.value("identity", "");
  // Only the line has the identity of a run whose process has died.
  const bool is_same = file.identity.empty()
                           ? file.verdict == verdict && file.property == result.property
                           : file.identity == identity ||
                                 scenarios::has_identity(file.scenario, result, file.identity);
  if (is_same || file.verdict.empty()) return {};
  const auto shown = [](const std::string& name, const std::string& detail) {
    return detail.empty() ? name : name + " (" + detail + ")";
  };
  return fmt::format("this is not what was recorded: the replay shows {}, and the record has {}",
                     shown(verdict, identity.empty() ? result.property : identity),
                     shown(file.verdict, file.identity.empty() ? file.property : file.identity));
}

}  // namespace

ReplayComparison compare_replay(const std::string& run, const scenarios::RunFile& file,
                                const scenarios::RunResult& result, const std::string& line) {
  ReplayComparison found = compare_traces(run, file, result);
  if (!found.is_identical || file.verdict != scenarios::name_of(result.verdict))
    found.other_outcome = compare_outcomes(file, result, reports::parsed(line));
  if (file.scenario.program && !file.verdict.empty() && !found.is_identical)
    found.missing_program = missing_program(folder_of_record(run), *file.scenario.program, result);
  return found;
}

}  // namespace plumbline::cli
