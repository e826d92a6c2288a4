#include "sim/linux/supervisor/core_follower.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

namespace plumbline::supervisor {
namespace {

bool runs_on(const cpu_set_t& expected) {
  cpu_set_t cores{};
  ::sched_getaffinity(0, sizeof cores, &cores);
  return CPU_EQUAL(&cores, &expected);
}

TEST(CoreFollower, FollowsEachCoreAndGetsItsOwnBack) {
  cpu_set_t all{};
  ::sched_getaffinity(0, sizeof all, &all);
  const pid_t other = ::fork();
  ASSERT_GE(other, 0);
  if (other == 0) ::_exit(::pause());
  {
    CoreFollower follower;
    for (int core = 0; core < CPU_SETSIZE; ++core) {
      if (!CPU_ISSET(core, &all)) continue;
      cpu_set_t one{};
      CPU_SET(core, &one);
      for (const cpu_set_t& cores : {one, all, one}) {
        ::sched_setaffinity(other, sizeof cores, &cores);
        follower.follow(other);
        EXPECT_TRUE(runs_on(cores)) << core;
      }
    }
  }
  EXPECT_TRUE(runs_on(all));
  ::kill(other, SIGKILL);
  ::waitpid(other, nullptr, 0);
}

}  // namespace
}  // namespace plumbline::supervisor
