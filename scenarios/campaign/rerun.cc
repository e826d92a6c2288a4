#include "scenarios/campaign/rerun.h"

#include <fcntl.h>
#include <locale.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <sstream>
#include <utility>
#include <vector>

#include "nodes/base/json/json.h"
#include "scenarios/campaign/crash_cores.h"
#include "scenarios/campaign/crashes/diagnosis.h"
#include "scenarios/campaign/seed_job.h"
#include "scenarios/spec/run_file.h"
#include "sim/linux/descriptors/exec_words.h"
#include "sim/trace/trace_format.h"
#include "sim/vitals.h"

extern char** environ;

namespace plumbline::scenarios {
namespace {

using Json = nlohmann::json;

// Another seed's beginning, so that state which an earlier run left in the process shows.
constexpr std::uint64_t kWarmUpSeed = 0x77a4;
constexpr std::int64_t kWarmUpMilliseconds = 1'500;
// Exit statuses of the new process.
constexpr int kRerunDied = 1;
constexpr int kRerunPrevented = 3;

// An environment that differs from this one in size, order, locale and in what the allocator fills
// memory with.
std::vector<std::string> other_environment() {
  std::vector<std::string> variables = {
      "PLUMBLINE_RERUN=" + std::string(1 + ::getpid() % 3001, 'x'),
      "MALLOC_PERTURB_=" + std::to_string(1 + ::getpid() % 254),
      "MALLOC_ARENA_MAX=1",
      "MALLOC_CONF=junk:true,tcache:false",
      "LC_ALL=C.UTF-8",
      "TZ=Asia/Kathmandu",
      "PLUMBLINE_FORKS=0"};
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string text = *variable;
    const bool replaced = text.starts_with("PLUMBLINE_RERUN=") ||
                          text.starts_with("PLUMBLINE_FORKS=") || text.starts_with("MALLOC_") ||
                          text.starts_with("LC_") || text.starts_with("TZ=");
    if (!replaced) variables.push_back(text);
  }
  return variables;
}

// Both outputs of a program until it ends, and its exit status.
struct Output {
  std::string out;
  int status = -1;
};

bool is_job_interrupted() { return sim::vitals != nullptr && sim::vitals->is_interrupted; }

Output run_program(const std::vector<std::string>& arguments,
                   const std::vector<std::string>& environment) {
  const std::vector<char*> argv = descriptors::pointers_to(arguments);
  const std::vector<char*> envp = descriptors::pointers_to(environment);
  int pipe_fds[2];
  Output output;
  if (::pipe2(pipe_fds, O_CLOEXEC) != 0) return output;
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, pipe_fds[1], STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, pipe_fds[1], STDERR_FILENO);
  pid_t child = -1;
  const int failed =
      ::posix_spawn(&child, "/proc/self/exe", &actions, nullptr, argv.data(), envp.data());
  ::posix_spawn_file_actions_destroy(&actions);
  ::close(pipe_fds[1]);
  std::array<char, 4096> chunk;
  for (ssize_t n = 1; failed == 0 && n > 0;) {
    if (is_job_interrupted()) ::kill(child, SIGKILL);
    if (pollfd end{pipe_fds[0], POLLIN, 0}; ::poll(&end, 1, 100) == 0) continue;
    n = ::read(pipe_fds[0], chunk.data(), chunk.size());
    if (n > 0) output.out.append(chunk.data(), static_cast<std::size_t>(n));
  }
  ::close(pipe_fds[0]);
  if (failed == 0) ::waitpid(child, &output.status, 0);
  return output;
}

void warm_up(const RunRequest& request) {
  RunRequest other = request;
  other.seed = kWarmUpSeed;
  other.overrides.clear();
  other.futures.clear();
  other.scenario.faults.clear();
  other.scenario.quiet_ms = kWarmUpMilliseconds / 2;
  other.scenario.duration_ms = kWarmUpMilliseconds;
  SimRun run(other);
  run.run();
}

// Empty if the trace cannot be written.
std::string hash_and_events(const RunRequest& request, const std::string& trace,
                            const std::string& replay) {
  GuardedRun guarded(request, nullptr);
  SimRun& run = *guarded;
  run.run();
  guarded.end_capture();
  if (!trace.empty() && !run.simulation().trace().write(trace)) return {};
  Json answer{{"trace_hash", run.simulation().trace().hash()},
              {"events", run.simulation().events()}};
  if (request.scenario.subject().has_processes) {
    answer["notes"] = offer_crash_cores(run, replay);
    RunResult result;
    if (request.scenario.subject().has_hosts) {
      result = run.judge();
      answer["verdict"] = name_of(result.verdict);
    } else {
      run.cluster().revise_verdict(result);
    }
    if (result.verdict == RunVerdict::kInfrastructure) return "ended early: " + result.sentence;
  }
  return dump_json_lossy(answer);
}

}  // namespace

Rerun rerun_in_new_process(const std::string& run_json, const std::string& trace,
                           bool offers_cores) {
  Rerun rerun;
  std::vector<std::string> arguments = {"plumbline", "rerun", run_json};
  if (!trace.empty()) arguments.push_back(trace);
  if (offers_cores) arguments.emplace_back("--cores");
  // The new process has a time limit of its own. That of this job would take its verdict with it.
  const bool was_waiting =
      sim::vitals != nullptr && std::exchange(sim::vitals->waits_for_children, true);
  const Output output = run_program(arguments, other_environment());
  if (sim::vitals != nullptr) sim::vitals->waits_for_children = was_waiting;
  // The system under test may have printed lines before the answer.
  const std::string text = output.out.substr(0, output.out.find_last_not_of('\n') + 1);
  const std::string last_line = text.substr(text.rfind('\n') + 1);
  const Json answer = parse_json_text<Json>(last_line);
  if (!answer.is_object() || !answer.contains("trace_hash")) {
    // The run has a process of its own, so no signal to this one is its fault.
    const bool has_exited = output.status != -1 && WIFEXITED(output.status);
    rerun.is_fault_of_machine = !has_exited || WEXITSTATUS(output.status) != kRerunDied;
    rerun.error = has_exited ? last_line : "could not start, or was killed from outside";
    if (!has_exited && is_job_interrupted()) rerun.error = "was interrupted";
    return rerun;
  }
  rerun.ran = true;
  // The kernel has counted these for this process, which has waited for the new one.
  const auto [servers, clients, probes] = answer["hosted_us"].get<std::array<std::int64_t, 3>>();
  sim::hosted_times() += {servers, clients, probes, -servers - clients - probes};
  rerun.trace_hash = answer["trace_hash"].get<std::uint64_t>();
  rerun.events = answer["events"].get<std::uint64_t>();
  rerun.verdict = answer.value("verdict", "");
  rerun.notes = answer.value("notes", rerun.notes);
  return rerun;
}

int rerun_main(const Systems& systems, const std::string& run_json, const std::string& trace,
               bool offers_cores) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::setlocale(LC_ALL, "");
  Result<RunFile> file = load_run(run_json);
  if (file && file->scenario.has_crash_points())
    file->scenario.program->server->crash->is_second_run = true;
  const Status known = file ? systems.complete(file->scenario, run_json) : Status(file.error());
  if (!known) {
    std::fprintf(stderr, "%s\n", known.error().message().c_str());
    return 2;
  }
  if (!select_plant(file->plant)) {
    std::fprintf(stderr, "this build has no injected bug %s\n", file->plant.c_str());
    return 2;
  }
  RunRequest request = request_of(systems, *file);
  request.trace.keep =
      trace.empty() ? sim::TraceMemory::Keep::kNothing : sim::TraceMemory::Keep::kAll;
  if (offers_cores) watch_crashes(request);
  const auto run_job = [&](bool warms_up, bool runs) {
    const auto job = [&] {
      if (warms_up && !request.scenario.subject().has_processes) warm_up(request);
      return runs ? hash_and_events(request, trace, file->replay) : std::string();
    };
    return ForkPool({}).run_all({job}).front();
  };
  const auto has_died = [](const JobEnd& end) { return end.box && !end.is_fault_of_machine(); };
  JobEnd end = run_job(true, true);
  // A crash of the other seed says nothing about this one.
  if (has_died(end) && has_died(run_job(true, false))) end = run_job(false, true);
  if (Json answer = parse_json_text<Json>(end.answer); answer.is_object()) {
    const sim::HostedTimes& hosted = sim::hosted_times();
    answer["hosted_us"] = {hosted.servers_us, hosted.clients_us, hosted.probes_us};
    end.answer = dump_json_lossy(answer);
  }
  const std::string line = end.box            ? diagnose(end).sentence
                           : end.has_answer() ? end.answer
                                              : "could not write " + trace;
  std::printf("\n%s\n", line.c_str());
  return end.has_answer() ? 0 : has_died(end) ? kRerunDied : kRerunPrevented;
}

}  // namespace plumbline::scenarios
