#include "sim/linux/supervisor/machine_probe.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace plumbline::supervisor {
namespace {

namespace fs = std::filesystem;

// A folder stands for /proc, because a test cannot turn AppArmor on.
class Settings : public testing::Test {
 protected:
  void SetUp() override {
    set("self/status", "Name:\tplumbline\nSeccomp:\t0\nSeccomp_filters:\t0");
    set("self/attr/apparmor/current", "unconfined");
    set("sys/kernel/osrelease", "5.12.0");
    set("sys/kernel/apparmor_restrict_unprivileged_userns", "0");
    set("sys/user/max_user_namespaces", "100");
  }
  void TearDown() override { fs::remove_all(proc); }

  void set(const std::string& name, const std::string& text) const {
    fs::create_directories((proc / name).parent_path());
    std::ofstream(proc / name) << text << '\n';
  }

  const fs::path proc = fs::temp_directory_path() / ("proc-" + std::to_string(::getpid()));
};

TEST_F(Settings, AMachineWithoutRestrictionsNeedsNoRemedy) {
  EXPECT_EQ(remedy_for_settings(proc), "");
}

TEST_F(Settings, DockerOnUbuntuNeedsThreeChanges) {
  set("self/status", "Name:\tplumbline\nSeccomp:\t2\nSeccomp_filters:\t1");
  set("self/attr/apparmor/current", "docker-default (enforce)");
  set("sys/kernel/apparmor_restrict_unprivileged_userns", "1");
  EXPECT_EQ(remedy_for_settings(proc),
            "start the container with --security-opt seccomp=unconfined --security-opt "
            "apparmor=unconfined, and run `sudo sysctl "
            "kernel.apparmor_restrict_unprivileged_userns=0` outside of any container");
}

TEST_F(Settings, UbuntusOwnProfileIsNoSignOfAContainer) {
  set("self/attr/apparmor/current", "unprivileged_userns (enforce)");
  set("sys/kernel/apparmor_restrict_unprivileged_userns", "1");
  EXPECT_TRUE(remedy_for_settings(proc).starts_with("run `sudo sysctl"));
}

TEST_F(Settings, AnOldKernelIsNamed) {
  set("sys/kernel/osrelease", "5.4.0-216-generic");
  EXPECT_EQ(remedy_for_settings(proc), "use Linux 5.12 or later");
}

}  // namespace
}  // namespace plumbline::supervisor
