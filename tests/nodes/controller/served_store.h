#pragma once

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "network/http1/client.h"
#include "network/http1/events.h"
#include "nodes/controller/node.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::controller::test {

using nlohmann::json;
using Lines = std::vector<std::string>;

// Three simulated members. Requests go to a follower, unless a test changes `server_`.
class ServedStore : public ::testing::Test {
 protected:
  // A response that is read while the test goes on.
  struct Reader {
    int status = 0;
    Bytes body;
    bool is_paused = false;
    bool has_ended = false;

    // Of a stream: "key=value", "key deleted", "reset" or "synced", with " #id". A value is cut
    // after eight bytes. Heartbeats without news are left out.
    Lines events() const;
  };

  void start(const Options& options = {},
             const std::function<void(replica::ReplicaOptions&)>& tune = {});
  void restart_all();
  void pass(Duration time) { simulation().run_for(time); }
  sim::Simulation& simulation() { return cluster_->simulation; }
  NodeId leader() const { return *cluster_->leader(); }

  // `line` is "GET /path?query".
  http1::Reply ask(const std::string& line, const Bytes& body = "",
                   const http1::Headers& headers = {});
  int status(const std::string& line, const Bytes& body = "", const http1::Headers& headers = {}) {
    return ask(line, body, headers).status;
  }
  std::shared_ptr<Reader> open(const std::string& target, const http1::Headers& headers = {},
                               bool is_paused = false);
  // These expect 200. `path` is "namespace/key".
  json get(const std::string& target);
  void put(const std::string& path, const std::string& value, json members = json::object());
  void put_many(const std::string& space, int keys, const json& members);
  // Or the status.
  std::string value(const std::string& path);

  Options options_;  // for the next start of a member
  std::optional<replica::test::Cluster> cluster_;
  std::map<NodeId, std::shared_ptr<MemoryBudget>> memory_;
  NodeId server_;
  std::string token_;

 private:
  http1::Request request_of(const std::string& line, const Bytes& body,
                            http1::Headers headers) const;
};

}  // namespace plumbline::controller::test
