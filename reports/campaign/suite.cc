#include "reports/campaign/suite.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "reports/campaign/traits.h"
#include "reports/json_fields.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kStacksBytesMax = 10'000;

constexpr std::size_t kOddLinesNamed = 5;

bool comes_before(const SeedLine& a, const SeedLine& b) {
  return std::tie(a.seed, a.scenario, a.future) < std::tie(b.seed, b.scenario, b.future);
}

OutcomeCounts outcomes_in(const Json& object) {
  return {.ok = count_in(object, "ok"),
          .fail = count_in(object, "fail"),
          .unknown = count_in(object, "unknown")};
}

void add(OutcomeCounts& to, const OutcomeCounts& more) {
  to.ok += more.ok;
  to.fail += more.fail;
  to.unknown += more.unknown;
}

// Adds line after line; finish() brings what depends on all of them into order.
class Collector {
 public:
  explicit Collector(const SuiteOptions& options) {
    for (const KnownProbe& probe : options.probes) {
      summary_.probes[probe.name].required |= probe.required;
    }
  }

  void line(std::string_view text, std::size_t number, bool ended) {
    const Json json = parsed(std::string(text));
    if (json.is_discarded()) {
      return ended ? odd(number, "is not JSON") : torn(number);
    }
    if (text_in(json, "type") != "seed") return;
    const auto verdict = seed_verdict_named(text_in(json, "verdict"));
    const auto seed = seed_in(json, "seed");
    if (!verdict) return odd(number, "has an unknown verdict");
    if (!seed) return odd(number, "has no seed");
    if (*verdict == SeedVerdict::kInfrastructure) {
      stopped_.emplace_back(json, *seed);
    } else if (is_new(json, *seed)) {
      record(json, seed_line(json, *seed, *verdict));
    }
  }

  SuiteSummary finish() && {
    // Whom the machine stopped is run again by the next campaign into the same directory.
    for (const auto& [json, seed] : stopped_) {
      if (!hashes_.try_emplace(run_key(json)).second) continue;
      record(json, seed_line(json, seed, SeedVerdict::kInfrastructure));
    }
    if (odd_lines_ > kOddLinesNamed) {
      note(fmt::format("{} more lines are not records of seeds", odd_lines_ - kOddLinesNamed));
    }
    if (odd_lines_ > 0) {
      summary_.gaps.push_back({Gap::Kind::kDamagedResults,
                               "a damaged line of results.jsonl may have been a failure; delete "
                               "it, and repeat the campaign's command"});
    }
    if (!summary_.faults_impossible.empty()) {
      note(fmt::format("not tested, because the cluster cannot make these faults: {}",
                       fmt::join(summary_.faults_impossible, ", ")));
    }
    for (const auto& [shape, caution] : cautions_) {
      note(fmt::format("{} ({}, first {} of {})", caution.text, counted(caution.seeds, "seed"),
                       seed_text(caution.first.seed), caution.first.scenario));
    }
    for (const auto& [scenario, pass] : first_passes_) {
      note(fmt::format("seed {} of {} {}", seed_text(pass.first.seed), scenario, pass.text));
      summary_.plain_notes.insert(summary_.notes.back());
    }
    if (repeated_ > 0) note(counted(repeated_, "repeated record") + " counted once");
    std::sort(summary_.seeds.begin(), summary_.seeds.end(), [](const auto& a, const auto& b) {
      return std::tie(a.scenario, a.seed, a.future) < std::tie(b.scenario, b.seed, b.future);
    });
    for (auto& [key, cluster] : clusters_) {
      cluster.traits = distinguishing_traits(failing_traits_[key], passing_traits_);
      if (cluster.verdict == SeedVerdict::kLiveness) {
        cluster.frequent_faults = frequent_faults(failing_traits_[key], cluster.traits);
      }
      summary_.clusters.push_back(std::move(cluster));
    }
    std::stable_sort(summary_.clusters.begin(), summary_.clusters.end(),
                     [](const Cluster& a, const Cluster& b) {
                       return std::tie(a.verdict, b.count, a.signature) <
                              std::tie(b.verdict, a.count, b.signature);
                     });
    return std::move(summary_);
  }

 private:
  using ClusterKey = std::tuple<SeedVerdict, std::string, std::string>;

  struct Remark {
    std::string text;  // of the first seed
    SeedLine first;
    std::uint64_t seeds = 0;
  };

  void note(std::string text) { summary_.notes.push_back(std::move(text)); }

  void odd(std::size_t number, std::string_view what) {
    if (++odd_lines_ <= kOddLinesNamed) {
      note(fmt::format("line {} of the results {} and is left out", number, what));
    }
  }

  void torn(std::size_t number) {
    note(fmt::format("the last line of the results (line {}) is incomplete and is left out",
                     number));
  }

  static SeedLine seed_line(const Json& json, std::uint64_t seed, SeedVerdict verdict) {
    return {.scenario = text_in(json, "scenario"),
            .seed = seed,
            .verdict = verdict,
            .cpu_us = count_in(json, "cpu_us"),
            .virtual_ms = count_in(json, "virtual_ms"),
            .events = count_in(json, "events"),
            .run = text_in(json, "run"),
            .replay = text_in(json, "replay"),
            .future = text_in(json, "future"),
            .build = text_in(json, "build")};
  }

  bool is_new(const Json& json, std::uint64_t seed) {
    const std::string hash = text_in(json, "trace_hash");
    const auto [known, inserted] = hashes_.try_emplace(run_key(json), hash);
    if (inserted) return true;
    ++repeated_;
    if (known->second != hash && !hash.empty() && !known->second.empty()) {
      conflict(json, seed, known->second, hash);
    }
    return false;
  }

  void conflict(const Json& json, std::uint64_t seed, const std::string& one,
                const std::string& other) {
    const auto [low, high] = std::minmax(one, other);
    Json told = json;
    told["property"] = "determinism";
    told["signature"] = "nondeterminism/conflicting-records";
    for (const char* const name : {"identity", "former_identity", "stacks"}) told.erase(name);
    told["sentence"] = fmt::format(
        "two records of seed {} of one build have the trace hashes {} "
        "and {}",
        seed_text(seed), low, high);
    cluster(told, seed_line(told, seed, SeedVerdict::kNondeterminism));
    note(text_in(told, "sentence"));
  }

  void record(const Json& json, SeedLine line) {
    ++count_of(summary_.verdicts, line.verdict);
    ++count_of(summary_.scenarios[line.scenario], line.verdict);
    summary_.events += line.events;
    summary_.virtual_ms += line.virtual_ms;
    summary_.cpu_us += line.cpu_us;
    add(summary_.operations, outcomes_in(json));
    if (const std::string build = text_in(json, "build"); !build.empty()) {
      summary_.builds.insert(build);
    }
    functions(json);
    faults(json, line);
    add_first_writes(json, summary_.first_writes);
    probes(json);
    cautions(json, line);
    if (line.verdict == SeedVerdict::kPass || is_failure(line.verdict)) gaps(json, line);
    if (json.contains("messages")) summary_.traffic[line.scenario].add(json);
    add_up(member(json, "excuses"), summary_.excuses);
    add_up(member(json, "cautions"), summary_.cautions);
    add_up(member(json, "skipped"), summary_.skipped);
    if (line.verdict == SeedVerdict::kPass) {
      passing_traits_[line.scenario].add(json);
      keep_first_pass(json, line);
      for (const std::string& name : texts_in(member(json, "checks"))) ++summary_.checks[name];
    } else {
      cluster(json, line);
    }
    summary_.properties.add(json);
    if (json.contains("further_failures")) further_failures(json, line.seed);
    summary_.seeds.push_back(std::move(line));
  }

  // The sentence of a pass says what the seed has tested. A real run has no events, and has
  // printed its sentence already.
  void keep_first_pass(const Json& json, const SeedLine& line) {
    std::string sentence = text_in(json, "sentence");
    if (sentence.empty() || line.events == 0) return;
    const auto known = first_passes_.find(line.scenario);
    if (known == first_passes_.end() || comes_before(line, known->second.first))
      first_passes_[line.scenario] = {std::move(sentence), line};
  }

  // Each counts for its group as if it were the verdict of the seed.
  void further_failures(Json json, std::uint64_t seed) {
    const Json all = member(json, "further_failures");
    for (const char* name : {"further_failures", "stacks"}) json.erase(name);
    for (const Json& failure : all) {
      if (!failure.is_object()) continue;
      json.erase("former_identity");
      json.update(failure);
      cluster(json, seed_line(json, seed, SeedVerdict::kViolation));
    }
  }

  // Cautions that begin with the same words are one. Numbers, and so nodes, do not count.
  void cautions(const Json& json, const SeedLine& line) {
    constexpr std::size_t kLettersCompared = 40;
    std::set<std::string> shapes_of_seed;
    for (const Json& text : member(json, "notes")) {
      if (!text.is_string()) continue;
      std::string shape = text.get<std::string>();
      std::erase_if(shape, [](char c) { return c < 'a' || c > 'z'; });
      shape = shape.substr(0, kLettersCompared);
      if (!shapes_of_seed.insert(shape).second) continue;
      Remark& caution = cautions_[shape];
      if (caution.seeds++ == 0 || comes_before(line, caution.first))
        caution = {text.get<std::string>(), line, caution.seeds};
    }
  }

  void gaps(const Json& json, const SeedLine& line) {
    for (const Json& one : member(json, "gaps")) {
      const std::optional<Gap::Kind> kind = gap_kind_named(text_in(one, "kind"));
      if (!kind) continue;
      const Gap gap{*kind, text_in(one, "text"), text_in(one, "subject")};
      GapOfRuns& known = summary_.gaps_of_runs[line.scenario][{gap.kind, gap.subject}];
      // The order of the lines must not decide which text is shown.
      if (known.seeds++ == 0 || gap.text < known.gap.text) known.gap = gap;
    }
  }

  void functions(const Json& json) {
    for (const auto& [name, counts] : member(json, "functions").items()) {
      add(summary_.functions[name], outcomes_in(counts));
    }
  }

  void faults(const Json& json, const SeedLine& line) {
    bool struck_any = false;
    for (const auto& [kind, counts] : member(json, "faults").items()) {
      FaultCounts& total = summary_.faults[kind];
      const std::uint64_t struck = count_in(counts, "struck");
      total.struck += struck;
      total.drawn += count_in(counts, "drawn");
      if (struck == 0) continue;
      struck_any = true;
      ++total.seeds_struck;
      matrix(line, kind);
    }
    if (!struck_any) matrix(line, std::string(kNoFault));
    for (const std::string& kind : texts_in(member(json, "faults_impossible")))
      summary_.faults_impossible.insert(kind);
  }

  void matrix(const SeedLine& line, const std::string& kind) {
    MatrixCell& cell = summary_.matrix[line.scenario][kind];
    ++cell.seeds;
    if (is_failure(line.verdict)) ++cell.failures;
    if (line.verdict == SeedVerdict::kIndeterminate) ++cell.indeterminate;
  }

  static void add_up(const Json& counts, std::map<std::string, std::uint64_t>& sums) {
    for (const auto& [name, field] : counts.items()) sums[name] += count_in(counts, name.c_str());
  }

  void probes(const Json& json) {
    const Json& reached = member(json, "probes");
    for (const auto& [name, field] : reached.items()) {
      const std::uint64_t hits = count_in(reached, name.c_str());
      ProbeCounts& counts = summary_.probes[name];
      counts.hits += hits;
      if (hits > 0) ++counts.seeds;
      if (member(json, "triggers").contains(name)) ++counts.seeds_with_fault;
    }
  }

  void cluster(const Json& json, const SeedLine& line) {
    std::string signature = text_in(json, "signature");
    if (signature.empty()) signature = text_in(json, "property");
    if (signature.empty()) signature = look_of(line.verdict).name;
    const ClusterKey key{line.verdict, signature, text_in(json, "identity")};
    Cluster& cluster = clusters_[key];
    cluster.identity = text_in(json, "identity");
    if (const std::string former = text_in(json, "former_identity"); !former.empty())
      cluster.former_identities.insert(former);
    cluster.scenarios.insert(line.scenario);
    cluster.verdict = line.verdict;
    cluster.signature = signature;
    ++cluster.count;
    failing_traits_[key].add(json);
    auto& examples = cluster.examples;
    if (examples.empty() || comes_before(line, examples.front())) {
      cluster.property = text_in(json, "property");
      cluster.sentence = text_in(json, "sentence");
      cluster.stacks = text_in(json, "stacks").substr(0, kStacksBytesMax);
    }
    examples.insert(std::upper_bound(examples.begin(), examples.end(), line, comes_before), line);
    if (examples.size() > kExamplesPerCluster) examples.pop_back();
  }

  SuiteSummary summary_;
  std::map<ClusterKey, Cluster> clusters_;
  std::map<std::string, Remark> cautions_;
  std::map<std::string, Remark> first_passes_;  // by scenario
  std::map<ClusterKey, TraitCounts> failing_traits_;
  std::map<std::string, TraitCounts> passing_traits_;  // by scenario
  std::map<std::string, std::string> hashes_;
  std::vector<std::pair<Json, std::uint64_t>> stopped_;
  std::size_t odd_lines_ = 0;
  std::uint64_t repeated_ = 0;
};

}  // namespace

std::uint64_t total_of(const VerdictCounts& counts) {
  std::uint64_t total = 0;
  for (const std::uint64_t count : counts) total += count;
  return total;
}

std::string run_key(const Json& line) {
  return fmt::format("{}\n{:016x}\n{}\n{}\n{}\n{}", text_in(line, "scenario"),
                     seed_in(line, "seed").value_or(0), text_in(line, "future"),
                     text_in(line, "scenario_hash"), text_in(line, "plant"),
                     text_in(line, "build"));
}

std::string Cluster::shape() const {
  const std::string prefix = std::string(look_of(verdict).name) + "/";
  const std::string rest = signature.substr(signature.starts_with(prefix) ? prefix.size() : 0);
  return rest.substr(0, rest.find_last_not_of(' ') + 1);
}

double SuiteSummary::seeds_per_cpu_second() const {
  return cpu_us == 0 ? 0.0 : static_cast<double>(total()) * 1e6 / static_cast<double>(cpu_us);
}

std::string SuiteSummary::describe_size() const {
  const std::string seeds = counted(total(), seed_noun());
  if (crash_points) return seeds;
  // Real runs have no events and no simulated time.
  if (events == 0 && operations.total() > 0)
    return seeds + ", " + counted(operations.total(), "operation");
  const bool is_of_command = events > 0 && functions.empty();
  return fmt::format("{}, {}{:.1f} seeds per processor second", seeds,
                     is_of_command ? "" : fmt::format("{:.2f} simulated hours, ", virtual_hours()),
                     seeds_per_cpu_second());
}

std::vector<std::string> SuiteSummary::probes_never_reached() const {
  std::vector<std::string> names;
  for (const auto& [name, counts] : probes) {
    if (counts.hits == 0) names.push_back(name);
  }
  return names;
}

std::string SuiteSummary::describe_excuses() const {
  if (excuses.empty() && skipped.empty()) return "";
  const auto sum_of = [](const auto& counts) {
    std::uint64_t sum = 0;
    for (const auto& [name, count] : counts) sum += count;
    return with_commas(sum);
  };
  return "Expected errors: " + sum_of(excuses) + ". Checks skipped: " + sum_of(skipped) + ".";
}

std::vector<std::string> SuiteSummary::lacking_probes() const {
  std::vector<std::string> names = probes_never_reached();
  std::erase_if(names, [this](const std::string& name) {
    const ProbeCounts& probe = probes.at(name);
    return !probe.required || probe.chances.value_or(total()) < kProbesRequiredFrom;
  });
  return names;
}

std::uint64_t SuiteSummary::failures() const {
  std::uint64_t failed = 0;
  for (const SeedVerdict verdict : kAllSeedVerdicts) {
    if (is_failure(verdict)) failed += count_of(verdicts, verdict);
  }
  return failed;
}

std::string SuiteSummary::accepted_until(const Cluster& cluster) const {
  const auto found = std::ranges::find(tracked, cluster.key(), &TrackedFailure::identity);
  return found == tracked.end() ? "" : found->accepted_until;
}

std::string SuiteSummary::status_of(const Cluster& cluster) const {
  std::string status(cluster.status());
  const std::string until = accepted_until(cluster);
  if (until.empty()) return status;
  return status + (status.empty() ? "" : ", ") + "accepted until " + until;
}

std::optional<SeedVerdict> SuiteSummary::worst_open_failure() const {
  std::set<SeedVerdict> open;
  for (const Cluster& cluster : clusters) {
    if (is_failure(cluster.verdict) && accepted_until(cluster).empty())
      open.insert(cluster.verdict);
  }
  for (const TrackedFailure& failure : tracked) {
    if (failure.fails_now() && failure.accepted_until.empty()) open.insert(failure.verdict);
  }
  return open.empty() ? std::nullopt : std::optional(*open.begin());
}

std::vector<const SeedLine*> SuiteSummary::slowest(std::size_t how_many) const {
  std::vector<const SeedLine*> ranked;
  for (const SeedLine& line : seeds) ranked.push_back(&line);
  std::stable_sort(ranked.begin(), ranked.end(),
                   [](const auto* a, const auto* b) { return a->cpu_us > b->cpu_us; });
  ranked.resize(std::min(how_many, ranked.size()));
  return ranked;
}

SuiteSummary summarize(std::string_view results, const SuiteOptions& options) {
  Collector collector(options);
  for (std::size_t number = 1; !results.empty(); ++number) {
    const std::size_t end = results.find('\n');
    const bool ended = end != std::string_view::npos;
    const std::string_view line = results.substr(0, end);
    if (!line.empty()) collector.line(line, number, ended);
    results.remove_prefix(ended ? end + 1 : results.size());
  }
  return std::move(collector).finish();
}

checker::Result<SuiteSummary> read_suite(const std::string& results_path,
                                         const SuiteOptions& options) {
  const auto content = file_content(results_path);
  if (!content) {
    return checker::Problem{.kind = checker::Problem::Kind::kIo,
                            .file = results_path,
                            .reason = "the results cannot be read"};
  }
  return summarize(*content, options);
}

}  // namespace plumbline::reports
