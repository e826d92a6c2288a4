#include "scenarios/campaign/guided_search.h"

#include <algorithm>
#include <set>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "reports/json_fields.h"
#include "scenarios/campaign/futures.h"
#include "scenarios/campaign/run_outcome.h"
#include "scenarios/spec/scenario_file.h"

namespace plumbline::scenarios {
namespace {

using reports::count_in;
using reports::member;
using reports::text_in;

// Only a new seed draws other settings and other kinds of faults.
constexpr std::uint64_t kNewSeedPpm = 500'000;

nlohmann::json sightings_json(const Sightings& sightings) {
  auto json = nlohmann::json::array();
  for (const auto& [feature, at] : sightings)
    json.push_back({{"feature", feature}, {"at_us", at.ns / 1'000}});
  return json;
}

Sightings sightings_in(const nlohmann::json& json) {
  Sightings sightings;
  for (const nlohmann::json& one : json) {
    const std::uint64_t at_us = std::min<std::uint64_t>(count_in(one, "at_us"), kDayUsMax);
    sightings[static_cast<Feature>(count_in(one, "feature"))] =
        microseconds(static_cast<std::int64_t>(at_us));
  }
  return sightings;
}

// One run of a line of corpus.jsonl. The file of the run is kept only if it has new features.
nlohmann::json run_record(const RunFile& run, const Sightings& shown, const Corpus& corpus) {
  nlohmann::json record = {{"shown", nlohmann::json::array()}};
  Sightings fresh;
  for (const auto& [feature, at] : shown) {
    record["shown"].push_back(feature);
    if (!corpus.knows(feature)) fresh[feature] = at;
  }
  if (fresh.empty()) return record;
  record["new"] = sightings_json(fresh);
  record["run"] = reports::parsed(to_json(run));
  return record;
}

// In the process of a run.
std::string finish_observed(const SeedJob& job, SimRun& run) {
  Sightings sightings;
  observe_features(run, sightings);
  const std::string line = finish_seed(job, run);
  return reports::dumped({{"line", line}, {"sightings", sightings_json(sightings)}});
}

// For runs that fork_futures() cannot copy.
std::string replay_futures(const std::vector<SeedJob>& jobs) {
  std::string answers;
  for (const SeedJob& job : jobs) {
    SimRun run(job.request);
    run.run_to_time(TrueTime{} + job.request.futures.back().at);
    answers += (answers.empty() ? "" : ",") + finish_observed(job, run);
  }
  return "[" + answers + "]";
}

nlohmann::json answer_of(const SeedJob& job, const JobEnd& end) {
  if (end.has_answer()) return reports::parsed(end.answer);
  return {{"line", Campaign::line_of_dead_job(job, end)}};
}

}  // namespace

GuidedSearch::GuidedSearch(const CampaignOptions& options) : options_(options) {
  std::uint64_t hash = suite_hash(
      options.suite,
      combine(combine(mix(options.first_seed), options.shard.index), options.shard.count));
  for (const Scenario& scenario : options.suite) {
    if (scenario.program) hash = combine(hash, hash_name(scenario.program->fingerprint));
  }
  origin_ = build_id() + " " + hex16(combine(hash, hash_name(options.plant)));
}

const Scenario* GuidedSearch::scenario_named(const std::string& name) const {
  const auto found = std::find_if(options_.suite.begin(), options_.suite.end(),
                                  [&](const Scenario& scenario) { return scenario.name == name; });
  return found == options_.suite.end() ? nullptr : &*found;
}

void GuidedSearch::apply(const nlohmann::json& record, Corpus& corpus) const {
  for (const nlohmann::json& one : member(record, "runs")) {
    bool yielded = false;
    if (member(one, "run").is_object()) {
      Result<RunFile> run = parse_run(reports::dumped(member(one, "run")), "corpus");
      const bool usable = run && options_.systems->complete(run->scenario, "corpus");
      if (usable) run->plant = options_.plant;
      // An entry without a run still counts when it is dropped.
      if (usable || &corpus != &corpus_) {
        yielded = corpus.add(usable ? std::make_shared<const RunFile>(std::move(*run)) : nullptr,
                             sightings_in(member(one, "new")));
      }
    }
    for (const nlohmann::json& feature : member(one, "shown")) {
      if (feature.is_number_unsigned()) corpus.count_run(feature.get<Feature>());
    }
    if (member(record, "parent").is_number()) {
      corpus.count_future(static_cast<Feature>(count_in(record, "parent")), yielded);
    }
  }
}

Status GuidedSearch::open(CampaignProgress& progress) {
  Corpus foreign;
  bool is_adopted = false;
  const auto read = [&](const std::string& line) {
    const nlohmann::json record = reports::parsed(line);
    const bool is_own = text_in(record, "origin") == origin_;
    if (is_own || !is_adopted) apply(record, is_own ? corpus_ : foreign);
    is_adopted = is_adopted || is_own;
    if (!is_own || !member(record, "job").is_number()) return;
    next_number_ = std::max(next_number_, count_in(record, "job") + 1);
    runs_begun_ += member(record, "runs").size();
  };
  const Status opened = file_.open(std::filesystem::path(options_.out) / "corpus.jsonl", read);
  progress.done += runs_begun_;
  return !opened || is_adopted || foreign.entries().empty() ? opened : adopt(foreign, progress);
}

Status GuidedSearch::adopt(const Corpus& foreign, CampaignProgress& progress) {
  std::vector<std::pair<const RunFile*, std::set<Feature>>> runs;
  for (const Corpus::Entry& entry : foreign.entries()) {
    if (entry.run == nullptr || scenario_named(entry.run->scenario.name) == nullptr) continue;
    if (runs.empty() || runs.back().first != entry.run.get()) runs.push_back({entry.run.get(), {}});
    runs.back().second.insert(entry.feature);
  }
  std::vector<ForkPool::Job> jobs;
  for (const auto& one : runs) {
    jobs.emplace_back([this, &file = *one.first] {
      Sightings sightings;
      SimRun run(prepare_trial(*options_.systems, file));
      // The features of a future are those after its beginning.
      if (!file.futures.empty()) run.run_to_time(TrueTime{} + file.futures.back().at);
      observe_features(run, sightings);
      run.run_to_time(TrueTime{} + final_phase_of(file.scenario));
      return reports::dumped(sightings_json(sightings));
    });
  }
  const std::vector<JobEnd> ends = ForkPool(options_.pool).run_all(jobs);
  // One line, so that a killed program has adopted all or nothing.
  nlohmann::json record = {{"origin", origin_}, {"runs", nlohmann::json::array()}};
  for (std::size_t i = 0; i < runs.size(); ++i) {
    Sightings shown =
        ends[i].has_answer() ? sightings_in(reports::parsed(ends[i].answer)) : Sightings();
    std::erase_if(shown, [&](const auto& one) { return !runs[i].second.contains(one.first); });
    record["runs"].push_back(run_record(*runs[i].first, shown, corpus_));
  }
  const Status saved = save({.record = record});
  progress.entries_kept = corpus_.entries().size();
  progress.entries_dropped = foreign.entries().size() - progress.entries_kept;
  return saved;
}

GuidedSearch::Task GuidedSearch::plan(std::uint64_t number) const {
  const std::uint64_t seed =
      options_.first_seed + number * options_.shard.count + options_.shard.index - 1;
  KeyedRandom random(seed);
  if (corpus_.entries().empty() || random.chance(Key("guided.new_seed"), kNewSeedPpm)) {
    return {.runs = {job_of_seed(options_, seed)}};
  }
  const Corpus::Entry& entry = corpus_.choose(random.bits(Key("guided.entry")));
  // Faults that a scenario gives to all seeds may be what its guarantees assume.
  std::set<std::uint32_t> fixed;
  if (const Scenario* scenario = scenario_named(entry.run->scenario.name)) {
    for (const Fault& fault : scenario->faults) fixed.insert(fault.id);
  }
  Task task{.parent = entry.feature, .before = run_before(*entry.run, entry.at)};
  const std::uint64_t left = options_.shard.share_of(options_.count) - runs_begun_;
  for (std::uint64_t n = 0; n < std::min(kFuturesPerJob, left); ++n) {
    const Future future{entry.at, random.bits(Key("guided.future").with(n))};
    const RunFile file = n == 0 ? with_planned_faults(*entry.run, future)
                                : with_new_faults(*entry.run, future, fixed);
    task.runs.push_back({.request = request_of(*options_.systems, file),
                         .plant = options_.plant,
                         .out = options_.out,
                         .program = options_.systems->program(),
                         .check_determinism = checks_determinism(options_, future.seed)});
  }
  return task;
}

std::string GuidedSearch::run_task(const Task& task) const {
  select_plant(options_.plant);
  if (!task.parent) {
    const SeedJob& job = task.runs.front();
    GuardedRun run(job.request, job.last_words());
    return "[" + finish_observed(job, *run) + "]";
  }
  if (task.before.scenario.subject().has_processes) return replay_futures(task.runs);
  SimRun run(request_of(*options_.systems, task.before));
  std::vector<RunFile> futures;
  for (const SeedJob& job : task.runs) futures.push_back(run_file(job.request, job.plant));
  ForkPool::Options limits = options_.pool;
  limits.jobs = 1;
  std::vector<JobEnd> ends;
  if (run.run_to_time(TrueTime{} + futures.front().futures.back().at)) {
    ends = fork_futures(run, futures, limits, [&](SimRun& future, std::size_t index) {
      set_last_words([&, index] { return task.runs[index].last_words()(future); });
      return finish_observed(task.runs[index], future);
    });
  }
  auto answers = nlohmann::json::array();
  for (std::size_t i = 0; i < task.runs.size(); ++i) {
    // A run that has ended before that time, as after a change of its corpus by hand, has no
    // future.
    answers.push_back(ends.empty() ? nlohmann::json{{"line", run_seed(task.runs[i])}}
                                   : answer_of(task.runs[i], ends[i]));
  }
  return reports::dumped(answers);
}

std::optional<std::pair<std::uint64_t, ForkPool::Job>> GuidedSearch::next_job() {
  if (runs_begun_ >= options_.shard.share_of(options_.count)) return std::nullopt;
  const std::uint64_t number = next_number_++;
  const Task& task = running_[number] = plan(number);
  runs_begun_ += task.runs.size();
  return std::pair(number, ForkPool::Job([this, &task] { return run_task(task); }));
}

GuidedSearch::Finished GuidedSearch::finish(std::uint64_t number, const JobEnd& end) {
  const Task task = std::move(running_.extract(number).mapped());
  const nlohmann::json answers = end.has_answer() ? reports::parsed(end.answer) : nlohmann::json();
  Finished finished{
      .record = {{"origin", origin_}, {"job", number}, {"runs", nlohmann::json::array()}}};
  if (task.parent) finished.record["parent"] = *task.parent;
  for (std::size_t i = 0; i < task.runs.size(); ++i) {
    const SeedJob& job = task.runs[i];
    const nlohmann::json answer = end.has_answer() ? answers.at(i) : answer_of(job, end);
    finished.lines.push_back(text_in(answer, "line"));
    // The futures of a failing run would mostly find the same failure again.
    const bool failed =
        RunOutcome{.verdict = text_in(reports::parsed(finished.lines.back()), "verdict")}.failed();
    const Sightings shown = failed ? Sightings() : sightings_in(member(answer, "sightings"));
    finished.record["runs"].push_back(run_record(run_file(job.request, job.plant), shown, corpus_));
  }
  return finished;
}

Status GuidedSearch::save(const Finished& finished) {
  apply(finished.record, corpus_);
  return file_.append(reports::dumped(finished.record));
}

}  // namespace plumbline::scenarios
