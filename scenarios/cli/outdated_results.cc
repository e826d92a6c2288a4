#include "scenarios/cli/outdated_results.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>

#include "reports/json_fields.h"
#include "reports/text.h"
#include "scenarios/cli/other_programs.h"
#include "scenarios/cli/suite_files.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;
using reports::CampaignRecord;

// The reason for each scenario. That of another version is empty.
using ChangedScenarios = std::map<std::string, std::string>;

// Which results and campaigns still count beside `next`.
struct Currency {
  const CampaignRecord& next;
  std::set<std::string> of_other_programs;

  // A build ends with the fingerprint of its program, which says nothing about another program.
  bool holds_for(const std::string& scenario, const std::string& build,
                 const std::string& plant) const {
    if (!of_other_programs.contains(scenario)) return build == next.build && plant == next.plant;
    const auto of_plumbline = [](const std::string& all) {
      return all.substr(0, all.find(" node "));
    };
    return of_plumbline(build) == of_plumbline(next.build);
  }
};

ChangedScenarios find_changed_scenarios(const std::vector<CampaignRecord>& records,
                                        const Currency& currency, const std::string& results,
                                        const WhyOutdated& why_outdated) {
  const CampaignRecord& next = currency.next;
  ChangedScenarios changed;
  for (const CampaignRecord& record : records) {
    for (const auto& [name, hash] : next.scenario_hashes) {
      const auto old = record.scenario_hashes.find(name);
      if (old != record.scenario_hashes.end() && old->second != hash) changed[name];
    }
  }
  if (!why_outdated) return changed;
  for (const std::string_view line : reports::lines_of(results)) {
    const reports::Json json = reports::parsed(std::string(line));
    const std::string scenario = reports::text_in(json, "scenario");
    if (reports::text_in(json, "build") != next.build || changed.contains(scenario) ||
        currency.of_other_programs.contains(scenario))
      continue;
    if (const auto reason = why_outdated(json)) changed[scenario] = *reason;
  }
  return changed;
}

void take_out_of_records(const ChangedScenarios& changed, std::vector<CampaignRecord>& records) {
  for (CampaignRecord& record : records) {
    for (const auto& [name, reason] : changed) {
      record.scenario_hashes.erase(name);
      record.scenarios.erase(name);
      record.programs.erase(name);
    }
  }
  std::erase_if(records, [](const CampaignRecord& record) { return record.scenarios.empty(); });
}

// A guided search skips the jobs that its corpus lists as its own, but their results may be gone.
Status disown_corpus(const fs::path& path) {
  const auto text = reports::file_content(path);
  if (!text) return {};
  std::string disowned;
  for (const std::string_view line : reports::lines_of(*text)) {
    reports::Json job = reports::parsed(std::string(line));
    if (!job.is_object()) continue;
    job["origin"] = "outdated";
    disowned += reports::dumped(job) + "\n";
  }
  return replace_file(path, disowned);
}

Result<std::vector<std::string>> move_results(const fs::path& out, const Currency& currency,
                                              const std::string& text,
                                              const ChangedScenarios& changed) {
  std::string kept;
  std::string outdated;
  std::string reason;
  // Without the incomplete line that a killed campaign may have left.
  const std::string_view whole = std::string_view(text).substr(0, text.rfind('\n') + 1);
  for (const std::string_view line : reports::lines_of(whole)) {
    const reports::Json json = reports::parsed(std::string(line));
    const std::string scenario = reports::text_in(json, "scenario");
    const bool is_current =
        !changed.contains(scenario) && currency.holds_for(scenario, reports::text_in(json, "build"),
                                                          reports::text_in(json, "plant"));
    (is_current || reports::text_in(json, "type") != "seed" ? kept : outdated).append(line) += '\n';
    if (!changed.contains(scenario)) continue;
    if (reason.empty()) reason = changed.at(scenario);
    // With the same build, the explanation of this run would pass for that of the next one.
    const auto forget_explanation = [&](const reports::Json& failure) {
      std::error_code ignored;
      if (const std::string run = reports::text_in(failure, "run"); reports::is_run_folder(run))
        fs::remove(out / run / "shrunk/why.json", ignored);
    };
    forget_explanation(json);
    for (const reports::Json& one : reports::member(json, "further_failures"))
      forget_explanation(one);
  }
  if (outdated.empty()) return std::vector<std::string>();
  const fs::path aside = out / "outdated.jsonl";
  std::ofstream file(aside, std::ios::binary | std::ios::app);
  if (!(file << outdated << std::flush)) return Error{Errc::kIo, "cannot write " + aside.string()};
  Status written = disown_corpus(out / "corpus.jsonl");
  if (written) written = replace_file(out / "results.jsonl", kept);
  if (!written) return written.error();
  const reports::SuiteSummary moved = reports::summarize(outdated);
  return std::vector{
      reports::counted(moved.total(), "result") +
      (reason.empty() ? " of another build, injected bug or version of a scenario" : "") +
      ", with " + reports::counted(moved.failures(), "failure") + ", moved to " + aside.string() +
      (reason.empty() ? "" : ", because " + reason)};
}

}  // namespace

Result<std::vector<std::string>> set_outdated_results_aside(const std::string& out,
                                                            const CampaignRecord& next,
                                                            const WhyOutdated& why_outdated) {
  const fs::path path = fs::path(out) / "campaigns.jsonl";
  std::vector<CampaignRecord> records = campaigns_in(out);
  const Currency currency{next, scenarios_of_other_programs(records, next)};
  const std::size_t foreign = std::erase_if(records, [&](const CampaignRecord& record) {
    return std::ranges::none_of(record.scenarios, [&](const auto& one) {
      return currency.holds_for(one.first, record.build, record.plant);
    });
  });
  const std::string results = reports::file_content(fs::path(out) / "results.jsonl").value_or("");
  const ChangedScenarios changed = find_changed_scenarios(records, currency, results, why_outdated);
  take_out_of_records(changed, records);
  // The results first: only the records show which of them are outdated.
  auto notes = move_results(out, currency, results, changed);
  if (!notes || (foreign == 0 && changed.empty())) return notes;
  std::string lines;
  for (const CampaignRecord& record : records) lines += reports::to_line(record) + "\n";
  if (const Status written = replace_file(path, lines); !written) return written.error();
  return notes;
}

}  // namespace plumbline::cli
