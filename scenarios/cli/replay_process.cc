#include "scenarios/cli/replay_process.h"

#include <signal.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>

#include "scenarios/cli/terminal.h"
#include "scenarios/run/temporary_folder.h"

namespace plumbline::cli {

StdoutToStderr::StdoutToStderr() : real_stdout_(::dup(STDOUT_FILENO)) {
  std::fflush(stdout);
  ::dup2(STDERR_FILENO, STDOUT_FILENO);
}

StdoutToStderr::~StdoutToStderr() {
  std::fflush(stdout);
  ::dup2(real_stdout_, STDOUT_FILENO);
  ::close(real_stdout_);
}

bool has_debugger() {
  std::ifstream status("/proc/self/status");
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with("TracerPid:")) return !line.ends_with("\t0");
  }
  return false;
}

Exit replay_in_child(scenarios::Recording& recording, const std::function<Exit()>& replay,
                     const std::function<Exit(const scenarios::JobEnd&)>& on_death) {
  // Only a run that dies needs the folder, so a replay also works without one.
  const scenarios::TemporaryFolder folder;
  if (recording.directory.empty() && folder.path()) recording.directory = *folder.path();
  // The user watches the time. The complete trace of a long run may need more memory than a seed.
  scenarios::ForkPool::Options limits{.wall_seconds_max = UINT64_MAX};
  const std::string& verdict = recording.file.verdict;
  if (!verdict.empty() && verdict != "crash") limits.memory_bytes_max = UINT64_MAX;
  const int real_stdout = ::dup(STDOUT_FILENO);
  const auto job = [&] {
    ::dup2(real_stdout, STDOUT_FILENO);
    ::signal(SIGPIPE, SIG_IGN);  // a reader that leaves is no crash of the run
    const Exit exit = replay();
    std::fflush(stdout);
    return std::to_string(static_cast<int>(exit));
  };
  const scenarios::JobEnd end = scenarios::ForkPool(limits).run_all({job}).front();
  ::close(real_stdout);
  if (!end.has_answer()) return on_death(end);
  print_errors(end.errors);
  return static_cast<Exit>(std::stoi(end.answer));
}

}  // namespace plumbline::cli
