#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/history/result.h"
#include "reports/campaign/first_writes.h"
#include "reports/campaign/gap.h"
#include "reports/campaign/properties.h"
#include "reports/campaign/seed_verdict.h"
#include "reports/campaign/share.h"
#include "reports/campaign/tracked_failure.h"
#include "reports/campaign/traffic.h"

namespace plumbline::reports {

using VerdictCounts = std::array<std::uint64_t, kSeedVerdicts>;

inline std::uint64_t& count_of(VerdictCounts& counts, SeedVerdict verdict) {
  return counts[static_cast<std::size_t>(verdict)];
}
inline std::uint64_t count_of(const VerdictCounts& counts, SeedVerdict verdict) {
  return counts[static_cast<std::size_t>(verdict)];
}
std::uint64_t total_of(const VerdictCounts& counts);

struct OutcomeCounts {
  std::uint64_t ok = 0;
  std::uint64_t fail = 0;
  std::uint64_t unknown = 0;

  std::uint64_t total() const { return ok + fail + unknown; }
};

struct FaultCounts {
  std::uint64_t struck = 0;
  std::uint64_t drawn = 0;
  std::uint64_t seeds_struck = 0;
};

struct ProbeCounts {
  std::uint64_t hits = 0;
  std::uint64_t seeds = 0;
  bool required = false;
  std::optional<std::uint64_t> chances = {};  // Seeds that ought to reach it; by default, all.
  std::uint64_t seeds_with_fault = 0;         // In these, it triggered a fault.
};

// One seed, as far as its place in a ranking or a block needs it.
struct SeedLine {
  std::string scenario;
  std::uint64_t seed = 0;
  SeedVerdict verdict = SeedVerdict::kPass;
  std::uint64_t cpu_us = 0;
  std::uint64_t virtual_ms = 0;
  std::uint64_t events = 0;
  std::string run;
  std::string replay;
  std::string future;  // Empty unless the run continues under another seed.
  std::string build;
};

// Something that the seeds of a cluster have and passing seeds of the same scenarios mostly lack.
struct Trait {
  std::string name;  // "fault kill", "option pre_vote=0", "probe log.torn_tail"
  Share failing;
  Share passing;

  // "fault kill (12 of 12; passing seeds: 31.0 %)"
  std::string text() const;
};

// Seeds whose failures have the same signature and identity. The lowest seed describes the group,
// so that the order of the workers and of merged shards makes no difference.
struct Cluster {
  SeedVerdict verdict = SeedVerdict::kViolation;
  std::string signature;
  std::string property;
  std::string sentence;
  std::uint64_t count = 0;
  std::vector<SeedLine> examples;  // The lowest seeds, at most kExamplesPerCluster; never empty.
  std::vector<Trait> traits;       // The greatest difference first.
  std::optional<bool> is_new;      // Whether the baseline lacks it; nothing without a baseline.
  std::string portable_replay;     // Works on another machine; empty when it is not known.
  // Of liveness failures without a fault among their traits: "kill (9 of 12), pause (5 of 12)".
  std::string frequent_faults = {};
  std::string identity = {};  // Empty in results from before 0.4.0.
  std::set<std::string> scenarios = {};
  bool is_back = false;  // It was fixed, and is not new.
  // The folder of the first seed after shrinking, with its chain of causes; empty if there is none.
  std::string explained_run = {};
  std::string preemptions = {};  // where that run has them: "at add (server+0x11a9)"
  std::string stacks = {};       // A few lines, of its first seed.
  std::set<std::string> former_identities = {};  // Of its seeds, as earlier releases had them.
  std::string replay_by_seed = {};  // Needs no file of the run; empty if there is no such command.

  const std::string& key() const { return identity.empty() ? signature : identity; }
  const SeedLine& first() const { return examples.front(); }
  // The signature without the verdict that it begins with.
  std::string shape() const;
  // "new", "known", "back again", or empty without a baseline or a ledger.
  std::string_view status() const {
    if (!is_new) return "";
    return name_of(*is_new ? Standing::kNew : is_back ? Standing::kBackAgain : Standing::kKnown);
  }
};
inline constexpr std::size_t kExamplesPerCluster = 4;

struct MatrixCell {
  std::uint64_t seeds = 0;
  std::uint64_t failures = 0;
  std::uint64_t indeterminate = 0;
};

struct GapOfRuns {
  Gap gap;
  std::uint64_t seeds = 0;  // the judged ones that have it
};

// A kind of fault that the user has named, and then the kinds that may be made in its place.
using NamedFault = std::vector<std::string>;
// The scenarios that need a judged seed, each with the faults that must strike in one.
using Demands = std::map<std::string, std::vector<NamedFault>>;

// Everything that a suite's reports tell, added up from results.jsonl and nothing else.
struct SuiteSummary {
  VerdictCounts verdicts{};
  std::map<std::string, VerdictCounts> scenarios;
  std::vector<Cluster> clusters;  // The worst verdict first, then the most frequent.
  std::map<std::string, OutcomeCounts> functions;
  std::map<std::string, FaultCounts> faults;
  std::set<std::string> faults_impossible;
  FirstWritesByKind first_writes;
  std::map<std::string, ProbeCounts> probes;
  // By scenario and fault kind that struck; kNoFault for seeds in which none did.
  std::map<std::string, std::map<std::string, MatrixCell>> matrix;
  std::vector<SeedLine> seeds;  // All, ordered by scenario and seed.
  std::set<std::string> builds;
  OutcomeCounts operations;
  std::uint64_t events = 0;
  std::uint64_t virtual_ms = 0;
  std::uint64_t cpu_us = 0;
  std::vector<std::string> notes;  // What a reader must know about the input: torn, odd, repeated.
  std::vector<std::string> gone;   // Signatures of the earlier failures that are fixed now.
  // `scenarios` added up by store. Empty unless a campaign has tested all stores.
  std::map<std::string, VerdictCounts> stores;
  // How often the judges used each excuse, and skipped each check.
  std::map<std::string, std::uint64_t> excuses;
  std::map<std::string, std::uint64_t> skipped;
  Occasion occasion = {};
  // See tracking.h.
  std::vector<TrackedFailure> tracked = {};
  bool has_memory = false;
  std::map<std::string, Traffic> traffic = {};  // By scenario, for those of programs.
  std::string folder = {};                      // The output directory, as its commands name it.
  // For the ledger: when the campaign began, and the last day of each identity in --accept.
  std::string time = {};
  std::map<std::string, std::string> acceptances = {};
  std::map<std::string, std::uint64_t> cautions = {};  // see checker::CheckResult::cautions
  std::optional<Share> crash_points = {};  // of `plumbline crash`, whose seeds are disks
  Properties properties = {};
  // -- For gaps_of().
  bool lacks_shards = false;   // of a campaign in several, one is missing or has not finished
  std::vector<Gap> gaps = {};  // that need no judgement, such as a missing shard
  // By scenario, and then by kind and subject.
  std::map<std::string, std::map<std::pair<Gap::Kind, std::string>, GapOfRuns>> gaps_of_runs = {};
  Demands demands = {};
  std::map<std::string, Share> crash_groups = {};  // by scenario: those with a checked point
  // -- For tested.h.
  std::map<std::string, std::uint64_t> checks = {};  // how many seeds have passed each
  std::set<std::string> known_scenarios = {};  // of the campaigns, whether they have run or not
  std::set<std::string> known_faults = {};     // the kinds that those scenarios could have had
  bool fails_calls = false;                    // at the crash points, in place of losses of power
  std::set<std::string> plain_notes = {};      // those of `notes` that warn of nothing

  // The rows of a report that has only one table of verdicts, and the heading of their names.
  const std::map<std::string, VerdictCounts>& rows() const {
    return stores.empty() ? scenarios : stores;
  }
  std::string_view row_heading() const { return stores.empty() ? "scenario" : "store"; }
  std::string_view seed_noun() const { return crash_points ? "disk" : "seed"; }

  std::uint64_t total() const { return total_of(verdicts); }
  // "5 seeds, 0.04 simulated hours, 8.1 seeds per processor second", as far as the mode has them.
  std::string describe_size() const;
  double virtual_hours() const { return static_cast<double>(virtual_ms) / 3'600'000.0; }
  double seeds_per_cpu_second() const;  // 0 when no processor time is known.
  std::vector<std::string> probes_never_reached() const;
  // A sentence with the sums of `excuses` and `skipped`. Empty if there are none.
  std::string describe_excuses() const;
  // The required probes that were not reached, although enough seeds ran.
  std::vector<std::string> lacking_probes() const;
  std::uint64_t failures() const;  // Seeds for which is_failure() holds.
  // Empty unless the failure is accepted.
  std::string accepted_until(const Cluster& cluster) const;
  // Cluster::status(), and until when it is accepted.
  std::string status_of(const Cluster& cluster) const;
  // The worst verdict among the failures of seeds and of retests that are not accepted.
  std::optional<SeedVerdict> worst_open_failure() const;
  std::vector<const SeedLine*> slowest(std::size_t how_many) const;
};
inline constexpr std::uint64_t kProbesRequiredFrom = 1'000;  // seeds
inline constexpr std::string_view kNoFault = "(none struck)";

struct KnownProbe {
  std::string name;
  bool required = false;
};

struct SuiteOptions {
  // Probes that the program could reach, so that those never reached are told. A probe that a line
  // names with a count of 0 is known as well.
  std::vector<KnownProbe> probes;
};

// Whether SeedLine::run lies below the output directory. Results may come from another machine.
inline bool is_run_folder(std::string_view run) {
  return run.starts_with("runs/") && run.find("..") == std::string_view::npos;
}

// What makes two lines of results.jsonl records of one run: scenario, seed, future, plant, build.
std::string run_key(const Json& line);

// A torn last line (the program was killed while writing it) is left out and noted; so is any line
// that is no record of a seed. A seed that appears twice counts once, and two different trace
// hashes of it are a cluster of nondeterminism.
SuiteSummary summarize(std::string_view results, const SuiteOptions& options = {});
checker::Result<SuiteSummary> read_suite(const std::string& results_path,
                                         const SuiteOptions& options = {});

// The signatures of the clusters in the suite.json of an earlier campaign.
checker::Result<std::set<std::string>> read_baseline(const std::string& path);
// Marks the clusters as new or known, and lists the signatures that no seed has. Reports use
// track_failures() instead, which claims less.
void compare_with_baseline(const std::set<std::string>& baseline, SuiteSummary& summary);

}  // namespace plumbline::reports
