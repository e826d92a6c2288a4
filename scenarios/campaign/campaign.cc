#include "scenarios/campaign/campaign.h"

#include <filesystem>
#include <tuple>
#include <utility>

#include "nodes/base/hash.h"
#include "reports/campaign/suite.h"
#include "reports/json_fields.h"
#include "scenarios/campaign/crashes/diagnosis.h"
#include "scenarios/campaign/guided_search.h"
#include "scenarios/run/assertion_verdict.h"
#include "scenarios/spec/run_file.h"
#include "scenarios/spec/scenario_file.h"

namespace plumbline::scenarios {
namespace {

bool is_failure(const reports::Json& line) {
  const std::string verdict = reports::text_in(line, "verdict");
  return verdict != "pass" && verdict != "indeterminate" && verdict != "infrastructure";
}

std::string identity_of_violation(const reports::Json& line) {
  return reports::text_in(line, "verdict") == "violation" ? reports::text_in(line, "identity") : "";
}

// The line itself and its further failures, as far as they have a directory.
std::vector<reports::Json> saved_failures_of(const std::string& line) {
  std::vector<reports::Json> all = {reports::parsed(line)};
  const reports::Json further = reports::member(all.front(), "further_failures");
  all.insert(all.end(), further.begin(), further.end());
  std::erase_if(all, [](const reports::Json& one) { return reports::text_in(one, "run").empty(); });
  return all;
}

}  // namespace

bool checks_determinism(const CampaignOptions& options, std::uint64_t seed) {
  return combine(seed, 0x64657465) % 100 < options.determinism_percent;
}

SeedJob job_of_seed(const CampaignOptions& options, std::uint64_t seed) {
  const Scenario& scenario = options.suite[seed % options.suite.size()];
  const bool is_first_of_program = scenario.subject().is_foreign &&
                                   options.determinism_percent > 0 && seed == options.first_seed;
  return {.request = draw_request(*options.systems, scenario, seed),
          .plant = options.plant,
          .out = options.out,
          .program = options.systems->program(),
          .check_determinism = checks_determinism(options, seed) || is_first_of_program,
          .trusts_snapshots = scenario.subject().has_hosts && !is_first_of_program};
}

Status Campaign::open_results() {
  const auto note = [this](const std::string& line) {
    const reports::Json json = reports::parsed(line);
    if (reports::text_in(json, "verdict") == "infrastructure") return;
    have_[reports::run_key(json)] = identity_of_violation(json);
    if (!options_.needs_pass || reports::text_in(json, "scenario") != options_.suite.front().name)
      return;
    constant_.add(json);
    has_open_failure_ = has_open_failure_ || has_open_failure(json, options_.accepted);
  };
  return results_.open(std::filesystem::path(options_.out) / "results.jsonl", note);
}

SeedJob Campaign::job(std::uint64_t number) const {
  if (number < options_.regressions.size()) return options_.regressions[number];
  return job_of_seed(options_, options_.first_seed + number - options_.regressions.size());
}

const Scenario& Campaign::scenario_of(std::uint64_t number) const {
  if (number < options_.regressions.size()) return options_.regressions[number].request.scenario;
  const std::uint64_t seed = options_.first_seed + number - options_.regressions.size();
  return options_.suite[seed % options_.suite.size()];
}

// Regressions belong to every shard: there are few, and none may be missed.
bool Campaign::is_mine(std::uint64_t number) const {
  const std::uint64_t regressions = options_.regressions.size();
  return number < regressions || options_.shard.has(number - regressions);
}

std::optional<SimilarDisks::Turn> Campaign::draw_crash(std::uint64_t number) {
  if (!options_.has_crash_points() || number < options_.regressions.size())
    return SimilarDisks::Turn::kNow;
  const Scenario& scenario = options_.suite.front();
  const CrashSeed seed = options_.systems->of(scenario).draw_crash(
      scenario, options_.first_seed + number - options_.regressions.size());
  progress_.points = seed.points;
  progress_.groups = seed.groups;
  // A campaign that begins at a later seed has left out the rarest points.
  if (options_.first_seed == 1) points_drawn_ = seed;
  if (seed.drawn && seed.drawn->points.size() < 2)
    points_begun_.insert(seed.drawn->failing_call ? *seed.drawn->failing_call
                                                  : seed.drawn->points.front().calls);
  progress_.points_begun = points_begun_.size();
  has_last_case_ = !seed.drawn;
  if (!seed.drawn) return std::nullopt;
  return is_mine(number) ? similar_.begin(number, seed) : SimilarDisks::Turn::kNow;
}

void Campaign::count_points() {
  const CrashSeed& first_open = open_points_.empty() ? points_drawn_ : open_points_.begin()->second;
  progress_.points_done = first_open.points_before;
  progress_.groups_done = first_open.groups_before;
}

const std::string* Campaign::find_earlier(std::uint64_t number) const {
  if (have_.empty()) return nullptr;
  const SeedJob one = job(number);
  const auto found =
      have_.find(reports::run_key(reports::parsed(line_head(one.request, one.plant))));
  return found != have_.end() ? &found->second : nullptr;
}

std::pair<std::uint64_t, SeedJob> Campaign::begin_job(std::uint64_t number) {
  SeedJob next = job(number);
  next.known_failures = identities_;
  if (next.request.scenario.has_crash_points()) {
    next.request.scenario.program->server->crash->known_identities.assign(identities_.begin(),
                                                                          identities_.end());
    // The results of several commands add up only if the work repeats.
    const bool adds_up = options_.shard.count > 1 || !have_.empty();
    if (!std::exchange(has_begun_a_job_, true) && adds_up) {
      next.check_determinism = true;
      next.trusts_snapshots = false;
    }
  }
  return {number, std::move(next)};
}

std::optional<std::pair<std::uint64_t, SeedJob>> Campaign::next_job() {
  using enum SimilarDisks::Turn;
  const std::uint64_t jobs = options_.regressions.size() + (options_.guided ? 0 : options_.count);
  while (!has_last_case_ && (options_.runs_all_cases || next_ < jobs)) {
    const std::optional<SimilarDisks::Turn> turn = draw_crash(next_);
    if (!turn) break;
    if (turn == kWait) return std::nullopt;
    const std::uint64_t number = next_++;
    if (!is_mine(number)) continue;
    if (const std::string* const identity = find_earlier(number)) {
      similar_.end(number, *identity);
      ++progress_.done;
      ++progress_.skipped;
    } else if (turn == kPutOff) {
      put_off_.push_back(number);
      ++progress_.put_off;
    } else {
      if (options_.has_crash_points()) open_points_[number] = points_drawn_;
      return begin_job(number);
    }
  }
  if (put_off_.empty() || !options_.checks_put_off) return std::nullopt;
  const std::uint64_t number = put_off_.front();
  put_off_.pop_front();
  --progress_.put_off;
  return begin_job(number);
}

std::string Campaign::line_of_dead_job(const SeedJob& job, const JobEnd& end) {
  const Result<std::string> line = job.recording().add_death(end);
  if (!line) {
    const Diagnosis found = diagnose(end);
    return crash_line(job.request, found.verdict, found.sentence + "; " + line.error().detail,
                      job.plant, "", job.replay_command());
  }
  reports::Json json = reports::parsed(*line);
  json["run"] = job.run_directory();
  return reports::dumped(json);
}

// An assertion may fail in each seed, and a saved run costs a further run.
void Campaign::count_saved_assertions(const std::string& line) {
  for (const reports::Json& failure : saved_failures_of(line)) {
    const std::string identity = reports::text_in(failure, "identity");
    if (is_like_assertion(reports::text_in(failure, "property")) &&
        ++saved_runs_[identity] == reports::kExamplesPerCluster)
      identities_.insert(identity);
  }
}

// All directories of one seed have the same trace.
void Campaign::complete_traces(const std::string& line, ForkPool& pool) {
  std::vector<std::string> all;
  for (const reports::Json& failure : saved_failures_of(line))
    all.push_back(options_.out + "/" + reports::text_in(failure, "run"));
  if (all.empty()) return;
  const auto complete = trace_completing_job(*options_.systems, all.front(),
                                             reports::count_in(reports::parsed(line), "events"));
  const auto complete_all = [complete, all] {
    std::string answer = complete();
    for (std::size_t i = 1; i < all.size(); ++i) {
      std::error_code ignored;
      std::filesystem::copy_file(all.front() + "/trace.bin", all[i] + "/trace.bin",
                                 std::filesystem::copy_options::overwrite_existing, ignored);
    }
    return answer;
  };
  pool.follow_up(complete_all, [this, directory = all.front()](const JobEnd& end) {
    if (end.how == JobEnd::How::kTimedOut)
      progress_.notes.push_back(note_unfinished_trace(directory));
  });
}

void Campaign::record(std::string line, std::uint64_t cpu_us, bool has_traces, ForkPool& pool) {
  if (const reports::Json json = reports::parsed(line); is_failure(json)) {
    ++progress_.failures;
    has_open_failure_ = has_open_failure_ || has_open_failure(json, options_.accepted);
    if (options_.has_crash_points()) identities_.insert(reports::text_in(json, "identity"));
    if (!has_traces) complete_traces(line, pool);
  }
  line.pop_back();  // the closing brace: what only the parent knows is added
  if (written_) written_ = results_.append(line + ",\"cpu_us\":" + std::to_string(cpu_us) + "}");
  ++progress_.done;
}

void Campaign::finish_job(std::uint64_t number, std::string line, const JobEnd& end,
                          ForkPool& pool) {
  if (options_.has_crash_points())
    similar_.end(number, identity_of_violation(reports::parsed(line)));
  record(std::move(line), end.cpu_us, end.has_answer() && scenario_of(number).subject().is_foreign,
         pool);
  // A report shows the lowest seeds of a failure, which those of regressions need not be.
  if (end.has_answer() && number >= options_.regressions.size()) count_saved_assertions(end.answer);
  open_points_.erase(number);
  count_points();
}

// Tries the first seeds of this shard, whatever limits the campaign has. One in four also runs
// without preemption, because most races then stay hidden.
void Campaign::seek_pass(const ForkPool::Options& limits, const std::function<void()>& tick) {
  if (options_.on_slow_seed) options_.on_slow_seed("looking for a schedule that passes");
  std::deque<SeedJob> jobs;
  std::uint64_t schedules = constant_.seeds_to_try();
  for (std::uint64_t i = 0; i < constant_.seeds_to_try(); ++i) {
    const SeedJob one = job_of_seed(
        options_, options_.first_seed + options_.shard.index - 1 + i * options_.shard.count);
    if (i % 4 == 0 && !one.request.scenario.faults.empty()) {
      jobs.emplace_back(one).request.scenario.faults.clear();
      ++schedules;
    }
    if (!constant_.has_saved(one.request.seed)) jobs.push_back(one);
  }
  std::uint64_t next = 0;
  const auto source = [&]() -> std::optional<std::pair<std::uint64_t, ForkPool::Job>> {
    if (next == jobs.size()) return std::nullopt;
    const SeedJob& one = jobs[next];
    return std::pair(next++, ForkPool::Job([&one] { return try_seed(one); }));
  };
  const auto add = [&](std::uint64_t, const JobEnd& end) {
    constant_.add(reports::parsed(end.answer));
  };
  const auto stop = [&] { return constant_.is_ruled_out() || limits.interrupted(); };
  ForkPool(limits).run(source, add, stop, tick);
  if (!stop()) progress_.constant_failure = constant_.describe(schedules, options_.out);
}

// While the command may fail in every schedule, its failures wait for their lines, and only seeds
// begin that seek_pass() would try too. So the number of jobs does not change that verdict.
void Campaign::run_seeds(ForkPool& pool, const ForkPool::Options& limits,
                         const std::function<bool()>& stop, const std::function<void()>& tick) {
  std::vector<std::tuple<std::uint64_t, std::string, JobEnd>> waiting;
  std::uint64_t begun = 0;
  const auto source = [&]() -> std::optional<std::pair<std::uint64_t, ForkPool::Job>> {
    if (may_fail_always() && (constant_.is_suspected() || begun == ConstantFailure::kSeedsMin))
      return std::nullopt;
    auto next = next_job();
    if (!next) return std::nullopt;
    if (next->first >= options_.regressions.size()) ++begun;
    return std::pair(next->first,
                     ForkPool::Job([job = std::move(next->second)] { return run_seed(job); }));
  };
  const auto release = [&] {
    for (auto& [number, line, end] : std::exchange(waiting, {}))
      finish_job(number, std::move(line), end, pool);
  };
  const auto finish = [&](std::uint64_t number, const JobEnd& end) {
    std::string line = end.has_answer() ? end.answer : line_of_dead_job(job(number), end);
    if (limits.interrupted() &&
        reports::text_in(reports::parsed(line), "verdict") == "infrastructure")
      return progress_.abandoned.push_back(run_name(job(number).request));
    if (!may_fail_always() || number < options_.regressions.size())
      return finish_job(number, std::move(line), end, pool);
    constant_.add(reports::parsed(line));
    waiting.emplace_back(number, std::move(line), end);
    if (constant_.is_ruled_out()) release();
  };
  pool.run(source, finish, stop, tick);
  if (!options_.needs_pass) return;
  if (constant_.is_suspected() && !limits.interrupted()) seek_pass(limits, tick);
  if (!progress_.constant_failure.empty()) return;
  release();
  pool.run(source, finish, stop, tick);
}

void Campaign::search(ForkPool::Options limits, const std::function<bool()>& stop,
                      const std::function<void()>& tick) {
  GuidedSearch search(options_);
  written_ = search.open(progress_);
  limits.wall_seconds_max *= GuidedSearch::kFuturesPerJob + 1;
  ForkPool pool(std::move(limits));
  const auto finish = [&](std::uint64_t number, const JobEnd& end) {
    // The results first: a job without a line in the corpus runs again.
    const GuidedSearch::Finished finished = search.finish(number, end);
    for (const std::string& line : finished.lines)
      record(line, end.cpu_us / finished.lines.size(), /*has_traces=*/false, pool);
    if (written_) written_ = search.save(finished);
  };
  pool.run([&] { return search.next_job(); }, finish, stop, tick);
}

Status Campaign::run(const std::function<bool()>& interrupted,
                     const std::function<void(const CampaignProgress&)>& tick) {
  PLUMB_ASSERT(!options_.suite.empty() || options_.count == 0);
  PLUMB_ASSERT(!options_.runs_all_cases || options_.has_crash_points());
  if (const Status opened = open_results(); !opened) return opened;
  const std::uint64_t started = monotonic_seconds();
  const auto stop = [&] {
    const bool out_of_time = options_.time_budget_seconds != 0 &&
                             next_ >= options_.regressions.size() + options_.seeds_min &&
                             monotonic_seconds() - started >= options_.time_budget_seconds;
    // Many disks show one mistake.
    const std::uint64_t failures =
        options_.has_crash_points() ? identities_.size() : progress_.failures;
    const bool enough = options_.failures_max != 0 && failures >= options_.failures_max;
    const bool has_found = options_.ends_at_open_failure && has_open_failure_;
    return out_of_time || enough || has_found || interrupted() || !written_;
  };
  ForkPool::Options limits = options_.pool;
  limits.interrupted = interrupted;
  ForkPool::Options of_seeds = limits;
  of_seeds.judges_interrupted = true;
  of_seeds.lets_source_wait = options_.has_crash_points();
  of_seeds.on_slow_job = [this](std::uint64_t number, const std::string& text) {
    if (options_.on_slow_seed) options_.on_slow_seed(run_name(job(number).request) + " " + text);
  };
  ForkPool pool(of_seeds);
  run_seeds(pool, limits, stop, [&] { tick(progress_); });
  count_points();
  for (const std::uint64_t number : pool.abandoned()) {
    progress_.abandoned.push_back(run_name(job(number).request));
  }
  if (options_.guided && !stop()) search(limits, stop, [&] { tick(progress_); });
  return written_;
}

std::uint64_t suite_hash(const std::vector<Scenario>& suite, std::uint64_t hash) {
  for (const Scenario& scenario : suite) hash = combine(hash, scenario_hash(scenario));
  return hash;
}

}  // namespace plumbline::scenarios
