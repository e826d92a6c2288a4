#include "scenarios/explain/shrink.h"

#include <algorithm>
#include <set>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/keyed_random.h"
#include "scenarios/campaign/futures.h"
#include "scenarios/explain/course_cuts.h"
#include "scenarios/explain/named_meetings.h"
#include "scenarios/explain/simpler_runs.h"
#include "scenarios/run/identity.h"
#include "scenarios/run/run_directory.h"
#include "scenarios/run/run_inputs.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/workload/timetable.h"
#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {
namespace {

// The order of the overrides does not count.
std::uint64_t hash_of_run(const RunFile& run) {
  std::uint64_t hash = combine(scenario_hash(run.scenario), run.seed);
  for (const Future& future : run.futures) {
    hash = combine(combine(hash, static_cast<std::uint64_t>(future.at.ns)), future.seed);
  }
  for (const Override& item : run.overrides) hash += combine(hash_bytes(item.key), item.value);
  return hash;
}

std::vector<RunFile> next_steps(const RunFile& run, const RunOutcome& outcome,
                                const Course& course) {
  std::vector<RunFile> steps = with_named_meetings(run, outcome);
  const Duration failed_at = outcome.at - course.faults_began.value_or(Duration());
  for (RunFile& simpler : simpler_runs(run, failed_at)) steps.push_back(std::move(simpler));
  return steps;
}

std::vector<std::vector<std::string>> values_of(
    std::map<std::uint64_t, std::vector<std::string>> by_client) {
  std::vector<std::vector<std::string>> values;
  for (auto& [client, keys] : by_client) values.push_back(std::move(keys));
  return values;
}

}  // namespace

std::vector<Shrinker::Trial> Shrinker::try_all(const std::vector<RunFile>& candidates) {
  std::vector<std::uint64_t> hashes;
  std::vector<std::uint64_t> tried;
  std::vector<ForkPool::Job> jobs;
  for (const RunFile& candidate : candidates) {
    hashes.push_back(hash_of_run(candidate));
    const auto [known, is_new] = known_.try_emplace(hashes.back());
    const bool was_stopped =
        known->second.course.was_healthy && known->second.outcome.verdict.empty();
    if (!is_new && (must_fail_early() || !was_stopped)) continue;
    known->second = {};
    tried.push_back(hashes.back());
    jobs.push_back(candidate.scenario.subject().has_processes
                       ? course_job(systems_, candidate, {must_fail_early()})
                       : trial_job(systems_, candidate));
  }
  const std::vector<JobEnd> ends = ForkPool({.jobs = options_.jobs}).run_all(jobs);
  for (std::size_t i = 0; i < ends.size(); ++i)
    known_[tried[i]] = {outcome_of(ends[i]), course_of(ends[i])};
  trials_ += ends.size();
  std::vector<Trial> trials;
  for (const std::uint64_t hash : hashes) trials.push_back(known_.at(hash));
  return trials;
}

std::optional<std::size_t> Shrinker::adopt_first(const std::vector<RunFile>& candidates) {
  const std::vector<Trial> trials = try_all(candidates);
  // The signal may have killed these trials, which would look like a crash.
  if (options_.interrupted()) return std::nullopt;
  for (std::size_t i = 0; i < trials.size(); ++i) {
    const auto& [outcome, course] = trials[i];
    if (!outcome.fails_like(outcome_) || outcome.kind != outcome_.kind) continue;
    if (must_fail_early() && course.was_healthy) continue;  // whether or not it was stopped
    run_ = candidates[i];
    outcome_ = outcome;
    course_ = course;
    drop_unused_operations(run_, outcome_);
    return i;
  }
  return std::nullopt;
}

bool Shrinker::out_of_budget() const {
  return options_.interrupted() || trials_ >= options_.trials_max ||
         monotonic_seconds() - started_s_ >= options_.seconds_max;
}

RunFile Shrinker::without(const std::vector<Piece>& pieces) const {
  RunFile run = run_;
  for (const Piece& piece : pieces) {
    for (const std::string& key : piece) run.overrides.push_back({key, 0});
  }
  if (knows_operations() && pieces.front().front().starts_with("op."))
    list_operations(run, course_);
  return run;
}

bool Shrinker::reduce(std::vector<Piece> pieces, const Tick& tick, std::uint64_t seed_step) {
  bool any = false;
  std::size_t chunk = pieces.size();
  while (chunk > 0 && !pieces.empty() && !out_of_budget()) {
    std::size_t from = 0;
    bool reduced = false;
    while (from < pieces.size() && !out_of_budget()) {
      // As many neighbouring chunks as run at once; the first that can go, goes.
      std::vector<RunFile> candidates;
      for (std::size_t at = from; at < pieces.size() && candidates.size() < options_.jobs;
           at += chunk) {
        const auto first = pieces.begin() + static_cast<std::ptrdiff_t>(at);
        const auto count = static_cast<std::ptrdiff_t>(std::min(chunk, pieces.size() - at));
        candidates.push_back(without({first, first + count}));
        candidates.back().seed += seed_step;
      }
      const std::optional<std::size_t> gone = adopt_first(candidates);
      from += chunk * gone.value_or(candidates.size());
      if (!gone) continue;
      const std::size_t to = std::min(from + chunk, pieces.size());
      pieces.erase(pieces.begin() + static_cast<std::ptrdiff_t>(from),
                   pieces.begin() + static_cast<std::ptrdiff_t>(to));
      any = reduced = true;
      tick(trials_, size());
    }
    if (chunk == 1 && !reduced) break;
    chunk = chunk == 1 ? 1 : chunk / 2;
  }
  return any;
}

bool Shrinker::simplify(const Tick& tick) {
  bool any = false;
  std::vector<RunFile> all = next_steps(run_, outcome_, course_);
  for (std::size_t from = 0; from < all.size() && !out_of_budget();) {
    const std::size_t to = std::min<std::size_t>(from + options_.jobs, all.size());
    const std::optional<std::size_t> taken =
        adopt_first({all.begin() + static_cast<std::ptrdiff_t>(from),
                     all.begin() + static_cast<std::ptrdiff_t>(to)});
    from += taken.value_or(to - from);
    if (!taken) continue;
    // The steps before this one have just failed. The next round tries them again.
    all = next_steps(run_, outcome_, course_);
    any = true;
    tick(trials_, size());
  }
  return any;
}

void drop_unused_operations(RunFile& run, const RunOutcome& outcome) {
  if (!run.scenario.subject().has_hosts || outcome.operations_max == 0 || listed_operations(run))
    return;
  for (WorkloadSpec& workload : run.scenario.workloads) {
    if (workload.kind != kCommandsWorkload)
      workload.operations = std::min(workload.operations.high, outcome.operations_max + 1);
  }
}

// Bisects. If the failure has shown before the final phase, the earliest end is likely to keep it.
bool Shrinker::cut_end(const Tick& tick) {
  const std::vector<RunFile> ends = earlier_ends(run_, course_);
  std::size_t kept = ends.size();
  for (std::size_t low = 0; low < kept && !out_of_budget();) {
    const std::size_t middle = low == 0 && course_.has_failed_early ? 0 : (low + kept - 1) / 2;
    if (adopt_one_by_one({ends[middle]}, tick)) {
      kept = middle;
    } else {
      low = middle + 1;
    }
  }
  return kept < ends.size();
}

// Keeps only the operations of the witness. This one run often removes most clients, and makes all
// further runs cheap.
bool Shrinker::keep_only_witness(const Tick& tick) {
  const std::vector<Piece> others = operation_pieces(/*with_witness=*/false);
  if (others.empty() || !knows_operations()) return false;
  const RunFile fewer = without(others);
  std::vector<RunFile> candidates = with_fixed_faults(fewer, course_);
  if (candidates.empty()) candidates = {fewer};
  return adopt_one_by_one(candidates, tick);
}

bool Shrinker::adopt_one_by_one(const std::vector<RunFile>& candidates, const Tick& tick) {
  const bool any = std::ranges::any_of(candidates, [this](const RunFile& candidate) {
    return !out_of_budget() && adopt_first({candidate});
  });
  if (any) tick(trials_, size());
  return any;
}

// Bisects the end of the fault. That leaves the past unchanged, so the last preemption is then one
// without which the run passes. Removing an earlier one moves all that follows.
bool Shrinker::end_preemptions_early(const Tick& tick) {
  const auto found = std::ranges::find(run_.scenario.faults, FaultKind::kPreempt, &Fault::kind);
  if (found == run_.scenario.faults.end()) return false;
  constexpr int kLastPreemptionsMax = 64;
  const std::uint32_t id = found->id;
  const auto count_in = [id](const RunOutcome& outcome) {
    return outcome.meetings.contains(id) ? outcome.meetings.at(id).picks.size() : 0;
  };
  const auto index = found - run_.scenario.faults.begin();
  const std::size_t at_first = count_in(outcome_);
  std::size_t too_few = 0;
  std::int64_t low_us = 0;
  std::int64_t high_us = std::min(found->duration.ns, outcome_.at.ns) / 1'000;
  while (too_few + 1 < count_in(outcome_) && low_us + 1 < high_us && !out_of_budget()) {
    const std::int64_t middle_us = (low_us + high_us) / 2;
    RunFile candidate = run_;
    candidate.scenario.faults[index].duration = microseconds(middle_us);
    if (adopt_one_by_one({candidate}, tick)) {
      high_us = middle_us;
    } else if (!out_of_budget()) {
      low_us = middle_us;
      too_few = std::max(too_few, count_in(try_all({candidate}).front().outcome));
    }
  }
  // The fault ends only between two steps, and the last step may have several preemptions. Without
  // one of them, a thread may get another one a few instructions later.
  for (int round = 0; round < kLastPreemptionsMax && count_in(outcome_) > 0; ++round) {
    const std::string last = outcome_.meetings.at(id).picks.back();
    if (!adopt_one_by_one({without({{last}})}, tick)) break;
  }
  return count_in(outcome_) < at_first;
}

bool Shrinker::reduce_preemptions(const Tick& tick) {
  const bool has_ended = end_preemptions_early(tick);
  std::vector<Piece> earlier = picked_pieces(/*of_preemptions=*/true);
  if (!earlier.empty()) earlier.pop_back();
  return reduce(std::move(earlier), tick) || has_ended;
}

bool Shrinker::reduce_server_run(const Tick& tick) {
  constexpr std::uint64_t kOtherSeeds = 2;
  bool any = keep_only_witness(tick) || adopt_one_by_one(with_fixed_faults(run_, course_), tick);
  if (any) cut_end(tick);
  any = reduce(fault_pieces(), tick) || any;
  any = reduce_preemptions(tick) || any;
  any = reduce(client_pieces(), tick) || any;
  any = reduce(operation_pieces(/*with_witness=*/false), tick) || any;
  any = reduce(operation_pieces(), tick) || any;
  any = simplify(tick) || any;
  // A change moves later events of a server, and the failure may then need another seed.
  for (std::uint64_t step = 1; step <= kOtherSeeds; ++step)
    any = reduce(fault_pieces(), tick, step) || any;
  return any || reduce(picked_pieces(/*of_preemptions=*/false), tick);
}

bool Shrinker::reduce_once(const Tick& tick) {
  bool any = cut_end(tick);
  if (run_.scenario.subject().has_hosts) return reduce_server_run(tick) || any;
  any = reduce(fault_pieces(), tick) || any;
  // Early, because the place of a race matters more to the reader than a short history.
  any = reduce_preemptions(tick) || any;
  any = reduce(client_pieces(), tick) || any;
  any = reduce(operation_pieces(), tick) || any;
  // Last, because a shorter run may have lost the failure that needs the fewest operations.
  return any || simplify(tick) || reduce(picked_pieces(/*of_preemptions=*/false), tick);
}

std::vector<Shrinker::Piece> Shrinker::fault_pieces() const {
  std::vector<Piece> pieces;
  for (const Fault& fault : enabled_faults(run_)) pieces.push_back({fault_key(fault)});
  return pieces;
}

std::vector<std::vector<std::string>> operation_keys(const RunFile& run) {
  std::set<std::string> taken;
  for (const Override& item : run.overrides) {
    if (item.value == 0) taken.insert(item.key);
  }
  std::map<std::uint64_t, std::vector<std::string>> by_client;
  const auto add = [&](std::uint64_t client, std::uint64_t number) {
    std::string key = operation_key(client, number);
    if (!taken.contains(key)) by_client[client].push_back(std::move(key));
  };
  if (const auto listed = listed_operations(run)) {
    for (const ListedOperation& op : *listed) add(op.client, op.number);
  } else {
    for (const ClientSlot& slot : client_slots(run.scenario)) {
      for (std::uint64_t n = 0; std::cmp_less(n, slot.spec.operations.high); ++n) add(slot.id, n);
    }
  }
  return values_of(std::move(by_client));
}

std::vector<Shrinker::Piece> Shrinker::client_pieces() const {
  if (!knows_operations()) return operation_keys(run_);
  std::map<std::uint64_t, Piece> by_client;
  for (const Course::Operation& op : course_.operations)
    by_client[op.client].push_back(operation_key(op.client, op.number));
  return values_of(std::move(by_client));
}

std::vector<Shrinker::Piece> Shrinker::operation_pieces(bool with_witness) const {
  std::vector<Piece> pieces;
  for (const Course::Operation& op : course_.operations) {
    if (with_witness || !op.is_witness) pieces.push_back({operation_key(op.client, op.number)});
  }
  if (knows_operations()) return pieces;
  for (const Piece& client : operation_keys(run_)) {
    for (const std::string& key : client) pieces.push_back({key});
  }
  return pieces;
}

std::vector<Shrinker::Piece> Shrinker::picked_pieces(bool of_preemptions) const {
  std::vector<Piece> pieces;
  for (const auto& [id, met] : outcome_.meetings) {
    const auto fault = std::ranges::find(run_.scenario.faults, id, &Fault::id);
    const bool preempts = fault != run_.scenario.faults.end() && fault->kind == FaultKind::kPreempt;
    if (preempts != of_preemptions) continue;
    // Without its only pick, the fault itself could have gone.
    if (met.picks.size() < 2) continue;
    for (const std::string& key : met.picks) pieces.push_back({key});
  }
  return pieces;
}

ShrinkSize Shrinker::size() const {
  return {.faults = fault_pieces().size(),
          .clients = client_pieces().size(),
          .operations = operation_pieces().size()};
}

// A violation often shows long before the end of the run. The first replay then stops there, and
// the next run is the one that ends there.
ShrinkSize Shrinker::replay_and_cut(const Tick& tick) {
  const RunFile given = run_;
  const auto take = [&](Trial trial) {
    run_ = given;
    outcome_ = std::move(trial.outcome);
    course_ = std::move(trial.course);
    if (!outcome_.trace_hash.empty()) drop_unused_operations(run_, outcome_);
    return size();
  };
  if (run_.scenario.subject().has_processes && !out_of_budget()) {
    const JobEnd end =
        ForkPool({}).run_all({course_job(systems_, run_, {.identity = run_.identity})}).front();
    ++trials_;
    const ShrinkSize before = take({outcome_of(end), course_of(end)});
    if (!outcome_.failed() || !outcome_.trace_hash.empty() || cut_end(tick)) return before;
    if (options_.interrupted()) return before;
    course_ = {};
  }
  return take(try_all({given}).front());
}

ShrinkEnd Shrinker::shrink(const Tick& tick) {
  started_s_ = monotonic_seconds();
  options_.jobs = std::max(1U, options_.jobs);
  ShrinkEnd end;
  const WholeRun whole =
      run_.whole.value_or(WholeRun{run_.scenario, run_.seed, run_.overrides, run_.futures});
  run_.whole.reset();
  end.before = replay_and_cut(tick);
  end.failed_at_all = outcome_.failed();
  const ShorterEventLimit limit(outcome_.event_limit);
  if (end.failed_at_all && options_.only_ends_preemptions) end_preemptions_early(tick);
  for (bool any = end.failed_at_all && !options_.only_ends_preemptions; any && !out_of_budget();)
    any = reduce_once(tick) || (must_fail_early() && std::exchange(stops_candidates_, false));
  end.smallest = run_;
  // After an early interrupt, no run has come to its end. The given one then keeps its record.
  if (!outcome_.trace_hash.empty()) {
    end.smallest.trace_hash = outcome_.trace_hash;
    end.smallest.logs = log_hashes(outcome_.logs);
    end.smallest.build = build_id_for(run_.scenario);
  }
  end.smallest.verdict = outcome_.verdict;
  end.smallest.property = outcome_.property;
  end.smallest.identity = identity_of(run_.scenario, outcome_.kind);
  end.smallest.whole = whole;
  end.after = size();
  end.trials = trials_;
  end.seconds = monotonic_seconds() - started_s_;
  return end;
}

}  // namespace plumbline::scenarios
