#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sim/linux/hosts/hosts.h"
#include "sim/linux/hosts/trial_boot.h"

namespace plumbline::hosts {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// Node 1 is a server, and node 2 a client.
class HostRecords : public testing::TestWithParam<std::uint32_t> {
 protected:
  void SetUp() override {
    if (const auto& need = probe_hosts(); !need.is_met) GTEST_SKIP() << need.remedy;
    const auto take = [this](NodeId host, std::string_view line) {
      EXPECT_EQ(host, node);
      records.emplace_back(line);
    };
    hosts = *Hosts::open(simulation, {.servers = 1, .on_record = take});
    simulation.add_node(node, "host", [this](World& world) { return hosts->boot(world); });
    simulation.start(node);
  }

  // Returns what the command has printed.
  std::string run(std::vector<std::string> command) {
    std::string output;
    Launch launch{.command = std::move(command),
                  .environment = {"PATH=/usr/bin:/bin", "ANTITHESIS_OUTPUT_DIR=/tmp"},
                  .inherits_environment = false};
    launch.on_log = launch.on_output = [&](std::string_view bytes) { output += bytes; };
    const auto process = static_cast<Host*>(simulation.node(node))->launch(std::move(launch));
    simulation.run_for(seconds(5));
    EXPECT_EQ(process->status(), 0) << output;
    return output;
  }

  const NodeId node{GetParam()};
  sim::Simulation simulation{sim::Options{}};
  std::shared_ptr<Hosts> hosts;
  std::vector<std::string> records;
};

TEST_P(HostRecords, ScriptAppendsOrOverwritesWithOrWithoutANewline) {
  run({"sh", "-ec", R"(
    echo '{"a": 1}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl
    printf '{"b": "}"}\n\n{"c": {}}' >$ANTITHESIS_OUTPUT_DIR//sdk.json
    cd $ANTITHESIS_OUTPUT_DIR
    echo '{"d": 1}' >/dev/shm/line; cat /dev/shm/line >>./sdk.jsonl
    printf nonsense | tee -a $ANTITHESIS_SDK_LOCAL_OUTPUT
    echo '{"e": 1}' >/dev/shm/sdk.jsonl)"});
  EXPECT_THAT(records, ElementsAre(R"({"a": 1})", R"({"b": "}"})", R"({"c": {}})", R"({"d": 1})",
                                   "nonsense"));
}

TEST_P(HostRecords, TruncationErasesNothingAndPiecesOfTwoOpensDoNotMix) {
  run({"python3", "-ISc", R"(
import os
path = os.environ["ANTITHESIS_SDK_LOCAL_OUTPUT"]
one, two = (os.open(path, os.O_RDWR | os.O_CREAT) for _ in "12")
os.write(one, b'{"a": {}')
os.ftruncate(two, 0); os.fchmod(two, 0o644); os.ftruncate(two, 0)
os.write(two, b'{"b": "\\"}'); os.write(two, b'"}'); os.write(two, b'\n'); os.fsync(two)
os.write(one, b'}\n'))"});
  EXPECT_THAT(records, ElementsAre(R"({"b": "\"}"})", R"({"a": {}})"));
}

TEST_P(HostRecords, LibraryWritesRecordsAndIsNoInputOfTheMachine) {
  EXPECT_EQ(run({"python3", "-ISc", R"(
import ctypes, os
library = ctypes.CDLL("/usr/lib/libvoidstar.so")
library.fuzz_json_data(b'{"a": 1} and more', 8); library.fuzz_flush()
library.fuzz_get_random.restype = ctypes.c_uint64
numbers = {library.fuzz_get_random() >> 32 for _ in range(9)}
print(os.path.isfile("/usr/lib/libvoidstar.so"), len(numbers), library.init_coverage_module(9, b""),
      library.notify_coverage(1), library["__sanitizer_cov_trace_pc_guard_internal"](0, 0)))"}),
            "True 9 0 0 0\n");
  EXPECT_THAT(records, ElementsAre(R"({"a": 1})"));
  EXPECT_FALSE(hosts->inputs().contains("/usr/lib/libvoidstar.so"));
}

TEST_P(HostRecords, ProgramAsksToStopFaultsOnlyForANumber) {
  const std::string usage = "usage: $ANTITHESIS_STOP_FAULTS SECONDS\n2\n";
  EXPECT_EQ(run({"sh", "-c", R"(stop() { $ANTITHESIS_STOP_FAULTS "$@"; echo $?; }
                                stop; stop ''; stop 5s; stop 1 2)"}),
            usage + usage + usage + usage);
  EXPECT_THAT(records, IsEmpty());
  run({"sh", "-ec", "$ANTITHESIS_STOP_FAULTS 90; $ANTITHESIS_STOP_FAULTS 0.5"});
  EXPECT_THAT(records,
              ElementsAre(R"({"plumbline_stop_faults": 90})", R"({"plumbline_stop_faults": 0.5})"));
}

INSTANTIATE_TEST_SUITE_P(ServerAndClient, HostRecords, testing::Values(1, 2));

}  // namespace
}  // namespace plumbline::hosts
