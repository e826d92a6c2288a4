#include "sim/linux/threads/family.h"

#include <gtest/gtest.h>
#include <sys/wait.h>

#include <cerrno>
#include <vector>

namespace plumbline::supervisor {
namespace {

using Notices = std::vector<Family::Notice>;

constexpr Family::Selector kAnyChild{.options = WEXITED};

// 10 is the parent of 11, and 11 of 12.
Family three_generations() {
  Family family;
  family.start(10);
  family.fork(10, 10, 11, SIGCHLD);
  family.fork(11, 11, 12, SIGCHLD);
  return family;
}

TEST(Family, ZombieStaysUntilItsParentWaits) {
  Family family = three_generations();
  EXPECT_TRUE(family.wait(11, 11, kAnyChild).has_child);
  EXPECT_EQ(family.end(12, 7), (Notices{{11, SIGCHLD, 12, 7}}));
  EXPECT_EQ(family.wait(10, 10, kAnyChild).zombie, 0);
  EXPECT_EQ(family.wait(11, 11, {.options = WEXITED | WNOWAIT}).status, 7);
  EXPECT_EQ(family.members_of_group(10), (std::vector{10, 11, 12}));
  EXPECT_EQ(family.wait(11, 11, kAnyChild).zombie, 12);
  EXPECT_FALSE(family.wait(11, 11, kAnyChild).has_child);
}

TEST(Family, OrphanOfInitLeavesNoZombie) {
  Family family = three_generations();
  family.end(11, 0);
  EXPECT_EQ(family.at(12).parent, Family::kInit);
  EXPECT_EQ(family.end(12, 0), Notices{});
  EXPECT_EQ(family.end(10, 0), Notices{});
  EXPECT_TRUE(family.members_of_group(10).empty());
}

TEST(Family, SubreaperGetsZombiesOfItsChild) {
  Family family = three_generations();
  family.set_subreaper(10, true);
  family.end(12, 2);
  EXPECT_EQ(family.end(11, 1), (Notices{{10, SIGCHLD, 12, 2}, {10, SIGCHLD, 11, 1}}));
  EXPECT_EQ(family.wait(10, 10, kAnyChild).zombie, 11);
  EXPECT_EQ(family.wait(10, 10, kAnyChild).zombie, 12);
}

TEST(Family, ExecKeepsIgnoringChildrenButClearsNoWait) {
  for (const auto action : {Family::ChildAction::kIgnores, Family::ChildAction::kNoWait}) {
    Family family = three_generations();
    family.set_child_action(12, action);
    family.fork(12, 12, 13, SIGCHLD);
    family.execute(13);
    family.fork(13, 13, 14, SIGCHLD);
    const bool is_cleared = action == Family::ChildAction::kNoWait;
    EXPECT_EQ(family.end(14, 0).size(), is_cleared);
    EXPECT_EQ(family.is_zombie(14), is_cleared);
    EXPECT_EQ(family.end(13, 0).size(), is_cleared);
    EXPECT_FALSE(family.contains(13));
  }
}

TEST(Family, WaitBeginsWithChildrenOfTheCallingThread) {
  Family family;
  family.start(10);
  family.fork(10, 11, 20, SIGCHLD);
  family.fork(10, 10, 21, SIGCHLD);
  family.end(20, 0);
  family.end(21, 0);
  constexpr Family::Selector kLook{.options = WEXITED | WNOWAIT};
  EXPECT_EQ(family.wait(10, 10, kLook).zombie, 21);
  EXPECT_EQ(family.wait(10, 11, kLook).zombie, 20);
  EXPECT_EQ(family.wait(10, 12, kLook).zombie, 21);
  family.end_thread(10, 11);
  EXPECT_EQ(family.wait(10, 10, kAnyChild).zombie, 21);
  EXPECT_EQ(family.wait(10, 10, {.options = WEXITED | __WNOTHREAD}).zombie, 20);
}

TEST(Family, GroupStaysWithinItsSession) {
  Family family = three_generations();
  EXPECT_EQ(family.set_group(10, 12, 12), ESRCH);
  EXPECT_EQ(family.set_group(10, 11, 11), 0);
  EXPECT_EQ(family.start_session(11), EPERM);
  EXPECT_EQ(family.set_group(12, 12, 11), 0);
  EXPECT_EQ(family.start_session(12), 0);
  EXPECT_EQ(family.set_group(11, 12, 11), EPERM);
  EXPECT_EQ(family.set_group(11, 11, 12), EPERM);
  family.execute(11);
  EXPECT_EQ(family.set_group(10, 11, 10), EACCES);
}

}  // namespace
}  // namespace plumbline::supervisor
