#include "scenarios/cli/outdated_results.h"

#include <filesystem>
#include <fstream>
#include <set>

#include "reports/json_fields.h"
#include "reports/text.h"
#include "scenarios/cli/suite_files.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;
using reports::CampaignRecord;

// Takes the scenarios that `next` has in another version out of the records, and returns them.
std::set<std::string> take_changed_scenarios(std::vector<CampaignRecord>& records,
                                             const CampaignRecord& next) {
  std::set<std::string> changed;
  for (CampaignRecord& record : records) {
    for (const auto& [name, hash] : next.scenario_hashes) {
      const auto old = record.scenario_hashes.find(name);
      if (old == record.scenario_hashes.end() || old->second == hash) continue;
      changed.insert(name);
      record.scenario_hashes.erase(old);
      record.scenarios.erase(name);
    }
  }
  std::erase_if(records, [](const CampaignRecord& record) { return record.scenarios.empty(); });
  return changed;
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

Result<std::vector<std::string>> move_results(const fs::path& out, const CampaignRecord& next,
                                              const std::set<std::string>& changed) {
  const std::string text = reports::file_content(out / "results.jsonl").value_or("");
  std::string kept;
  std::string outdated;
  // Without the incomplete line that a killed campaign may have left.
  const std::string_view whole = std::string_view(text).substr(0, text.rfind('\n') + 1);
  for (const std::string_view line : reports::lines_of(whole)) {
    const reports::Json json = reports::parsed(std::string(line));
    const std::string scenario = reports::text_in(json, "scenario");
    const bool is_current = reports::text_in(json, "build") == next.build &&
                            !changed.contains(scenario) &&
                            reports::text_in(json, "plant") == next.plant;
    (is_current || reports::text_in(json, "type") != "seed" ? kept : outdated).append(line) += '\n';
  }
  if (outdated.empty()) return std::vector<std::string>();
  const fs::path aside = out / "outdated.jsonl";
  std::ofstream file(aside, std::ios::binary | std::ios::app);
  if (!(file << outdated << std::flush)) return Error{Errc::kIo, "cannot write " + aside.string()};
  Status written = disown_corpus(out / "corpus.jsonl");
  if (written) written = replace_file(out / "results.jsonl", kept);
  if (!written) return written.error();
  const reports::SuiteSummary moved = reports::summarize(outdated);
  return std::vector{reports::counted(moved.total(), "result") +
                     " of another build, injected bug or version of a scenario, with " +
                     reports::counted(moved.failures(), "failure") + ", moved to " +
                     aside.string()};
}

}  // namespace

Result<std::vector<std::string>> set_outdated_results_aside(const std::string& out,
                                                            const CampaignRecord& next) {
  const fs::path path = fs::path(out) / "campaigns.jsonl";
  auto records = reports::parse_campaigns(reports::file_content(path).value_or(""));
  const std::size_t foreign = std::erase_if(records, [&](const CampaignRecord& record) {
    return record.build != next.build || record.plant != next.plant;
  });
  const std::set<std::string> changed = take_changed_scenarios(records, next);
  // The results first: only the records show which of them are outdated.
  auto notes = move_results(out, next, changed);
  if (!notes || (foreign == 0 && changed.empty())) return notes;
  std::string lines;
  for (const CampaignRecord& record : records) lines += reports::to_line(record) + "\n";
  if (const Status written = replace_file(path, lines); !written) return written.error();
  return notes;
}

}  // namespace plumbline::cli
