#pragma once

#include <sys/types.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "scenarios/campaign/crashes/watchdog.h"

namespace plumbline::scenarios {

// Of this machine, since some moment in the past.
std::uint64_t monotonic_seconds();

// How a job's process ended, with what it said.
struct JobEnd {
  enum class How {
    kFinished,     // it returned its answer
    kCrashed,      // a signal, an endless event, or an exit without an answer
    kOutOfMemory,  // it met the memory limit
    kTimedOut,     // killed at the time limit: the machine's fault until proven otherwise
  };
  How how = How::kFinished;
  std::string answer;
  std::string errors;  // standard error, its beginning and its end
  int signal = 0;
  std::uint64_t cpu_us = 0;
  sim::HostedTimes hosted = {};  // a part of that
  // Of a job that did not finish.
  int exit_status = 0;
  std::shared_ptr<const BlackBox> box = {};
  std::string last_words = {};  // see set_last_words()
  Duration longest_event = {};  // of those that ended

  bool has_answer() const { return how == How::kFinished && !answer.empty(); }
  std::string first_error_line() const;
  bool has_hung() const;
  // It timed out, or was killed from outside.
  bool is_fault_of_machine() const;
};

// Runs each job in a process forked from this one, which runs none itself: no state leaks from one
// job to the next, and a crash, a failed assertion, a hang or an exhausted memory limit ends that
// job and nothing else. A job may have a pool of its own.
class ForkPool {
 public:
  struct Options {
    unsigned jobs = 1;
    std::uint64_t wall_seconds_max = 120;  // of Watchdog::time_used()
    std::uint64_t memory_bytes_max = 4ULL
                                     << 30;  // of address space; not enforced under the sanitizers
    // Two seconds after this holds, running jobs are killed. Their ends do not reach the sink.
    std::function<bool()> interrupted = {};
    // The run of a program is asked to end instead, and gets time to judge its history.
    bool judges_interrupted = false;
    // Gets the texts of Watchdog::take_progress().
    std::function<void(std::uint64_t number, const std::string& text)> on_slow_job = {};
    // A source without a job is dry only if no job runs. Otherwise it is asked again.
    bool lets_source_wait = false;
  };
  using Job = std::function<std::string()>;
  // The next job under a number of the caller's choice, or nothing when there is none.
  using Source = std::function<std::optional<std::pair<std::uint64_t, Job>>()>;
  using Sink = std::function<void(std::uint64_t number, const JobEnd& end)>;
  using OnEnd = std::function<void(const JobEnd& end)>;

  explicit ForkPool(Options options) : options_(std::move(options)) {}

  // Returns when the source is dry and all jobs have ended, or as soon as `stop` says so and the
  // running jobs have ended. `tick` is called a few times a second, for progress.
  void run(const Source& source, const Sink& sink, const std::function<bool()>& stop,
           const std::function<void()>& tick);
  // Runs all of them, and returns their ends in the same order.
  std::vector<JobEnd> run_all(const std::vector<Job>& jobs);
  // For a sink: adds a job that runs before the next of the source, even after `stop`. Its end goes
  // to `on_end`, and not to the sink.
  void follow_up(Job job, OnEnd on_end = {}) {
    follow_ups_.emplace_back(std::move(job), std::move(on_end));
  }
  // The numbers of the jobs that Options::interrupted has killed.
  const std::vector<std::uint64_t>& abandoned() const { return abandoned_; }

 private:
  struct Running {
    std::optional<std::uint64_t> number;  // none: its end does not reach the sink
    OnEnd on_end;
    int answer_fd = -1;
    int error_fd = -1;
    bool timed_out = false;
    JobEnd end;
    std::shared_ptr<BlackBox> box;
    Watchdog watchdog;
  };

  void launch(std::optional<std::uint64_t> number, const Job& job, OnEnd on_end = {});
  void read_output();
  void reap(const Sink& sink);
  void enforce_time_limit();
  void abandon_if_interrupted();

  Options options_;
  std::map<pid_t, Running> running_;
  std::deque<std::pair<Job, OnEnd>> follow_ups_;
  std::optional<Duration> interrupted_at_;
  std::vector<std::uint64_t> abandoned_;
};

}  // namespace plumbline::scenarios
