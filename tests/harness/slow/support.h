#pragma once

#include <gtest/gtest.h>

#include "nodes/client/kv_client.h"
#include "scenarios/processes/process_cluster.h"
#include "scenarios/stores/map/map_system.h"
#include "tests/real/support.h"

namespace plumbline::harness {

inline const scenarios::System& map() {
  static const scenarios::System map = scenarios::map_system();
  return map;
}

inline scenarios::Scenario three_nodes() {
  scenarios::Scenario scenario;
  scenario.name = "test";
  scenario.cluster.nodes = 3;
  scenario.cluster.election_timeout_ms = 300;
  scenario.cluster.heartbeat_ms = 60;
  return scenario;
}

// For writes that must succeed. Without a session, a slow answer or a change of the leader leaves
// the outcome of a write unknown.
inline client::Options with_session(std::vector<client::Server> servers) {
  return {.servers = std::move(servers), .session = true, .forgets_session = true};
}

// A cluster of processes without workloads, to be used by nodes of the test.
class ClusterTest : public ::testing::Test {
 protected:
  void open(const scenarios::Scenario& scenario) {
    ProcessClusterOptions options;
    options.system = &map();
    options.program = program_;
    options.directory = directory_.path() + "/cluster";
    options.seed = 1;
    auto cluster = ProcessCluster::open(loop_, scenario, std::move(options));
    ASSERT_TRUE(cluster.ok()) << cluster.error().message();
    cluster_ = std::move(*cluster);
  }
  void start(const scenarios::Scenario& scenario) {
    ASSERT_NO_FATAL_FAILURE(open(scenario));
    start_nodes();
  }
  void start_nodes() {
    const Status started = cluster_->start_nodes(real::kPatience);
    ASSERT_TRUE(started.ok()) << started.error().message();
  }
  // A node of this process that runs `body` and is done.
  std::unique_ptr<real::AsioWorld> client(std::uint32_t id,
                                          UniqueFunction<void(World&, Yield&)> body) {
    real::AsioWorldOptions options;
    options.self = NodeId(id);
    options.directory = directory_.path() + "/client" + std::to_string(id);
    options.seed = 1;
    auto world = real::AsioWorld::open(loop_, std::move(options), sink_);
    EXPECT_TRUE(world.ok());
    ++clients_running_;
    (*world)->world().tasks.spawn(
        "client", [this, &ports = (*world)->world(), body = std::move(body)](Yield& yield) mutable {
          body(ports, yield);
          --clients_running_;
        });
    return std::move(*world);
  }
  bool all_done(Duration limit) {
    return loop_.run_until([this] { return clients_running_ == 0; }, limit);
  }

  std::string program_ = PLUMBD;
  real::TempDirectory directory_;
  real::EventLoop loop_;
  trace::NullSink sink_;
  std::unique_ptr<ProcessCluster> cluster_;
  int clients_running_ = 0;
};

}  // namespace plumbline::harness
