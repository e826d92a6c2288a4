#include "scenarios/explain/chain_of_causes.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "reports/story/story.h"
#include "scenarios/campaign/futures.h"
#include "scenarios/explain/shrink.h"
#include "scenarios/run/temporary_folder.h"

namespace plumbline::scenarios {
namespace {

// Each fault is left out. Operations are left out in groups if one run for each would exceed these.
constexpr std::size_t kOperationRunsMax = 32;
constexpr std::uint64_t kOperationRecordsMax = 120'000;

// The run without one decision.
struct Omission {
  RunFile run;
  std::optional<std::uint32_t> fault;
};

void omit_operations(const RunFile& run, std::uint64_t records, std::vector<Omission>& omissions) {
  std::vector<std::string> keys;
  for (const auto& client : operation_keys(run))
    keys.insert(keys.end(), client.begin(), client.end());
  const std::size_t runs =
      std::min(keys.size(),
               std::clamp<std::size_t>(kOperationRecordsMax / (records + 1), 2, kOperationRunsMax));
  const std::size_t first = omissions.size();
  omissions.resize(first + runs, {run});
  for (std::size_t i = 0; i < keys.size(); ++i) {
    omissions[first + i * runs / keys.size()].run.overrides.push_back({keys[i], 0});
  }
}

std::vector<Omission> omissions_of(const RunFile& run, Duration failed_at, std::uint64_t records) {
  std::vector<Omission> omissions;
  for (const Fault& fault : enabled_faults(run)) {
    if (fault.at > failed_at) continue;
    omissions.push_back({run, fault.id});
    omissions.back().run.overrides.push_back({fault_key(fault), 0});
  }
  for (const auto chance :
       {&NetworkSpec::loss_ppm, &NetworkSpec::duplicate_ppm, &NetworkSpec::slow_ppm}) {
    if ((run.scenario.network.*chance).low == 0) continue;
    omissions.push_back({run});
    omissions.back().run.scenario.network.*chance = 0;
  }
  omit_operations(run, records, omissions);
  return omissions;
}

// Of the omissions that end the failure, in no particular order. Raises `records_max`.
std::vector<reports::Contrast> find_contrasts(const Systems& systems,
                                              const std::vector<Omission>& omissions,
                                              const RunOutcome& failure, unsigned jobs,
                                              const std::string& scratch,
                                              const std::function<bool()>& must_stop,
                                              std::uint64_t& records_max) {
  const auto folder = [&](std::size_t i) { return scratch + "/" + std::to_string(i); };
  using Numbered = std::optional<std::pair<std::uint64_t, ForkPool::Job>>;
  std::size_t next = 0;
  const auto next_trial = [&]() -> Numbered {
    if (next == omissions.size()) return std::nullopt;
    const std::size_t i = next++;
    return std::pair(i, variant_job(systems, omissions[i].run, failure));
  };
  std::set<std::size_t> endings;  // of the failure
  const auto judge = [&](std::uint64_t i, const JobEnd& end) {
    const RunOutcome outcome = outcome_of(end);
    if (!outcome.verdict.empty() && !outcome.fails_like(failure) &&
        outcome.events <= kCompleteTraceEventsMax)
      endings.insert(i);
  };
  ForkPool({.jobs = jobs}).run(next_trial, judge, must_stop, [] {});
  const auto source = [&]() -> Numbered {
    if (endings.empty()) return std::nullopt;
    const std::size_t i = endings.extract(endings.begin()).value();
    return std::pair(i, recording_job(systems, omissions[i].run, folder(i)));
  };
  std::vector<reports::Contrast> contrasts;
  const auto sink = [&](std::uint64_t i, const JobEnd&) {
    if (const auto files = reports::load_run_files(folder(i))) {
      contrasts.push_back(reports::contrast_of(files.value(), omissions[i].fault));
      records_max = std::max(records_max, files.value().trace.total);
    }
    std::error_code ignored;
    std::filesystem::remove_all(folder(i), ignored);
  };
  ForkPool({.jobs = jobs}).run(source, sink, must_stop, [] {});
  return contrasts;
}

}  // namespace

Result<ChainOfCauses> find_chain_of_causes(const Systems& systems, const RunFile& run,
                                           const RunOutcome& outcome, unsigned jobs,
                                           const std::function<bool()>& must_stop) {
  const TemporaryFolder scratch;
  if (!scratch.path()) return scratch.path().error();
  Recording recording = complete_recording(systems, run, *scratch.path());
  if (outcome.events > kCompleteTraceEventsMax)
    recording.request.trace.keep = sim::TraceMemory::Keep::kLast;
  if (const auto recorded = record_run(recording); !recorded) return recorded.error();
  auto files = reports::load_run_files(*scratch.path());
  if (!files) return Error{Errc::kIo, files.problem().text()};
  return find_chain_of_causes(systems, run, outcome, jobs, std::move(files.value()), must_stop);
}

Result<ChainOfCauses> find_chain_of_causes(const Systems& systems, const RunFile& run,
                                           const RunOutcome& outcome, unsigned jobs,
                                           reports::RunFiles files,
                                           const std::function<bool()>& must_stop) {
  const TemporaryFolder scratch;
  if (!scratch.path()) return scratch.path().error();
  ChainOfCauses chain{.records_max = files.trace.total};
  if (outcome.events <= kCompleteTraceEventsMax) {
    RunFile bounded = run;
    drop_unused_operations(bounded, outcome);
    const std::vector<Omission> omissions = omissions_of(bounded, outcome.at, chain.records_max);
    chain.story =
        reports::story_of(files, find_contrasts(systems, omissions, outcome, jobs, *scratch.path(),
                                                must_stop, chain.records_max));
  }
  chain.trace = std::move(files.trace);
  return chain;
}

}  // namespace plumbline::scenarios
