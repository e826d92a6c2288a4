#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/campaign/campaign.h"
#include "scenarios/campaign/corpus.h"
#include "scenarios/campaign/line_file.h"

namespace plumbline::scenarios {

// Chooses the runs of a campaign by what earlier runs have shown. A job is a new seed, or some
// futures of an entry of the corpus. Each finished job is a line of corpus.jsonl, and these lines
// alone determine the next job. So a search with one job at a time is repeatable, also when it is
// interrupted and resumed.
class GuidedSearch {
 public:
  static constexpr std::uint64_t kFuturesPerJob = 4;

  struct Finished {
    std::vector<std::string> lines;  // for results.jsonl, one for each run
    nlohmann::json record;           // for corpus.jsonl
  };

  // The options outlive the search.
  explicit GuidedSearch(const CampaignOptions& options);

  // Reads the corpus. If another build or suite made it, replays its runs and keeps the entries
  // whose features they still show. Adds to the counts of `progress`. Errors: kIo.
  Status open(CampaignProgress& progress);
  // Nothing when the campaign has enough runs.
  std::optional<std::pair<std::uint64_t, ForkPool::Job>> next_job();
  Finished finish(std::uint64_t number, const JobEnd& end);
  // Adds the job to the corpus and its file. Errors: kIo.
  Status save(const Finished& finished);

 private:
  struct Task {
    std::optional<Feature> parent;  // none: a new seed
    RunFile before;                 // the run of the parent, up to its futures
    std::vector<SeedJob> runs;
  };

  Task plan(std::uint64_t number) const;
  // In the process of a job: a list with an answer for each run.
  std::string run_task(const Task& task) const;
  void apply(const nlohmann::json& record, Corpus& corpus) const;
  Status adopt(const Corpus& foreign, CampaignProgress& progress);
  const Scenario* scenario_named(const std::string& name) const;

  const CampaignOptions& options_;
  std::string origin_;  // build, plant, suite and seeds
  LineFile file_;
  Corpus corpus_;
  std::uint64_t next_number_ = 0;
  std::uint64_t runs_begun_ = 0;
  std::map<std::uint64_t, Task> running_;
};

}  // namespace plumbline::scenarios
