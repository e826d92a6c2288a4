#include "scenarios/campaign/crashes/watchdog.h"

#include <poll.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>

#include "nodes/base/quick_build.h"
#include "scenarios/run/run_result.h"

namespace plumbline::scenarios {
namespace {

constexpr std::int64_t kSlowBuildFactor = 10;
constexpr Duration kLastWordsMax = seconds(10);
// The kernel may charge a process for the time in which its virtual machine was stopped.
constexpr Duration kChargedAtOnceMax = milliseconds(200);
constexpr std::size_t kFewSamples = 20;
constexpr Duration kFirstProgressAfter = seconds(5);
constexpr Duration kProgressEvery = seconds(15);

Duration shorter_event_limit;

// A job that prints may wait for a pager.
bool is_output_full() {
  pollfd output{STDOUT_FILENO, POLLOUT, 0};
  return ::poll(&output, 1, 0) == 0;
}

std::optional<ProcessUse> use_of(pid_t process) {
  std::string line;
  std::getline(std::ifstream("/proc/" + std::to_string(process) + "/stat"), line);
  std::istringstream fields(line.substr(line.rfind(')') + 1));
  char state = 0;
  fields >> state;
  for (int field = 4; field < 14; ++field) fields >> line;
  std::int64_t user = 0;
  std::int64_t kernel = 0;
  if (!(fields >> user >> kernel)) return std::nullopt;
  // Time in the kernel counts less, because it grows when the machine is short of memory.
  return ProcessUse{seconds(user + kernel / 4) / ::sysconf(_SC_CLK_TCK),
                    state == 'S' && !is_output_full()};
}

Duration scaled(Duration limit) {
  return limit * (kIsQuickBuild || runs_under_sanitizer() ? kSlowBuildFactor : 1);
}

}  // namespace

void EventTimer::add(ProcessUse use) {
  const std::optional<Duration> before = std::exchange(before_, use.computed);
  if (!before) return;
  computed_ = computed_ + std::min(use.computed - *before, kChargedAtOnceMax);
  if (use.is_asleep && use.computed == *before) slept_ = slept_ + kInterval;
}

void Watchdog::check(pid_t job, BlackBox& box) {
  const Duration now = monotonic_time();
  if (checked_at_.ns == 0) checked_at_ = now;  // a short job ends without a look into /proc
  if (now - checked_at_ < EventTimer::kInterval) return;
  checked_at_ = now;
  const sim::Vitals vitals = box.vitals;
  std::optional<ProcessUse> use = use_of(job);
  if (use && vitals.waits_for_children && !is_dying_) use->is_asleep = false;
  if (vitals.waits_for_children)
    ++samples_[{vitals.node.data(), ::strnlen(vitals.node.data(), vitals.node.size())}];
  if (use) whole_job_.add(*use);
  if (!is_dying_ && box.cause != BlackBox::Cause::kNone) {
    is_dying_ = true;
    timer_ = {};
  }
  const bool has_moved = std::exchange(beats_, vitals.beats) != vitals.beats;
  if (!is_dying_ && (has_moved || vitals.timed == 0 || vitals.event_time_max.ns <= 0)) {
    longest_ = std::max(longest_, std::exchange(timer_, {}).total());
    return;
  }
  if (use) timer_.add(*use);
  if (is_dying_) {
    if (timer_.total() >= scaled(kLastWordsMax)) ::kill(job, SIGKILL);
    return;
  }
  const bool is_shorter = shorter_event_limit.ns > 0;
  Duration limit = scaled(vitals.event_time_max);
  if (is_shorter) limit = std::min(limit, shorter_event_limit);
  // The job may have gone on while this process waited for a processor.
  if (timer_.total() < limit || box.vitals.beats != beats_ || box.vitals.timed == 0) return;
  const bool is_blocked = timer_.has_mostly_slept();
  box.at_death = vitals;
  box.at_death.event_time_max = limit;
  box.samples_wanted = is_blocked ? 1 : is_shorter ? kFewSamples : BlackBox::kSamplesMax;
  box.cause = is_blocked ? BlackBox::Cause::kBlocked : BlackBox::Cause::kEndless;
  ::kill(job, SIGALRM);
}

std::string Watchdog::take_progress(const sim::Vitals& vitals) {
  if (samples_.empty()) return {};
  if (!progress_due_) progress_due_ = checked_at_ + kFirstProgressAfter;
  if (checked_at_ < *progress_due_) return {};
  progress_due_ = checked_at_ + kProgressEvery;
  int all = 0;
  std::pair<int, std::string> busiest;
  for (const auto& [node, count] : std::exchange(samples_, {})) {
    all += count;
    if (!node.empty()) busiest = std::max(busiest, {count, node});
  }
  const std::string time = seconds_text(vitals.now) + " of simulated time";
  if (vitals.timed == 0) return "has ended at " + time + ", and is being checked or repeated";
  const std::string boot(vitals.boot.data(), ::strnlen(vitals.boot.data(), vitals.boot.size()));
  const std::string state = "is at " + time + (boot.empty() ? "" : ", and " + boot);
  if (busiest.first == 0) return state;
  return state + "; its busiest node is " + busiest.second + ", with " +
         std::to_string(100 * busiest.first / all) + " % of the real time";
}

ShorterEventLimit::ShorterEventLimit(Duration limit) : before_(shorter_event_limit) {
  if (limit.ns > 0) shorter_event_limit = limit;
}

ShorterEventLimit::~ShorterEventLimit() { shorter_event_limit = before_; }

Duration monotonic_time() {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  return seconds(now.tv_sec) + nanoseconds(now.tv_nsec);
}

}  // namespace plumbline::scenarios
