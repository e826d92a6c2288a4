#include "scenarios/campaign/fork_pool.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>

namespace plumbline::scenarios {
namespace {

using NumberedJob = std::optional<std::pair<std::uint64_t, ForkPool::Job>>;

// Runs one job; its process says that it runs, and then works for ever.
void run_one_that_never_ends(int says) {
  bool given = false;
  const auto work = [says]() -> std::string {
    if (::write(says, "!", 1) != 1) ::_exit(1);
    for (;;) ::pause();
  };
  ForkPool({.jobs = 1})
      .run(
          [&]() -> NumberedJob {
            if (std::exchange(given, true)) return std::nullopt;
            return std::pair{std::uint64_t{0}, ForkPool::Job(work)};
          },
          [](std::uint64_t, const JobEnd&) {}, [] { return false; }, [] {});
}

TEST(ForkPoolTest, JobsEndWithTheProcessThatStartedThem) {
  std::array<int, 2> pipe{};
  ASSERT_EQ(::pipe(pipe.data()), 0);
  const pid_t pool = ::fork();
  if (pool == 0) {
    ::close(pipe[0]);
    run_one_that_never_ends(pipe[1]);
    ::_exit(0);
  }
  ::close(pipe[1]);
  char said = 0;
  ASSERT_EQ(::read(pipe[0], &said, 1), 1);
  ASSERT_EQ(::kill(pool, SIGKILL), 0);
  // The end of the stream: no process is left that could write.
  EXPECT_EQ(::read(pipe[0], &said, 1), 0);
  ::waitpid(pool, nullptr, 0);
  ::close(pipe[0]);
}

// The first job gets no processor until the second, which began later, has met the limit.
TEST(ForkPoolTest, TimeWithoutAProcessorDoesNotCountForTheLimit) {
  const auto stopped = [] { return std::to_string(::raise(SIGSTOP)); };
  const auto endless = []() -> std::string {
    for (;;) ::pause();
  };
  const std::array<ForkPool::Job, 2> jobs = {stopped, endless};
  std::uint64_t next = 0;
  const auto source = [&]() -> NumberedJob {
    if (next == jobs.size()) return std::nullopt;
    const std::uint64_t number = next++;
    return std::pair{number, jobs.at(number)};
  };
  std::map<std::uint64_t, JobEnd> ends;
  const auto resume = [&] {
    siginfo_t child{};
    if (ends.contains(1)) ::waitid(P_ALL, 0, &child, WSTOPPED | WNOHANG);
    if (child.si_pid != 0) ::kill(child.si_pid, SIGCONT);
  };
  ForkPool({.jobs = 2, .wall_seconds_max = 1})
      .run(
          source, [&](std::uint64_t number, const JobEnd& end) { ends[number] = end; },
          [] { return false; }, resume);
  EXPECT_EQ(ends.at(0).how, JobEnd::How::kFinished)
      << "signal " << ends.at(0).signal << ", status " << ends.at(0).exit_status << ": "
      << ends.at(0).errors;
  EXPECT_EQ(ends.at(1).how, JobEnd::How::kTimedOut);
}

}  // namespace
}  // namespace plumbline::scenarios
