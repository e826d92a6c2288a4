// crash_oracle [--sequences N] [--first SEED] [--runs N] [CALLS]
// Fails if ext4 or XFS leaves a state after a loss of power that the simulated disk cannot leave.
// With CALLS, it runs only that sequence, and prints all states. See README.md.

#include <fcntl.h>
#include <fmt/format.h>
#include <sched.h>
#include <sys/mount.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "nodes/base/hash.h"
#include "sim/hosts/trial_boot.h"
#include "sim/supervisor/supervisor.h"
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
  // Each with the first run that gave it.
  std::map<State, std::string> real_states = {};
  std::map<std::string, std::string> real_failures = {};
};

// Empty if nothing is missing. The mounts of this process then end with it.
std::string prepare_machine() {
  if (::unshare(CLONE_NEWNS) != 0 || ::mount("", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
    return "real file systems need root";
  if (harness::Handle(::open("/dev/loop-control", O_RDWR)).get() < 0)
    return "real file systems need loop devices";
  return hosts::probe_hosts().remedy;
}

// The first run has the calls as they are, and each other adds different calls of the kernel.
void run_on(const std::string& type, std::vector<Trial>& trials, int runs) {
  RealFileSystem real(type);
  for (Trial& trial : trials) {
    const Calls& given = trial.sequence.calls;
    for (int run = 0; run < runs; ++run) {
      const Calls calls =
          run == 0 ? given : add_kernel_calls(given, hash_bytes(join_calls(given), run));
      const auto [failures, state] = real.crash_after(calls);
      const std::string origin = fmt::format("on {}: {}", type, join_calls(calls));
      trial.real_states.emplace(state, origin);
      trial.real_failures.emplace(failures, origin);
    }
  }
}

// Returns what is wrong with the model.
std::string compare(const Trial& trial) {
  const auto& [sequence, model, real_states, real_failures] = trial;
  std::string text = model.is_complete ? "" : "  the model has too many states; write less\n";
  for (const auto& [failures, origin] : real_failures) {
    if (failures == model.failures) continue;
    text += fmt::format("  {}\n    real failures: {}\n    simulated: {}\n", origin, failures,
                        model.failures);
  }
  std::map<State, std::string> needed = real_states;
  if (!sequence.known.empty()) needed.emplace(sequence.known, "in an earlier real run");
  for (const auto& [state, origin] : needed) {
    if (model.states.contains(state)) continue;
    text += fmt::format("  {}\n    real:    {}\n    nearest: {}\n", origin, state,
                        nearest_to(state, model.states));
  }
  for (const State& state : model.states) {
    if (sequence.has_no_other && state != sequence.known)
      text += fmt::format("  the model loses what was synced: {}\n", state);
  }
  return text;
}

bool judge(const std::string& title, std::span<const Trial> trials) {
  std::size_t failed = 0, real = 0, model = 0, both = 0, equal = 0;
  for (const Trial& trial : trials) {
    const auto is_real = [&](const State& state) { return trial.real_states.contains(state); };
    real += trial.real_states.size();
    model += trial.model.states.size();
    both += std::ranges::count_if(trial.model.states, is_real);
    equal += std::ranges::all_of(trial.model.states, is_real) ? 1 : 0;
    const std::string problems = compare(trial);
    if (problems.empty()) continue;
    ++failed;
    fmt::print("FAILED {}\n{}", join_calls(trial.sequence.calls), problems);
  }
  fmt::print(
      "{} of {} {} sequences failed. States: {} only real, {} in both, {} only in the model. {} "
      "sequences have none of the last kind.\n",
      failed, trials.size(), title, real - both, both, model - both, equal);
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
  fmt::print("{}", trial.model.failures);
  for (const State& state : trial.model.states)
    fmt::print("{} {}\n", trial.real_states.contains(state) ? "both: " : "model:", state);
  return judge("given", trials);
}

bool test_many(int first_seed, int count, int runs) {
  std::vector<Trial> trials;
  for (const Sequence& one : known_sequences()) trials.push_back(begin_trial(one, kVisitsOfFixed));
  const std::size_t fixed = trials.size();
  int seed = first_seed;
  for (; trials.size() < fixed + count; ++seed) {
    Trial trial = begin_trial({generate_calls(seed)}, kVisitsOfSeeded);
    if (trial.model.is_complete) trials.push_back(std::move(trial));
  }
  fmt::print("{} of the seeds {} to {} have too many states to list.\n", seed - first_seed - count,
             first_seed, seed - 1);
  run_on_all(trials, runs);
  const std::span<const Trial> all = trials;
  const bool has_passed = judge("fixed", all.first(fixed));
  return judge("seeded", all.subspan(fixed)) && has_passed;
}

int run(const std::map<std::string, int>& flags, const Calls& given) {
  if (const std::string lack = prepare_machine(); !lack.empty()) {
    fmt::print("skipped: {}\n", lack);
    return kSkipped;
  }
  const int runs = flags.at("--runs");
  const bool has_passed = given.empty()
                              ? test_many(flags.at("--first"), flags.at("--sequences"), runs)
                              : test_given(given, runs);
  return has_passed ? 0 : 1;
}

}  // namespace
}  // namespace plumbline::oracle

int main(int argc, char** argv) try {
  using namespace plumbline::oracle;
  if (argc > 1 && argv[1] == plumbline::programs::kSuperviseHostsCommand)
    return plumbline::programs::supervise_hosts();
  if (argc == 4 && argv[1] == kPerformCommand)
    return perform_on_host(argv[2], split_calls(argv[3]));
  std::map<std::string, int> flags = {{"--sequences", 10}, {"--first", 1}, {"--runs", 4}};
  int next = 1;
  for (; next + 1 < argc && flags.contains(argv[next]); next += 2)
    flags[argv[next]] = std::stoi(argv[next + 1]);
  return run(flags, split_calls(next < argc ? argv[next] : ""));
} catch (const std::exception& error) {
  std::fprintf(stderr, "%s\n", error.what());
  return 2;
}
