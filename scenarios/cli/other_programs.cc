#include "scenarios/cli/other_programs.h"

#include <algorithm>
#include <filesystem>
#include <string_view>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "reports/json_fields.h"
#include "reports/text.h"
#include "scenarios/spec/scenario_file.h"

namespace plumbline::cli {
namespace {

struct ProgramName {
  // `scenario` is JSON.
  explicit ProgramName(const std::string& scenario) {
    using reports::member;
    const reports::Json program = member(reports::parsed(scenario), "program");
    const reports::Json& server = member(program, "server");
    command = reports::dumped(reports::Json::array(
        {member(program, "command"), member(server, "setup"), member(server, "check"),
         member(member(server, "crash"), "fails_calls")}));
    folder = reports::text_in(program, "folder");
  }

  // A checkout may have moved since then, with its results.
  bool is_same_as(const ProgramName& earlier) const {
    std::error_code missing;
    return command == earlier.command &&
           (folder == earlier.folder || !std::filesystem::exists(earlier.folder, missing));
  }

  std::string command;
  std::string folder;
};

bool have_common_program(const reports::CampaignRecord& next,
                         const reports::CampaignRecord& earlier) {
  for (const auto& [name, scenario] : next.programs) {
    const ProgramName own(scenario);
    const auto is_own = [&](const auto& one) { return own.is_same_as(ProgramName(one.second)); };
    if (std::ranges::any_of(earlier.programs, is_own)) return true;
  }
  return next.programs.empty() && earlier.programs.empty();
}

}  // namespace

std::vector<reports::CampaignRecord> campaigns_in(const std::string& out) {
  return reports::parse_campaigns(
      reports::file_content(std::filesystem::path(out) / "campaigns.jsonl").value_or(""));
}

std::set<std::string> scenarios_of_other_programs(
    const std::vector<reports::CampaignRecord>& records, const reports::CampaignRecord& next) {
  std::set<std::string> names;
  for (const reports::CampaignRecord& record : records) {
    if (have_common_program(next, record)) continue;
    for (const auto& [name, hash] : record.scenario_hashes) {
      if (!next.scenario_hashes.contains(name)) names.insert(name);
    }
  }
  return names;
}

std::string name_among_programs(const std::vector<reports::CampaignRecord>& records,
                                const scenarios::Scenario& scenario) {
  const ProgramName own(scenarios::to_json(scenario));
  const std::string longer =
      scenario.name + "-" + hex16(hash_name(own.command + own.folder)).substr(0, 6);
  const auto needs_longer = [&](const reports::CampaignRecord& record) {
    if (record.scenarios.contains(longer)) return true;
    if (!record.scenarios.contains(scenario.name)) return false;
    const auto earlier = record.programs.find(scenario.name);
    return earlier == record.programs.end() || !own.is_same_as(ProgramName(earlier->second));
  };
  return std::ranges::any_of(records, needs_longer) ? longer : scenario.name;
}

std::string leave_out(const std::set<std::string>& scenarios,
                      std::vector<reports::CampaignRecord>& records, const std::string& results) {
  if (scenarios.empty()) return results;
  std::erase_if(records, [&](const reports::CampaignRecord& record) {
    return std::ranges::any_of(record.scenarios,
                               [&](const auto& one) { return scenarios.contains(one.first); });
  });
  std::string kept;
  for (const std::string_view line : reports::lines_of(results)) {
    if (!scenarios.contains(reports::text_in(reports::parsed(std::string(line)), "scenario")))
      kept.append(line) += '\n';
  }
  return kept;
}

}  // namespace plumbline::cli
