#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <csignal>
#include <filesystem>
#include <memory>
#include <string>

#include "sim/hosts/hosts.h"
#include "sim/hosts/trial_boot.h"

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

TEST_F(HostCommands, MissingProgramEndsAsInAShell) {
  const auto process = launch({{"/no/such/program"}});
  EXPECT_THAT(output_within(1), testing::HasSubstr("cannot start /no/such/program"));
  EXPECT_EQ(process->status(), W_EXITCODE(127, 0));
}

}  // namespace
}  // namespace plumbline::hosts
