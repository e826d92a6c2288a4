#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <memory>
#include <sstream>
#include <string>

#include "sim/linux/hosts/hosts.h"
#include "sim/linux/hosts/trial_boot.h"

namespace plumbline::hosts {
namespace {

class HostCommands : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto& need = probe_hosts(); !need.is_met) GTEST_SKIP() << need.remedy;
    hosts = *Hosts::open(simulation, {.servers = 1, .environment = {"A=1", "B=1"}});
    simulation.add_node(node, "n1", [this](World& world) { return hosts->boot(world); });
    simulation.start(node);
  }

  std::unique_ptr<Process> launch(Launch launch) {
    launch.on_log = launch.on_output = [this](std::string_view bytes) { output += bytes; };
    return static_cast<Host*>(simulation.node(node))->launch(std::move(launch));
  }
  std::unique_ptr<Process> shell(const std::string& text) {
    return launch({{"sh", "-c", text}, {"B=2"}});
  }
  std::string output_within(int duration) {
    simulation.run_for(seconds(duration));
    return std::exchange(output, {});
  }

  const NodeId node{1};
  sim::Simulation simulation{sim::Options{}};
  std::shared_ptr<Hosts> hosts;
  std::string output;
};

TEST_F(HostCommands, InputLargerThanAPipeArrivesAndEnds) {
  const auto process = shell("sleep 2; wc -c; exit $A$B");
  process->send(std::string(200'000, 'x'));
  process->close_input();
  EXPECT_EQ(output_within(1), "");
  EXPECT_FALSE(process->has_read_all());
  EXPECT_EQ(output_within(2), "200000\n");
  EXPECT_TRUE(process->has_read_all());
  EXPECT_EQ(process->status(), W_EXITCODE(12, 0));
}

TEST_F(HostCommands, BackgroundOutlivesItsShellButNotItsProcessObject) {
  auto process = shell("while sleep 2; do echo x; done &");
  EXPECT_EQ(output_within(3), "x\n");
  EXPECT_EQ(process->status(), 0);
  process->signal(SIGSTOP);
  EXPECT_EQ(output_within(10), "");
  process->signal(SIGCONT);
  EXPECT_EQ(output_within(1), "x\n");
  process.reset();
  EXPECT_EQ(output_within(10), "");
}

TEST_F(HostCommands, KillAtAnyMomentLeavesAHostThatBootsAgain) {
  for (int i = 0; i < 20; ++i) {
    const auto process = shell("while :; do env true | cat; done");
    simulation.run_for(microseconds(20 * i));
    if (i % 2 == 0) process->signal(SIGKILL);
    simulation.run_for(microseconds(i));
    simulation.kill(node);
    process->send("too late");
    EXPECT_EQ(process->status(), SIGKILL);
    EXPECT_TRUE(std::filesystem::exists(hosts->root_of(node) + "/run/plumbline-hosts/n1/data"));
    simulation.start(node);
  }
  const auto process = shell("echo up");
  EXPECT_EQ(output_within(1), "up\n");
}

// Only with a past does the supervisor make steps ahead. A file in /dev/shm causes no note.
TEST_F(HostCommands, StepsMadeAheadShowNeitherInTheTraceNorAfterAnEarlyStop) {
  const auto observe = [this](bool shares_past) {
    sim::Simulation own{sim::Options{}};
    const auto all = *Hosts::open(own, {.servers = 1, .shares_past = shares_past});
    own.add_node(node, "n1", [&](World& world) { return all->boot(world); });
    own.set_clock_rate(node, 100'000);
    own.start(node);
    const auto process =
        static_cast<Host*>(own.node(node))
            ->launch({{"sh", "-c", "while sleep 0.01; do date +%s%N >>/dev/shm/times; done"}});
    own.run_until([&] { return own.now() > TrueTime{} + milliseconds(120); });
    std::ostringstream seen;
    seen << std::ifstream(all->root_of(node) + "/dev/shm/times").rdbuf() << own.trace().hash();
    return seen.str();
  };
  const std::string plain = observe(false);
  EXPECT_GT(std::ranges::count(plain, '\n'), 5);
  EXPECT_EQ(observe(true), plain);
}

TEST_F(HostCommands, KernelKeepsItsStateUntilALossOfPower) {
  const auto run = [this](const std::string& text) {
    const auto process = shell(text);
    return output_within(1);
  };
  const std::string boot = "cat /proc/sys/kernel/random/boot_id; grep btime /proc/stat";
  const std::string memory = R"(stat -c '%s %u %y' /dev/shm/kept; python3 -ISc '
import ctypes; c = ctypes.CDLL(None); status = (ctypes.c_int * 28)()
c.shmctl(c.shmget(7, 0, 0), 2, status)
print("creator", status[20], "value", c.semctl(c.semget(7, 0, 0), 0, 12))')";
  ASSERT_EQ(run(R"(echo text >/dev/shm/kept; chown 7 /dev/shm/kept; python3 -ISc '
import ctypes; c = ctypes.CDLL(None)
c.shmget(7, 1, 0o1600); c.semctl(c.semget(7, 1, 0o1600), 0, 16, 5)')"),
            "");
  const std::string first_boot = run(boot);
  const std::string first_memory = run(memory);
  EXPECT_THAT(first_memory, testing::MatchesRegex("5 7 2024.*creator [1-9][0-9]+ value 5\n"));
  const double uptime = std::stod(run("cat /proc/uptime"));

  simulation.kill(node);
  simulation.run_for(seconds(10));
  simulation.start(node);
  EXPECT_NEAR(std::stod(run("cat /proc/uptime")), uptime + 11, 0.2);
  EXPECT_EQ(run(boot), first_boot);
  EXPECT_EQ(run(memory), first_memory);

  // The power fails while the node is down, and the next start ends before its first step.
  simulation.kill(node);
  simulation.power_loss(node);
  simulation.start(node);
  simulation.kill(node);
  simulation.start(node);
  const std::string second_boot = run(boot);
  EXPECT_NE(second_boot.substr(0, 36), first_boot.substr(0, 36));
  EXPECT_NE(second_boot.substr(36), first_boot.substr(36));
  EXPECT_THAT(run(memory), testing::MatchesRegex("stat: .*creator 0 value -1\n"));
}

TEST_F(HostCommands, PauseOfTheHostInterruptsEpollButNotPoll) {
  const auto process = shell(R"sh(
for call in 'epoll_wait(c.epoll_create(1), bytes(12), 1, 5000)' 'poll(0, 0, 5000)'; do
  python3 -ISc "import ctypes; c = ctypes.CDLL(None); print(c.$call)" &
done)sh");
  EXPECT_EQ(output_within(1), "");
  simulation.pause(node);
  EXPECT_EQ(output_within(1), "");
  simulation.resume(node);
  EXPECT_EQ(output_within(1), "-1\n");
  EXPECT_EQ(output_within(3), "0\n");
}

TEST_F(HostCommands, MissingProgramEndsAsInAShell) {
  const auto process = launch({{"/no/such/program"}});
  EXPECT_THAT(output_within(1), testing::HasSubstr("cannot start /no/such/program"));
  EXPECT_EQ(process->status(), W_EXITCODE(127, 0));
}

}  // namespace
}  // namespace plumbline::hosts
