#include "scenarios/campaign/fork_pool.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio_ext.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <utility>
#include <vector>

#include "nodes/base/assert.h"

namespace plumbline::scenarios {
namespace {

constexpr std::size_t kErrorsKept = 32 * 1024;  // at each end
constexpr Duration kGraceAfterInterrupt = seconds(2);
constexpr Duration kGraceOfProgram = seconds(60);

// Appends what is there; false at the end of the stream. It returns even if the job never stops
// writing.
bool drain(int fd, std::string& into) {
  char chunk[16 * 1024];
  for (int reads = 0; reads < 16; ++reads) {
    const ssize_t n = ::read(fd, chunk, sizeof(chunk));
    if (n <= 0) return n < 0;
    into.append(chunk, static_cast<std::size_t>(n));
  }
  return true;
}

void drop_middle(std::string& errors) {
  if (errors.size() < 3 * kErrorsKept) return;
  errors.replace(kErrorsKept, errors.size() - 2 * kErrorsKept, "\n[output left out]\n");
}

void note_death(JobEnd& end, int status) {
  using Cause = BlackBox::Cause;
  const BlackBox& box = *end.box;
  end.how = box.cause == Cause::kOutOfMemory ? JobEnd::How::kOutOfMemory : JobEnd::How::kCrashed;
  if (box.has_last_words) end.last_words = end.answer;
  end.answer.clear();
  if (box.cause == Cause::kNone) {
    end.signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    end.exit_status = WIFEXITED(status) ? WEXITSTATUS(status) : 0;
  } else {
    (box.cause == Cause::kExit ? end.exit_status : end.signal) = box.number;
  }
}

[[noreturn]] void be_the_child(const ForkPool::Job& job, pid_t parent, int answer_fd, int error_fd,
                               std::uint64_t memory_bytes_max, BlackBox& box) {
  // Nobody waits for it once its parent has ended, whoever ended that.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(1);
  ::__fpurge(stdout);  // otherwise text that the parent has buffered may be printed twice
  ::dup2(error_fd, STDERR_FILENO);
  ::dup2(error_fd, STDOUT_FILENO);  // what a node prints must not spoil the parent's JSON
  ::signal(SIGINT, SIG_IGN);        // the parent lets the running jobs end
  ::signal(SIGTERM, SIG_IGN);
  if (!runs_under_sanitizer()) {
    rlimit limit{};
    ::getrlimit(RLIMIT_AS, &limit);
    limit.rlim_cur = std::min<rlim_t>(memory_bytes_max, limit.rlim_max);
    ::setrlimit(RLIMIT_AS, &limit);
  }
  run_with_black_box(job, box, answer_fd);
}

}  // namespace

std::uint64_t monotonic_seconds() {
  return static_cast<std::uint64_t>(monotonic_time().ns / seconds(1).ns);
}

bool JobEnd::has_hung() const {
  return box &&
         (box->cause == BlackBox::Cause::kEndless || box->cause == BlackBox::Cause::kBlocked);
}

bool JobEnd::is_fault_of_machine() const { return how == How::kTimedOut || signal == SIGKILL; }

std::string JobEnd::first_error_line() const { return errors.substr(0, errors.find('\n')); }

void ForkPool::launch(std::optional<std::uint64_t> number, const Job& job, OnEnd on_end) {
  int answer[2];
  int error[2];
  PLUMB_ASSERT(::pipe2(answer, O_CLOEXEC) == 0);
  PLUMB_ASSERT(::pipe2(error, O_CLOEXEC) == 0);
  Running running;
  running.box = make_black_box();
  const pid_t parent = ::getpid();
  std::fflush(stdout);  // otherwise the child would print it too
  const pid_t child = ::fork();
  PLUMB_ASSERT(child >= 0, "no process could be forked");
  if (child == 0) {
    ::close(answer[0]);
    ::close(error[0]);
    be_the_child(job, parent, answer[1], error[1], options_.memory_bytes_max, *running.box);
  }
  ::close(answer[1]);
  ::close(error[1]);
  ::fcntl(answer[0], F_SETFL, O_NONBLOCK);
  ::fcntl(error[0], F_SETFL, O_NONBLOCK);
  running.number = number;
  running.on_end = std::move(on_end);
  running.answer_fd = answer[0];
  running.error_fd = error[0];
  running_.emplace(child, std::move(running));
}

void ForkPool::read_output() {
  std::vector<pollfd> waited;
  for (const auto& [pid, job] : running_) {
    if (job.answer_fd >= 0) waited.push_back({job.answer_fd, POLLIN, 0});
    if (job.error_fd >= 0) waited.push_back({job.error_fd, POLLIN, 0});
  }
  ::poll(waited.data(), waited.size(), EventTimer::kInterval.ns / milliseconds(1).ns);
  for (auto& [pid, job] : running_) {
    if (job.answer_fd >= 0 && !drain(job.answer_fd, job.end.answer)) {
      ::close(job.answer_fd);
      job.answer_fd = -1;
    }
    if (job.error_fd >= 0 && !drain(job.error_fd, job.end.errors)) {
      ::close(job.error_fd);
      job.error_fd = -1;
    }
    drop_middle(job.end.errors);
  }
}

void ForkPool::reap(const Sink& sink) {
  for (auto it = running_.begin(); it != running_.end();) {
    Running& job = it->second;
    if (job.answer_fd >= 0 || job.error_fd >= 0) {
      ++it;
      continue;
    }
    int status = 0;
    rusage used{};
    while (::wait4(it->first, &status, 0, &used) < 0 && errno == EINTR) continue;
    JobEnd& end = job.end;
    end.cpu_us =
        static_cast<std::uint64_t>(used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1'000'000 +
        static_cast<std::uint64_t>(used.ru_utime.tv_usec + used.ru_stime.tv_usec);
    end.hosted = job.box->vitals.hosted;
    end.cpu_us += static_cast<std::uint64_t>(end.hosted.total_us());
    sim::hosted_times() += end.hosted;
    if (!job.box->has_answered) {
      end.box = job.box;
      end.longest_event = job.watchdog.longest_event();
      note_death(end, status);
      if (job.timed_out && job.box->cause == BlackBox::Cause::kNone)
        end.how = JobEnd::How::kTimedOut;
    }
    const std::optional<std::uint64_t> number = job.number;
    const JobEnd finished = std::move(end);
    if (job.on_end) job.on_end(finished);
    it = running_.erase(it);
    if (number) sink(*number, finished);
  }
}

void ForkPool::enforce_time_limit() {
  for (auto& [pid, job] : running_) {
    job.watchdog.check(pid, *job.box);
    const std::string progress = job.watchdog.take_progress(job.box->vitals);
    if (!progress.empty() && job.number && options_.on_slow_job)
      options_.on_slow_job(*job.number, progress);
    const auto used = static_cast<std::uint64_t>(job.watchdog.time_used().ns / seconds(1).ns);
    if (job.timed_out || used < options_.wall_seconds_max) continue;
    job.timed_out = true;
    ::kill(pid, SIGKILL);
  }
}

void ForkPool::abandon_if_interrupted() {
  if (!options_.interrupted || !options_.interrupted()) return;
  follow_ups_.clear();
  if (!interrupted_at_) interrupted_at_ = monotonic_time();
  const Duration waited = monotonic_time() - *interrupted_at_;
  if (waited < kGraceAfterInterrupt) return;
  for (auto& [pid, job] : running_) {
    if (options_.judges_interrupted && job.number && job.box->vitals.waits_for_children &&
        waited < kGraceOfProgram) {
      job.box->vitals.is_interrupted = true;
      continue;
    }
    if (job.number) abandoned_.push_back(*std::exchange(job.number, std::nullopt));
    ::kill(pid, SIGKILL);
  }
}

void ForkPool::run(const Source& source, const Sink& sink, const std::function<bool()>& stop,
                   const std::function<void()>& tick) {
  bool dry = false;
  while (!dry || !running_.empty() || !follow_ups_.empty()) {
    for (; !follow_ups_.empty() && running_.size() < options_.jobs; follow_ups_.pop_front()) {
      launch(std::nullopt, follow_ups_.front().first, follow_ups_.front().second);
    }
    while (!dry && running_.size() < options_.jobs) {
      auto next = stop() ? std::nullopt : source();
      if (!next) {
        dry = !options_.lets_source_wait || running_.empty();
        break;
      }
      launch(next->first, next->second);
    }
    if (!running_.empty()) read_output();
    reap(sink);
    enforce_time_limit();
    abandon_if_interrupted();
    tick();
  }
}

std::vector<JobEnd> ForkPool::run_all(const std::vector<Job>& jobs) {
  std::vector<JobEnd> ends(jobs.size());
  std::uint64_t next = 0;
  run(
      [&]() -> std::optional<std::pair<std::uint64_t, Job>> {
        if (next == jobs.size()) return std::nullopt;
        const std::uint64_t number = next++;
        return std::pair(number, jobs[number]);
      },
      [&](std::uint64_t number, const JobEnd& end) { ends[number] = end; }, [] { return false; },
      [] {});
  return ends;
}

}  // namespace plumbline::scenarios
