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

// The folder with the recorded inputs, or an empty path. For shrunk.json, it is the folder shrunk.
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

// Releases up to 0.5.0 have saved no hashes of logs, and had other names for the inputs.
bool has_log_hashes(const scenarios::RunFile& file) { return !file.logs.empty(); }

std::vector<std::string> changes_since(const std::string& inputs, const scenarios::RunFile& file,
                                       const scenarios::RunResult& result) {
  if (!has_log_hashes(file)) return {};
  return changed_inputs(inputs, scenarios::inputs_text(result.inputs));
}

// The traces are equal. The programs may still have printed something else.
ReplayComparison compare_logs(const std::string& run, const scenarios::RunFile& file,
                              const scenarios::RunResult& result) {
  const bool is_foreign = file.scenario.subject().is_foreign;
  if (is_foreign && !has_log_hashes(file))
    return {", as recorded; the record lacks the programs' output"};
  ReplayComparison found;
  found.other_logs = logs_that_differ(file.logs, scenarios::log_hashes(result.logs));
  if (found.other_logs.empty())
    return {.sentence = ", identical to the recorded run", .is_identical = true};
  found.changes = changes_since(is_foreign ? recorded_inputs(run) : "", file, result);
  found.sentence = ", as recorded, but " + sentence_about_logs(found.other_logs) +
                   (found.changes.empty() ? "" : "; since then:");
  return found;
}

// The traces differ. The run counts as not deterministic only if nothing else can explain that.
ReplayComparison explain_other_trace(const std::string& run, const scenarios::RunFile& file,
                                     const scenarios::RunResult& result) {
  const bool is_foreign = file.scenario.subject().is_foreign;
  const std::string inputs = is_foreign ? recorded_inputs(run) : "";
  ReplayComparison found{"; the run was recorded with " + file.trace_hash};
  found.changes = changes_since(inputs, file, result);
  const bool has_changes = !found.changes.empty();
  const std::string own_build = file.build.substr(0, file.build.find(" node "));
  if (own_build != scenarios::build_id() ||
      (!has_changes && file.build != build_id_for(file.scenario))) {
    found.sentence += " by another build (" + file.build + (has_changes ? "); since then:" : ")");
  } else if (has_changes) {
    found.sentence += "; since then:";
  } else if (is_foreign &&
             (inputs.empty() || !result.has_all_inputs || scenarios::has_secret(result.inputs))) {
    found.sentence += ", and not all its inputs are known; one may have changed";
  } else {
    found.is_nondeterministic = true;
    found.sentence =
        ", but the same build recorded " + file.trace_hash + ": the run is not deterministic";
  }
  return found;
}

// The sentence of the result, as in the two functions above, continues "trace hash 4c70".
ReplayComparison compare_traces(const std::string& run, const scenarios::RunFile& file,
                                const scenarios::RunResult& result) {
  if (file.is_edited) return {"; the run was changed after it was recorded"};
  if (file.trace_hash.empty()) return {fmt::format(", {} events", result.events)};
  return file.trace_hash == hex16(result.trace_hash) ? compare_logs(run, file, result)
                                                     : explain_other_trace(run, file, result);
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
  found.sentence.insert(0, "trace hash " + hex16(result.trace_hash));
  if (!found.is_identical || file.verdict != scenarios::name_of(result.verdict))
    found.other_outcome = compare_outcomes(file, result, reports::parsed(line));
  if (file.scenario.program && !file.verdict.empty() && !found.is_identical)
    found.missing_program = missing_program(folder_of_record(run), *file.scenario.program, result);
  return found;
}

}  // namespace plumbline::cli
