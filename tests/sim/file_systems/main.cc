// crash_oracle [--sequences N] [--failing N] [--first SEED] [--runs N] [CALLS]
// Fails if ext4 or XFS leaves a state after a loss of power that the simulated disk cannot leave.
// With CALLS, it runs only that sequence, and prints all states. See README.md.

#include <fcntl.h>
#include <fmt/format.h>
#include <sched.h>
#include <sys/mount.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "nodes/base/hash.h"
#include "sim/linux/hosts/trial_boot.h"
#include "sim/linux/supervisor/supervisor.h"
#include "tests/sim/file_systems/outcomes.h"
#include "tests/sim/file_systems/sequences.h"

namespace plumbline::oracle {
namespace {

constexpr int kSkipped = 77;

// A seeded sequence for which the model has more states is replaced by the next one.
constexpr int kVisitsOfSeeded = 10'000;
constexpr int kVisitsOfFixed = 10'000'000;

struct Trial {
  Sequence sequence;
  ModelOutcomes model;
  std::map<RealOutcome, std::string> real = {};  // each with the first run that gave it
};

// Empty if nothing is missing. The mounts of this process then end with it.
std::string prepare_machine() {
  if (::unshare(CLONE_NEWNS) != 0 || ::mount("", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
    return "real file systems need root";
  if (Descriptor(::open("/dev/loop-control", O_RDWR)).get() < 0)
    return "real file systems need loop devices";
  if (Descriptor(::open("/dev/fuse", O_RDWR)).get() < 0)
    return "the device of the real file systems needs /dev/fuse";
  return hosts::probe_hosts().remedy;
}

// The first run has the calls as they are. Each other adds different calls of the kernel, and lets
// the device keep different sectors.
void run_on(const std::string& type, std::vector<Trial>& trials, int runs) {
  RealFileSystem real(type);
  for (Trial& trial : trials) {
    const Calls& given = trial.sequence.calls;
    for (int run = 0; run < runs; ++run) {
      const std::uint64_t seed = run == 0 ? 0 : hash_bytes(join_calls(given), run);
      const Calls calls = run == 0 ? given : add_kernel_calls(given, seed);
      trial.real.emplace(real.crash_after(calls, seed),
                         fmt::format("on {}: {}", type, join_calls(calls)));
    }
  }
}

// Returns what is wrong with the model.
std::string compare(const Trial& trial) {
  const auto& [sequence, model, real] = trial;
  std::string text = model.is_complete ? "" : "  the model has too many states; write less\n";
  std::map<RealOutcome, std::string> needed = real;
  const RealOutcome known{model.failures, sequence.known};
  if (!known.state.empty()) needed.emplace(known, "in an earlier real run");
  if (sequence.must_show && !real.contains(known))
    text += fmt::format("  no real run has left {}\n", known.state);
  for (const auto& [outcome, origin] : needed) {
    const auto states = model.states.find(outcome.failures);
    if (states == model.states.end()) {
      text += fmt::format("  {}\n    real failures: {}\n    simulated: {}\n", origin,
                          outcome.failures, model.failures);
    } else if (!states->second.contains(outcome.state)) {
      text += fmt::format("  {}\n    real:    {}\n    nearest: {}\n", origin, outcome.state,
                          nearest_to(outcome.state, states->second));
    }
  }
  for (const State& state : model.states.at(model.failures)) {
    if ((sequence.has_no_other && state != sequence.known) ||
        (!state.empty() && state == sequence.impossible))
      text += fmt::format("  the model leaves what no real file system can: {}\n", state);
  }
  return text;
}

// The counts leave out the runs in which a failing call has succeeded, but the comparison does not.
bool judge(const std::string& title, std::span<const Trial> trials) {
  std::size_t failed = 0, real = 0, model = 0, both = 0, equal = 0, spared = 0;
  for (const Trial& trial : trials) {
    const std::string& failures = trial.model.failures;
    const std::set<State>& states = trial.model.states.at(failures);
    const auto is_real = [&](const State& state) { return trial.real.contains({failures, state}); };
    const auto count = std::ranges::count_if(
        trial.real, [&](const auto& one) { return one.first.failures == failures; });
    real += count;
    spared += count == 0 ? 1 : 0;
    model += states.size();
    both += std::ranges::count_if(states, is_real);
    equal += std::ranges::all_of(states, is_real) ? 1 : 0;
    const std::string problems = compare(trial);
    if (problems.empty()) continue;
    ++failed;
    fmt::print("FAILED {}\n{}", join_calls(trial.sequence.calls), problems);
  }
  fmt::print(
      "{} of {} {} failed. States: {} only real, {} in both, {} only in the model. {} sequences "
      "have none of the last kind.\n",
      failed, trials.size(), title, real - both, both, model - both, equal);
  if (spared > 0) fmt::print("In {} of them, no real run had the model's failures.\n", spared);
  return failed == 0;
}

Trial begin_trial(const Sequence& sequence, int visits_max) {
  Calls calls = sequence.calls;
  std::erase_if(calls, is_of_kernel);
  return {sequence, crash_model_after(calls, visits_max)};
}

// The model comes first, because a host would copy the real mounts, and so keep them in use.
void run_on_all(std::vector<Trial>& trials, int runs) {
  for (const char* type : {"ext4", "xfs"}) run_on(type, trials, runs);
}

bool test_given(const Calls& calls, int runs) {
  std::vector<Trial> trials = {begin_trial({calls}, kVisitsOfFixed)};
  run_on_all(trials, runs);
  const Trial& trial = trials.front();
  for (const auto& [failures, states] : trial.model.states) {
    fmt::print("{}", failures);
    for (const State& state : states)
      fmt::print("{} {}\n", trial.real.contains({failures, state}) ? "both: " : "model:", state);
  }
  return judge("given sequences", trials);
}

void add_seeded(std::vector<Trial>& trials, int first_seed, int count, bool has_failures) {
  int seed = first_seed;
  for (const std::size_t end = trials.size() + count; trials.size() < end; ++seed) {
    const Calls calls = has_failures ? generate_failing_calls(seed) : generate_calls(seed);
    Trial trial = begin_trial({calls}, kVisitsOfSeeded);
    if (trial.model.is_complete && trial.model.has_failed_sync == has_failures)
      trials.push_back(std::move(trial));
  }
  if (count == 0) return;
  fmt::print("{} of the seeds {} to {} have too many states to list{}.\n",
             seed - first_seed - count, first_seed, seed - 1,
             has_failures ? ", or no page for their failing sync" : "");
}

bool test_many(int first_seed, int count, int failing, int runs) {
  std::vector<Trial> trials;
  for (const Sequence& one : known_sequences()) trials.push_back(begin_trial(one, kVisitsOfFixed));
  const std::size_t fixed = trials.size();
  add_seeded(trials, first_seed, count, /*has_failures=*/false);
  add_seeded(trials, first_seed, failing, /*has_failures=*/true);
  run_on_all(trials, runs);
  const std::span<const Trial> all = trials;
  bool has_passed = judge("fixed sequences", all.first(fixed));
  has_passed &= judge("seeded sequences", all.subspan(fixed, count));
  return judge("sequences with a failed sync", all.last(failing)) && has_passed;
}

int run(const std::map<std::string, int>& flags, const Calls& given) {
  if (const std::string lack = prepare_machine(); !lack.empty()) {
    fmt::print("skipped: {}\n", lack);
    return kSkipped;
  }
  const int runs = flags.at("--runs");
  const bool has_passed = given.empty() ? test_many(flags.at("--first"), flags.at("--sequences"),
                                                    flags.at("--failing"), runs)
                                        : test_given(given, runs);
  return has_passed ? 0 : 1;
}

}  // namespace
}  // namespace plumbline::oracle

int main(int argc, char** argv) try {
  using namespace plumbline::oracle;
  if (argc > 1 && argv[1] == plumbline::supervisor::kSuperviseHostsCommand)
    return plumbline::supervisor::supervise_hosts();
  if (argc == 4 && argv[1] == kPerformCommand)
    return perform_on_host(argv[2], split_calls(argv[3]));
  std::map<std::string, int> flags = {
      {"--sequences", 10}, {"--failing", 5}, {"--first", 1}, {"--runs", 4}};
  int next = 1;
  for (; next + 1 < argc && flags.contains(argv[next]); next += 2)
    flags[argv[next]] = std::stoi(argv[next + 1]);
  return run(flags, split_calls(next < argc ? argv[next] : ""));
} catch (const std::exception& error) {
  std::fprintf(stderr, "%s\n", error.what());
  return 2;
}
