#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "scenarios/campaign/constant_failure.h"
#include "scenarios/campaign/fork_pool.h"
#include "scenarios/campaign/line_file.h"
#include "scenarios/campaign/seed_job.h"
#include "scenarios/campaign/similar_disks.h"

namespace plumbline::scenarios {

// Part `index` (from 1) of `count`: takes each count-th seed, so that a shard that is cut short has
// still seen a fair sample.
struct Shard {
  std::uint64_t index = 1;
  std::uint64_t count = 1;

  bool has(std::uint64_t number) const { return number % count == index - 1; }
  // How many of the numbers from 0 to `numbers` - 1 it has.
  std::uint64_t share_of(std::uint64_t numbers) const {
    return numbers / count + (numbers % count >= index ? 1 : 0);
  }
};

struct CampaignOptions {
  const Systems* systems = nullptr;  // that have completed the scenarios; outlive the campaign
  std::vector<SeedJob> regressions;  // run first: shrunk runs of bugs that were fixed
  std::vector<Scenario> suite;       // seed number n runs scenario n modulo their number
  std::uint64_t first_seed = 1;
  std::uint64_t count = 1000;
  Shard shard;
  std::string out;
  std::string plant;
  std::uint64_t determinism_percent = 0;
  std::uint64_t time_budget_seconds = 0;  // 0: none
  std::uint64_t failures_max = 0;         // 0: do not stop
  ForkPool::Options pool;
  bool guided = false;  // `count` runs of a GuidedSearch take the place of the seeds
  // Now and then gets a line about a run of a program that takes long.
  std::function<void(const std::string&)> on_slow_seed = {};
  bool runs_all_cases = false;  // of the crash points, in place of `count` seeds
  bool checks_put_off = true;   // the disks that SimilarDisks puts off, after all others
  std::uint64_t seeds_min = 0;  // the time budget holds only after these
  // The identities of --accept. They matter only to the next two.
  std::vector<std::string> accepted = {};
  bool ends_at_open_failure = false;
  // For a suite of one command: if it fails in every schedule, its seeds get no line.
  bool needs_pass = false;

  // The campaign then ends with the last case of the scenario, if that comes before `count`.
  bool has_crash_points() const { return suite.size() == 1 && suite.front().has_crash_points(); }
};

struct CampaignProgress {
  std::uint64_t done = 0;  // with those found in results.jsonl
  std::uint64_t failures = 0;
  // Of the corpus of another build: entries that still reach their signature, and the others.
  std::uint64_t entries_kept = 0;
  std::uint64_t entries_dropped = 0;
  // The names of the runs that an interrupt has cut short. They have no line.
  std::vector<std::string> abandoned = {};
  // About the failures whose second run has met the time limit.
  std::vector<std::string> notes = {};
  std::uint64_t skipped = 0;  // those of `done` that were found in results.jsonl
  // With crash points: all of them, and those whose cases have a line as far as they are this
  // shard's.
  std::uint64_t points = 0;
  std::uint64_t points_done = 0;
  std::uint64_t points_begun = 0;  // at least one of their cases
  std::uint64_t groups = 0;
  std::uint64_t groups_done = 0;      // with one of `points_done`
  std::uint64_t put_off = 0;          // disks of these points that have not begun
  std::string constant_failure = {};  // its description, if the command fails in every schedule
};

// The job of one seed of the campaign.
SeedJob job_of_seed(const CampaignOptions& options, std::uint64_t seed);
// Which runs are run twice depends only on this seed, so all shards and resumptions agree.
bool checks_determinism(const CampaignOptions& options, std::uint64_t seed);

// Runs a suite's seeds, each in a process of its own, and appends a line per seed to results.jsonl
// as it ends. A seed that has a line there, of the same scenario and build, is not run again. What
// the lines add up to is read from the file by `reports`.
class Campaign {
 public:
  explicit Campaign(CampaignOptions options)
      : options_(std::move(options)), constant_(options_.accepted) {}

  // Errors: kIo when results cannot be written. Once `interrupted` holds, running seeds get two
  // seconds to end. Those of a program then get a line only if they have already failed.
  Status run(const std::function<bool()>& interrupted,
             const std::function<void(const CampaignProgress&)>& tick);
  const CampaignProgress& progress() const { return progress_; }

  // The verdict of a job whose process ended without an answer.
  static std::string line_of_dead_job(const SeedJob& job, const JobEnd& end);

 private:
  Status open_results();
  void search(ForkPool::Options limits, const std::function<bool()>& stop,
              const std::function<void()>& tick);
  // Jobs are numbered over regressions and seeds together.
  std::optional<std::pair<std::uint64_t, SeedJob>> next_job();
  SeedJob job(std::uint64_t number) const;
  const Scenario& scenario_of(std::uint64_t number) const;
  // Null unless results.jsonl has its line from an earlier command; see `have_`.
  const std::string* find_earlier(std::uint64_t number) const;
  std::pair<std::uint64_t, SeedJob> begin_job(std::uint64_t number);
  bool is_mine(std::uint64_t number) const;
  // None after the last case.
  std::optional<SimilarDisks::Turn> draw_crash(std::uint64_t number);
  void count_points();
  void count_saved_assertions(const std::string& line);
  void complete_traces(const std::string& line, ForkPool& pool);
  // `has_traces`: the job has completed the traces of its failures.
  void record(std::string line, std::uint64_t cpu_us, bool has_traces, ForkPool& pool);
  void finish_job(std::uint64_t number, std::string line, const JobEnd& end, ForkPool& pool);
  bool may_fail_always() const { return options_.needs_pass && !constant_.is_ruled_out(); }
  void run_seeds(ForkPool& pool, const ForkPool::Options& limits, const std::function<bool()>& stop,
                 const std::function<void()>& tick);
  void seek_pass(const ForkPool::Options& limits, const std::function<void()>& tick);

  CampaignOptions options_;
  ConstantFailure constant_;
  bool has_open_failure_ = false;
  CampaignProgress progress_;
  std::uint64_t next_ = 0;
  bool has_last_case_ = false;  // all cases of the crash points have been drawn
  // The runs whose lines are there already, with the identity of each violation.
  std::map<std::string, std::string> have_;
  // Of the crash points that have failed so far, and of the assertions that have enough saved runs.
  std::set<std::string> identities_;
  std::map<std::string, std::size_t> saved_runs_;  // of assertions, by identity
  // Of the jobs that have no line yet, and of the newest one.
  std::map<std::uint64_t, CrashSeed> open_points_;
  CrashSeed points_drawn_;
  std::set<std::int64_t> points_begun_;
  SimilarDisks similar_;
  std::deque<std::uint64_t> put_off_;  // that have not begun
  bool has_begun_a_job_ = false;
  LineFile results_;
  Status written_;  // the first error ends the campaign
};

// Continues `hash` with all that the scenarios say.
std::uint64_t suite_hash(const std::vector<Scenario>& suite, std::uint64_t hash = 0);

}  // namespace plumbline::scenarios
