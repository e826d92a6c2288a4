#include "scenarios/explore/shrink.h"

#include <algorithm>
#include <set>

#include "nodes/base/hash.h"
#include "nodes/base/keyed_random.h"
#include "scenarios/explore/futures.h"
#include "scenarios/explore/named_meetings.h"
#include "scenarios/explore/simpler_runs.h"
#include "scenarios/run/identity.h"
#include "scenarios/run/run_directory.h"
#include "scenarios/run/run_inputs.h"
#include "scenarios/spec/scenario_file.h"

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

std::vector<RunFile> next_steps(const RunFile& run, const RunOutcome& outcome) {
  std::vector<RunFile> steps = with_named_meetings(run, outcome);
  for (RunFile& simpler : simpler_runs(run, outcome.at)) steps.push_back(std::move(simpler));
  return steps;
}

}  // namespace

std::vector<RunOutcome> Shrinker::try_all(const std::vector<RunFile>& candidates) {
  std::vector<std::uint64_t> hashes;
  std::vector<std::uint64_t> tried;
  std::vector<ForkPool::Job> jobs;
  for (const RunFile& candidate : candidates) {
    hashes.push_back(hash_of_run(candidate));
    if (!known_.try_emplace(hashes.back()).second) continue;
    tried.push_back(hashes.back());
    jobs.push_back(trial_job(systems_, candidate));
  }
  const std::vector<JobEnd> ends = ForkPool({.jobs = options_.jobs}).run_all(jobs);
  for (std::size_t i = 0; i < ends.size(); ++i) known_[tried[i]] = outcome_of(ends[i]);
  trials_ += ends.size();
  std::vector<RunOutcome> outcomes;
  for (const std::uint64_t hash : hashes) outcomes.push_back(known_.at(hash));
  return outcomes;
}

std::optional<std::size_t> Shrinker::adopt_first(const std::vector<RunFile>& candidates) {
  const std::vector<RunOutcome> outcomes = try_all(candidates);
  // The signal may have killed these trials, which would look like a crash.
  if (options_.interrupted()) return std::nullopt;
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    if (!outcomes[i].fails_like(outcome_) || outcomes[i].kind != outcome_.kind) continue;
    run_ = candidates[i];
    outcome_ = outcomes[i];
    drop_unused_operations();
    return i;
  }
  return std::nullopt;
}

bool Shrinker::out_of_budget() const {
  return options_.interrupted() || trials_ >= options_.trials_max ||
         monotonic_seconds() - started_s_ >= options_.seconds_max;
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
        RunFile& candidate = candidates.emplace_back(run_);
        candidate.seed += seed_step;
        for (std::size_t i = at; i < std::min(at + chunk, pieces.size()); ++i) {
          for (const std::string& key : pieces[i]) candidate.overrides.push_back({key, 0});
        }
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
  std::vector<RunFile> all = next_steps(run_, outcome_);
  for (std::size_t from = 0; from < all.size() && !out_of_budget();) {
    const std::size_t to = std::min<std::size_t>(from + options_.jobs, all.size());
    const std::optional<std::size_t> taken =
        adopt_first({all.begin() + static_cast<std::ptrdiff_t>(from),
                     all.begin() + static_cast<std::ptrdiff_t>(to)});
    from += taken.value_or(to - from);
    if (!taken) continue;
    // The steps before this one have just failed. The next round tries them again.
    all = next_steps(run_, outcome_);
    any = true;
    tick(trials_, size());
  }
  return any;
}

// The clients of a server work until its faults end, so their limit is far too high. No client has
// reached the new one, and the run stays the same.
void Shrinker::drop_unused_operations() {
  if (!run_.scenario.has_server() || outcome_.operations_max == 0) return;
  for (WorkloadSpec& workload : run_.scenario.workloads)
    workload.operations = std::min(workload.operations.high, outcome_.operations_max + 1);
}

// Such runs are slow, so the steps that shorten them come first. Any change moves all later events
// of a server, and the failure may then need another seed.
bool Shrinker::reduce_server_run(const Tick& tick) {
  constexpr std::uint64_t kOtherSeeds = 2;
  bool any = simplify(tick);
  for (std::uint64_t step = 1; step <= kOtherSeeds; ++step)
    any = reduce(fault_pieces(), tick, step) || any;
  return any;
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
  std::vector<std::vector<std::string>> pieces;
  std::uint64_t client = 0;
  for (const WorkloadSpec& workload : run.scenario.workloads) {
    for (std::int64_t i = 0; i < workload.clients.low; ++i) {
      ++client;
      std::vector<std::string> piece;
      for (std::uint64_t n = 0; n < static_cast<std::uint64_t>(workload.operations.high); ++n) {
        std::string key = Key("op.enabled").with(client).with(n).text();
        if (!taken.contains(key)) piece.push_back(std::move(key));
      }
      if (!piece.empty()) pieces.push_back(std::move(piece));
    }
  }
  return pieces;
}

std::vector<Shrinker::Piece> Shrinker::operation_pieces() const {
  std::vector<Piece> pieces;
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
          .clients = operation_keys(run_).size(),
          .operations = operation_pieces().size()};
}

ShrinkEnd Shrinker::shrink(const Tick& tick) {
  started_s_ = monotonic_seconds();
  options_.jobs = std::max(1U, options_.jobs);
  ShrinkEnd end;
  const WholeRun whole =
      run_.whole.value_or(WholeRun{run_.scenario, run_.seed, run_.overrides, run_.futures});
  run_.whole.reset();
  outcome_ = try_all({run_}).front();
  drop_unused_operations();
  end.before = size();
  end.failed_at_all = outcome_.failed();
  const ShorterEventLimit limit(outcome_.event_limit);
  for (bool any = end.failed_at_all; any && !out_of_budget();) {
    any = reduce(fault_pieces(), tick);
    // Early, because the place of a race matters more to the reader than a short history.
    any = reduce(picked_pieces(/*of_preemptions=*/true), tick) || any;
    if (run_.scenario.has_server()) any = reduce_server_run(tick) || any;
    any = reduce(operation_keys(run_), tick) || any;
    any = reduce(operation_pieces(), tick) || any;
    // Last, because a shorter run may have lost the failure that needs the fewest operations.
    any = any || simplify(tick) || reduce(picked_pieces(/*of_preemptions=*/false), tick);
  }
  end.smallest = run_;
  end.smallest.trace_hash = outcome_.trace_hash;
  end.smallest.logs = log_hashes(outcome_.logs);
  end.smallest.verdict = outcome_.verdict;
  end.smallest.property = outcome_.property;
  end.smallest.identity = identity_of(run_.scenario, outcome_.kind);
  end.smallest.whole = whole;
  end.smallest.build = build_id_for(run_.scenario);
  end.after = size();
  end.trials = trials_;
  end.seconds = monotonic_seconds() - started_s_;
  return end;
}

}  // namespace plumbline::scenarios
