#include "scenarios/cli/current_results.h"

#include <filesystem>
#include <map>

#include "nodes/base/hex.h"
#include "scenarios/cli/changed_inputs.h"
#include "scenarios/run/run_inputs.h"
#include "sim/linux/inputs/inputs.h"

namespace plumbline::cli {

WhyOutdated test_of_inputs(const scenarios::CampaignOptions& campaign) {
  std::map<std::string, std::filesystem::path> folders;  // by the hash of the start
  const auto add = [&](const scenarios::Scenario& one) {
    if (one.program) folders[scenarios::hash_of_start(*one.program)] = one.program->folder;
  };
  for (const scenarios::Scenario& one : campaign.suite) add(one);
  for (const scenarios::SeedJob& job : campaign.regressions) add(job.request.scenario);
  if (folders.empty()) return {};
  return [folders, now = std::map<std::string, std::string>()](
             const reports::Json& line) mutable -> std::optional<std::string> {
    // The campaign runs such a seed again anyway.
    if (reports::text_in(line, "verdict") == "infrastructure") return std::nullopt;
    const reports::Json& inputs = reports::member(line, "inputs");
    if (!inputs.is_object())
      return "not all their inputs are known, as with --lockstep, a function check or a secret";
    const auto folder = folders.find(reports::text_in(inputs, scenarios::kStartInput));
    if (folder == folders.end())
      return "the command, a variable, the machine or a path at the start has changed";
    for (const auto& [name, hash] : inputs.items()) {
      if (!inputs::is_path(name)) continue;
      const auto [known, is_new] = now.try_emplace(folder->second / name);
      if (is_new) known->second = hex16(inputs::hash_input(known->first));
      if (hash != known->second) return change_of(name);
    }
    return std::nullopt;
  };
}

}  // namespace plumbline::cli
