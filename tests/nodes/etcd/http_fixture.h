#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "network/http1/client.h"
#include "nodes/etcd/node.h"
#include "tests/nodes/etcd/elect.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::etcd::test {

// Without the numbers of cluster, member and term.
inline std::string without_ids(std::string json) {
  for (const std::string before : {R"("cluster_id":")", R"("member_id":")", R"(,"raft_term":")"}) {
    for (std::size_t at = 0; (at = json.find(before)) != json.npos;) {
      json.erase(at, json.find('"', at + before.size()) + (before[0] == ',' ? 1 : 2) - at);
    }
  }
  return json;
}

// Three simulated members, and their clients by HTTP/1. An answer is its status and its body.
class HttpFixture : public ::testing::Test {
 protected:
  using Text = std::shared_ptr<std::string>;

  explicit HttpFixture(const Options& options = {.engine = std::nullopt})
      : cluster_({.make = [options](World& world, std::vector<replica::ReplicaOptions> groups) {
          return std::make_unique<Node>(world, std::move(groups.front()), options);
        }}) {}

  // Returns at once. The text is empty until there is an answer; after `patience` the client
  // leaves.
  Text begin(NodeId node, const http1::Request& request, Duration patience = seconds(50)) {
    const auto text = std::make_shared<std::string>();
    cluster_.start_client([=, address = cluster_.server(node).address](Yield& yield, World& world) {
      const http1::Reply reply =
          http1::ask(yield, world, address, request, world.clock.now() + patience);
      *text = std::to_string(reply.status) + " " + without_ids(reply.body);
    });
    return text;
  }
  // The same for a stream: the text grows with its chunks.
  Text listen(NodeId node, const http1::Request& request, Duration patience = seconds(50)) {
    const auto text = std::make_shared<std::string>();
    cluster_.start_client([=, address = cluster_.server(node).address](Yield& yield, World& world) {
      const Instant end = world.clock.now() + patience;
      http1::Client client(world, address);
      client.begin(yield, request, end);
      for (Bytes bytes; !(bytes = client.read(yield, end)).empty();) *text += bytes;
    });
    return text;
  }
  std::string wait_for(const Text& text) {
    cluster_.simulation.run_until([&] { return !text->empty(); }, now() + seconds(60));
    return *text;
  }
  void pass(Duration time) {
    cluster_.simulation.run_until([] { return false; }, now() + time);
  }

  static http1::Request v3(const std::string& path, const Bytes& body) {
    return {.method = "POST", .path = "/v3/" + path, .body = body};
  }
  std::string post(const std::string& path, const Bytes& body) {
    return wait_for(begin(leader_, v3(path, body)));
  }
  std::string get(NodeId node, const std::string& path, const std::string& query = "") {
    return wait_for(begin(node, {.method = "GET", .path = path, .query = query}));
  }
  // Empty if there is no such sample.
  std::string metric(NodeId node, const std::string& sample) {
    const std::string text = get(node, "/metrics");
    const std::size_t at = text.find("\n" + sample + " ");
    if (at == text.npos) return "";
    const std::size_t value = at + sample.size() + 2;
    return text.substr(value, text.find('\n', value) - value);
  }
  TrueTime now() const { return cluster_.simulation.now(); }

  replica::test::Cluster cluster_;
  NodeId leader_ = elect(cluster_);
  NodeId follower_ = cluster_.followers().front();
};

}  // namespace plumbline::etcd::test
