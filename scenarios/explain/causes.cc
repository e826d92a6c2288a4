#include "scenarios/explain/causes.h"

#include <algorithm>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/json/json.h"
#include "reports/run/trace_lines.h"
#include "reports/story/story.h"
#include "scenarios/campaign/futures.h"
#include "scenarios/campaign/run_outcome.h"
#include "scenarios/campaign/seed_job.h"
#include "scenarios/explain/chain_of_causes.h"
#include "scenarios/run/temporary_folder.h"

namespace plumbline::scenarios {
namespace {

using reports::Share;
using reports::Why;

constexpr std::uint64_t kFirstIntervalsMin = 2;
constexpr std::uint64_t kFirstIntervalsMax = 6;
// An interval is halved while the curve rises by this share in it, down to kFinestUs.
constexpr double kRiseMin = 0.15;
constexpr std::int64_t kFinestUs = 2'000;
constexpr int kRefinementsMax = 20;
constexpr std::size_t kEventsShown = 40;
constexpr std::size_t kPlantTimesMax = 100;
// Forking and judging a future costs about as much as this number of records.
constexpr std::uint64_t kRecordsPerFork = 300;
constexpr std::uint64_t kUsualSamples = 48;
constexpr std::uint64_t kFuturesMin = 4;

// Futures of one run that begin at one time.
struct Sample {
  RunFile run;
  std::int64_t at_us = 0;
  bool new_faults = false;
};

double rise_before(const Why::Curve& curve, std::size_t point) {
  return curve[point].failed.value() - curve[point - 1].failed.value();
}

// The point with the greatest rise before it, in an interval longer than `width_us`. Zero when
// there is none of at least `least`.
std::size_t steepest(const Why::Curve& curve, std::int64_t width_us, double least) {
  std::size_t found = 0;
  for (std::size_t i = 1; i < curve.size(); ++i) {
    if (curve[i].at_us - curve[i - 1].at_us <= width_us || rise_before(curve, i) < least) continue;
    if (found == 0 || rise_before(curve, i) > rise_before(curve, found)) found = i;
  }
  return found;
}

void insert_point(Why::Curve& curve, const Why::Point& point) {
  const auto later = std::find_if(curve.begin(), curve.end(), [&](const Why::Point& other) {
    return other.at_us > point.at_us;
  });
  curve.insert(later, point);
}

void list_events(const reports::Trace& trace, Why::Rise& rise) {
  std::vector<reports::TraceLine> lines = reports::list_trace_lines(trace);
  std::erase_if(lines, [&](const reports::TraceLine& line) {
    return line.time_ns <= rise.from.at_us * 1'000 || line.time_ns > rise.to.at_us * 1'000;
  });
  rise.events_left_out = lines.size() - std::min(lines.size(), kEventsShown);
  for (std::size_t i = rise.events_left_out; i < lines.size(); ++i) {
    rise.events.push_back(reports::render_trace_line(trace, lines[i]));
  }
}

class CauseSearch {
 public:
  CauseSearch(const Systems& systems, const RunFile& run, const CauseOptions& options,
              const std::function<void(std::uint64_t)>& tick)
      : systems_(systems), run_(run), options_(options), tick_(tick) {}

  std::optional<Why> run() {
    std::optional<reports::RunFiles> files =
        run_.scenario.subject().has_processes ? record() : std::nullopt;
    if (!files) wanted_ = outcome_of(ForkPool({}).run_all({trial_job(systems_, run_)}).front());
    if (!wanted_.failed()) return std::nullopt;
    const ShorterEventLimit limit(wanted_.event_limit);
    why_ = {
        .verdict = wanted_.verdict, .property = wanted_.property, .trace_hash = wanted_.trace_hash};
    const Duration end = wanted_.at.ns > 0 ? wanted_.at : milliseconds(run_.scenario.duration_ms);
    end_us_ = std::min((end.ns + 999) / 1'000, run_.scenario.duration_ms * 1'000);
    if (files) tell_first_story(*files);
    const auto chain =
        files ? find_chain_of_causes(systems_, run_, wanted_, options_.jobs, std::move(*files))
              : find_chain_of_causes(systems_, run_, wanted_, options_.jobs);
    if (chain) why_.story = chain->story;
    if (options_.on_story) options_.on_story(chain ? Result<Why>(why_) : chain.error());
    if (options_.futures == 0) return why_;
    futures_max_ =
        options_.records_max / ((chain ? chain->records_max : wanted_.events) + kRecordsPerFork);
    options_.futures =
        std::min(options_.futures, std::max(kFuturesMin, futures_max_ / kUsualSamples));
    draw_curves();
    choose_rise();
    leave_out_faults();
    if (chain && why_.rise) list_events(chain->trace, *why_.rise);
    if (!run_.plant.empty()) locate_plant();
    return why_;
  }

 private:
  // After an error, find_chain_of_causes() tries again, and reports it.
  std::optional<reports::RunFiles> record() {
    const TemporaryFolder scratch;
    if (!scratch.path()) return std::nullopt;
    const std::string directory = options_.directory.empty() ? *scratch.path() : options_.directory;
    const Result<RunOutcome> outcome = record_run(complete_recording(systems_, run_, directory));
    if (!outcome) return std::nullopt;
    auto files = reports::load_run_files(directory);
    if (!files) return std::nullopt;
    wanted_ = *outcome;
    return std::move(files.value());
  }

  void tell_first_story(const reports::RunFiles& files) const {
    if (!options_.on_first_story || wanted_.events > kCompleteTraceEventsMax) return;
    Why first = why_;
    first.story = reports::first_story_of(files);
    first.is_preliminary = true;
    options_.on_first_story(first);
  }

  // A fork cannot copy the processes of a program, so its futures replay from the start.
  std::vector<JobEnd> run_futures(SimRun& holder, const std::vector<RunFile>& futures) const {
    const auto finish = [this](SimRun& run, auto) { return answer_as_variant(run, wanted_); };
    if (!run_.scenario.subject().has_processes) return fork_futures(holder, futures, {}, finish);
    std::vector<ForkPool::Job> jobs;
    for (const RunFile& future : futures) jobs.push_back(variant_job(systems_, future, wanted_));
    return ForkPool({}).run_all(jobs);
  }

  // In a process of its own: the number of futures that fail like the run.
  std::string count_failures(const Sample& sample) const {
    const Duration at = microseconds(sample.at_us);
    SimRun holder(prepare_trial(systems_, run_before(sample.run, at)));
    if (!holder.run_to_time(TrueTime{} + at)) {
      // All futures equal the run, which is over.
      const bool fails = outcome_of({.answer = answer_with_outcome(holder)}).fails_like(wanted_);
      return std::to_string(fails ? options_.futures : 0);
    }
    // The same seeds at each time make the difference between two points less noisy.
    std::vector<RunFile> futures;
    for (std::uint64_t n = 0; n < options_.futures; ++n) {
      const Future future{at, combine(mix(run_.seed), n)};
      futures.push_back(sample.new_faults ? with_new_faults(sample.run, future)
                                          : with_planned_faults(sample.run, future));
    }
    const std::vector<JobEnd> ends = run_futures(holder, futures);
    return std::to_string(std::count_if(ends.begin(), ends.end(), [&](const JobEnd& end) {
      return outcome_of(end).fails_like(wanted_);
    }));
  }

  std::vector<Share> measure(const std::vector<Sample>& samples) {
    std::vector<ForkPool::Job> jobs;
    for (const Sample& sample : samples) jobs.emplace_back([&] { return count_failures(sample); });
    ForkPool::Options limits{.jobs = options_.jobs};
    limits.wall_seconds_max *= options_.futures + 1;
    std::vector<Share> shares;
    for (const JobEnd& end : ForkPool(limits).run_all(jobs)) {
      // Without an answer, the run crashed before its futures began.
      const std::uint64_t crashed = outcome_of(end).fails_like(wanted_) ? options_.futures : 0;
      shares.push_back({end.answer.empty() ? crashed : std::stoull(end.answer), options_.futures});
    }
    futures_ += samples.size() * options_.futures;
    tick_(futures_);
    return shares;
  }

  Why::Curve& curve(bool new_faults) { return new_faults ? why_.new_faults : why_.planned_faults; }

  void draw_curves() {
    std::vector<Sample> samples;
    // Two curves get half of the futures for their first points.
    const auto intervals = static_cast<std::int64_t>(
        std::clamp(futures_max_ / (4 * options_.futures), kFirstIntervalsMin, kFirstIntervalsMax));
    for (std::int64_t i = 0; i <= intervals; ++i) {
      for (const bool new_faults : {false, true}) {
        samples.push_back({run_, end_us_ * i / intervals, new_faults});
      }
    }
    for (int round = 0; round <= kRefinementsMax && !samples.empty(); ++round) {
      const std::vector<Share> shares = measure(samples);
      for (std::size_t i = 0; i < samples.size(); ++i) {
        insert_point(curve(samples[i].new_faults), {samples[i].at_us, shares[i]});
      }
      if (futures_ >= futures_max_) return;
      samples.clear();
      for (const bool new_faults : {false, true}) {
        const Why::Curve& points = curve(new_faults);
        const std::size_t i = steepest(points, kFinestUs, kRiseMin);
        if (i != 0)
          samples.push_back({run_, (points[i - 1].at_us + points[i].at_us) / 2, new_faults});
      }
    }
  }

  // With new faults the curve jumps wherever a necessary fault begins, which the table of faults
  // shows as well. So that curve counts only if chance plays no part in the other.
  void choose_rise() {
    for (const double least : {kRiseMin, 1e-9}) {
      for (const bool new_faults : {false, true}) {
        const Why::Curve& points = curve(new_faults);
        const std::size_t i = steepest(points, 0, least);
        if (i == 0) continue;
        why_.rise = {.with_new_faults = new_faults, .from = points[i - 1], .to = points[i]};
        return;
      }
    }
  }

  void leave_out_faults() {
    std::vector<Sample> samples;
    std::vector<ForkPool::Job> runs;
    for (const Fault& fault : enabled_faults(run_)) {
      const auto met = wanted_.meetings.find(fault.id);
      const std::int64_t at_us =
          (met == wanted_.meetings.end() ? fault.at : met->second.started).ns / 1'000;
      if (at_us > end_us_) continue;
      why_.faults.push_back({.id = fault.id, .kind = name_of(fault.kind), .at_us = at_us});
      RunFile without = run_;
      without.overrides.push_back({fault_key(fault), 0});
      runs.push_back(variant_job(systems_, without, wanted_));
      samples.push_back({run_, std::max<std::int64_t>(0, at_us - 1)});
      samples.push_back({without, samples.back().at_us});
    }
    const std::vector<JobEnd> ends = ForkPool({.jobs = options_.jobs}).run_all(runs);
    const std::vector<Share> shares = measure(samples);
    for (std::size_t i = 0; i < why_.faults.size(); ++i) {
      why_.faults[i].run_fails_without = outcome_of(ends[i]).fails_like(wanted_);
      why_.faults[i].with = shares[2 * i];
      why_.faults[i].without = shares[2 * i + 1];
    }
  }

  // In a process of its own: the events in which the plant runs, and their times.
  std::string observe_plant(std::uint64_t last_event) const {
    SimRun run(prepare_trial(systems_, run_));
    nlohmann::json found = nlohmann::json::array();
    std::uint64_t executions = 0;
    const auto observe = [&] {
      if (std::exchange(executions, plant_executions()) == plant_executions()) return;
      found.push_back({run.simulation().events(), run.simulation().now().ns / 1'000});
    };
    run.set_observer(observe);
    run.run_to_event(last_event);
    observe();  // No observer is called after the event that aborts a run.
    return dump_json(found);
  }

  // The event in which a run dies cannot be observed.
  void locate_plant() {
    const bool dies = wanted_.verdict == name_of(RunVerdict::kCrash);
    const auto job = [&] { return observe_plant(wanted_.events - (dies ? 1 : 0)); };
    const auto found = parse_json_text(ForkPool({}).run_all({job}).front().answer);
    if (!found.is_array()) return;
    for (const auto& one : found) {
      why_.plant_ran_in.push_back(one[0].get<std::uint64_t>());
      if (why_.plant_ran_at_us.size() == kPlantTimesMax) continue;
      why_.plant_ran_at_us.push_back(one[1].get<std::int64_t>());
    }
  }

  const Systems& systems_;
  const RunFile& run_;
  CauseOptions options_;
  const std::function<void(std::uint64_t)>& tick_;
  RunOutcome wanted_;
  std::int64_t end_us_ = 0;
  std::uint64_t futures_ = 0;
  std::uint64_t futures_max_ = 0;
  Why why_;
};

}  // namespace

std::optional<Why> find_causes(const Systems& systems, const RunFile& run,
                               const CauseOptions& options,
                               const std::function<void(std::uint64_t)>& tick) {
  return CauseSearch(systems, run, options, tick).run();
}

}  // namespace plumbline::scenarios
