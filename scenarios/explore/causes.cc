#include "scenarios/explore/causes.h"

#include <algorithm>

#include "nodes/base/hash.h"
#include "nodes/base/json/json.h"
#include "scenarios/explore/futures.h"
#include "scenarios/explore/run_outcome.h"
#include "scenarios/explore/seed_job.h"

namespace plumbline::scenarios {
namespace {

using reports::Share;
using reports::Why;

constexpr std::int64_t kFirstIntervals = 6;
// An interval is halved while the curve rises by this share in it, down to kFinestUs.
constexpr double kRiseMin = 0.15;
constexpr std::int64_t kFinestUs = 2'000;
constexpr int kRefinementsMax = 20;
constexpr std::size_t kEventsShown = 40;
constexpr std::size_t kPlantTimesMax = 100;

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

class CauseSearch {
 public:
  CauseSearch(const Systems& systems, const RunFile& run, const CauseOptions& options,
              const std::function<void(std::uint64_t)>& tick)
      : systems_(systems), run_(run), options_(options), tick_(tick) {}

  std::optional<Why> run() {
    wanted_ = outcome_of(ForkPool({}).run_all({trial_job(systems_, run_)}).front());
    if (!wanted_.failed()) return std::nullopt;
    const ShorterEventLimit limit(wanted_.event_limit);
    why_ = {
        .verdict = wanted_.verdict, .property = wanted_.property, .trace_hash = wanted_.trace_hash};
    const Duration end = wanted_.at.ns > 0 ? wanted_.at : milliseconds(run_.scenario.duration_ms);
    end_us_ = std::min((end.ns + 999) / 1'000, run_.scenario.duration_ms * 1'000);
    draw_curves();
    choose_rise();
    leave_out_faults();
    read_trace();
    return why_;
  }

 private:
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
    const std::vector<JobEnd> ends = fork_futures(
        holder, futures, {}, [](SimRun& run, std::size_t) { return answer_with_outcome(run); });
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
    for (std::int64_t i = 0; i <= kFirstIntervals; ++i) {
      for (const bool new_faults : {false, true}) {
        samples.push_back({run_, end_us_ * i / kFirstIntervals, new_faults});
      }
    }
    for (int round = 0; round <= kRefinementsMax && !samples.empty(); ++round) {
      const std::vector<Share> shares = measure(samples);
      for (std::size_t i = 0; i < samples.size(); ++i) {
        insert_point(curve(samples[i].new_faults), {samples[i].at_us, shares[i]});
      }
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
      const std::int64_t at_us = fault.at.ns / 1'000;
      if (at_us > end_us_) continue;
      why_.faults.push_back({.id = fault.id, .kind = name_of(fault.kind), .at_us = at_us});
      RunFile without = run_;
      without.overrides.push_back({fault_key(fault), 0});
      runs.push_back(trial_job(systems_, without));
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

  // In a process of its own: the records of the rise, and when the plant ran, up to a time.
  std::string observe_until(std::int64_t until_us) const {
    RunRequest request = prepare_trial(systems_, run_);
    request.trace.keep = sim::TraceMemory::Keep::kAll;
    SimRun run(request);
    std::vector<std::int64_t> plant_times;
    run.set_observer([&] {
      while (plant_times.size() < std::min<std::uint64_t>(plant_executions(), kPlantTimesMax)) {
        plant_times.push_back(run.simulation().now().ns / 1'000);
      }
    });
    run.run_to_time(TrueTime{} + microseconds(until_us));
    // No observer is called after the event that aborts a run.
    plant_times.resize(std::min<std::uint64_t>(plant_executions(), kPlantTimesMax),
                       run.simulation().now().ns / 1'000);
    std::vector<std::string> events;
    const sim::TraceRecorder& trace = run.simulation().trace();
    for (const sim::TraceRecord& record : trace.kept()) {
      if (why_.rise && record.time_ns > why_.rise->from.at_us * 1'000 &&
          record.time_ns <= why_.rise->to.at_us * 1'000) {
        events.push_back(trace.render(record));
      }
    }
    return dump_json_lossy(nlohmann::json({{"events", events}, {"plant", plant_times}}));
  }

  // A run that crashes can be read only up to some time before that.
  void read_trace() {
    std::vector<std::int64_t> limits = {end_us_};
    if (why_.rise) limits.push_back(why_.rise->to.at_us);
    for (const std::int64_t until_us : limits) {
      const JobEnd end = ForkPool({}).run_all({[&] { return observe_until(until_us); }}).front();
      const auto answer = parse_json_text(end.answer);
      if (!answer.is_object()) continue;
      why_.plant_ran_at_us = answer["plant"].get<std::vector<std::int64_t>>();
      if (!why_.rise) return;
      const auto events = answer["events"].get<std::vector<std::string>>();
      const std::size_t skipped = events.size() - std::min(events.size(), kEventsShown);
      why_.rise->events.assign(events.begin() + static_cast<std::ptrdiff_t>(skipped), events.end());
      why_.rise->events_left_out = skipped;
      return;
    }
  }

  const Systems& systems_;
  const RunFile& run_;
  const CauseOptions& options_;
  const std::function<void(std::uint64_t)>& tick_;
  RunOutcome wanted_;
  std::int64_t end_us_ = 0;
  std::uint64_t futures_ = 0;
  Why why_;
};

}  // namespace

std::optional<Why> find_causes(const Systems& systems, const RunFile& run,
                               const CauseOptions& options,
                               const std::function<void(std::uint64_t)>& tick) {
  return CauseSearch(systems, run, options, tick).run();
}

}  // namespace plumbline::scenarios
