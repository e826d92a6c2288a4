#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include "network/http2/client.h"
#include "nodes/partition/client/client.h"
#include "nodes/partition/node.h"
#include "nodes/world/address.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::partition {

using http2::GrpcCode;

inline mkv::UpsertRequest items(const std::map<Bytes, Bytes>& values) {
  mkv::UpsertRequest request;
  for (const auto& [key, value] : values) {
    mkv::Item& item = *request.add_items();
    item.set_key(key);
    item.set_value(value);
  }
  return request;
}

inline mkv::TxnRequest call_of(const std::string& function, const Bytes& key,
                               const Bytes& argument) {
  mkv::TxnRequest request;
  mkv::Operation& call = *request.add_operations();
  call.set_kind(mkv::Operation::CALL);
  call.set_function(function);
  call.set_key(key);
  call.set_value(argument);
  return request;
}

template <class Request>
Request about(std::uint64_t id) {
  Request request;
  request.set_id(id);
  return request;
}

// Four simulated nodes. The first three have partition 1 before "m", and partition 2.
class Partitions : public ::testing::Test {
 protected:
  static constexpr std::uint16_t kControlPort = 6001;
  using Message = google::protobuf::MessageLite;

  void start() {
    cluster_.elect();
    wait(seconds(1));
  }
  void wait(Duration time) { cluster_.simulation.run_for(time); }
  void lose_power() {
    for (const NodeId node : cluster_.nodes) cluster_.simulation.power_loss(node);
    start();
  }

  Client::Options client_options() const {
    Client::Options options{.servers = {}, .attempt = seconds(3), .token = token_};
    for (const client::Server& server : cluster_.servers())
      options.servers.insert(options.servers.begin(), server.address);
    return options;
  }
  template <class Request>
  Outcome send(Outcome (Client::*method)(Yield&, const Request&, Instant), const Request& request) {
    Outcome outcome;
    cluster_.run_client([&](Yield& yield, World& world) {
      Client client(world, client_options());
      outcome = (client.*method)(yield, request, world.clock.now() + seconds(3));
    });
    return outcome;
  }
  std::uint64_t put(const std::map<Bytes, Bytes>& values) {
    const Outcome stored = send(&Client::upsert, items(values));
    EXPECT_EQ(stored.response.status(), mkv::SUCCESS) << stored.detail;
    return stored.response.etag();
  }
  // The value, or the name of the status.
  static std::string shown(const mkv::Response& response) {
    return response.status() == mkv::SUCCESS ? response.value()
                                             : mkv::Status_Name(response.status());
  }
  std::string get(const Bytes& key) { return shown(send(&Client::get, key).response); }

  // One call of one node, which is not repeated. The result is there when the call has ended.
  std::shared_ptr<std::optional<http2::Reply>> begin_call(NodeId node, const std::string& method,
                                                          const Message& request) {
    auto reply = std::make_shared<std::optional<http2::Reply>>();
    Address address = cluster_.server(node).address;
    if (method.starts_with("ControlPlane")) address.port = kControlPort;
    cluster_.start_client(
        [=, token = token_, bytes = request.SerializeAsString()](Yield& yield, World& world) {
          *reply = http2::Client(world, address)
                       .call(yield, "/mkv." + method, bytes,
                             {world.clock.now() + seconds(30), credentials_of(token)});
        });
    return reply;
  }
  http2::Reply end_call(const std::shared_ptr<std::optional<http2::Reply>>& reply) {
    cluster_.simulation.run_until([&] { return reply->has_value(); });
    return **reply;
  }
  template <class Response = mkv::Response>
  Response ask(NodeId node, const std::string& method, const Message& request) {
    const http2::Reply reply = end_call(begin_call(node, method, request));
    Response response;
    EXPECT_TRUE(reply.status.ok() && response.ParseFromString(reply.message))
        << method << ": " << reply.status.message;
    return response;
  }
  mkv::Response get_at(NodeId node, const Bytes& key) {
    mkv::GetRequest request;
    request.set_key(key);
    return ask(node, "DataPlane/Get", request);
  }

  GrpcCode control(const std::string& method, const Message& request) {
    return end_call(begin_call(NodeId(1), "ControlPlane/" + method, request)).status.code;
  }
  GrpcCode split(std::uint64_t id, const Bytes& key) {
    auto request = about<mkv::SplitRequest>(id);
    request.add_keys(key);
    return control("Split", request);
  }
  GrpcCode merge(std::uint64_t id) { return control("Merge", about<mkv::MergeRequest>(id)); }
  GrpcCode move(std::uint64_t id, const std::vector<std::uint32_t>& nodes) {
    auto request = about<mkv::MoveRequest>(id);
    for (const std::uint32_t node : nodes) request.add_nodes(node);
    return control("Move", request);
  }
  GrpcCode add(std::uint64_t id, placement::Range range,
               const std::vector<std::string>& stages = {}) {
    auto request = about<mkv::AddPartitionRequest>(id);
    placement::set_range(request, range);
    for (const std::string& stage : stages) request.add_stages(stage);
    return control("AddPartition", request);
  }
  // Such as "1[,m) 2[m,) ".
  std::string ranges() {
    std::string text;
    const auto all =
        ask<mkv::Partitions>(NodeId(1), "ControlPlane/ListPart", mkv::ListPartRequest());
    for (const mkv::Partition& one : all.partitions())
      text += std::to_string(one.id()) + "[" + one.start() + "," + one.end() + ") ";
    return text;
  }
  NodeId leader_of(const Bytes& key) {
    const Address server = send(&Client::get, key).server;
    return *std::find_if(cluster_.nodes.begin(), cluster_.nodes.end(),
                         [&](NodeId node) { return cluster_.server(node).address == server; });
  }

  std::unique_ptr<replica::Replica> make(World& world, replica::ReplicaOptions options) {
    options.other_client_addresses = {{options.client_address.host, kControlPort}};
    options.empty_disk_is_new = true;
    options.snapshot_log_entries = 20;
    options.raft.trailing_entries = 4;
    options.nodes = [this] {
      std::map<NodeId, replica::NodeAddresses> nodes;
      for (const client::Server& server : cluster_.servers())
        nodes[server.node].for_clients = text_of(server.address);
      return nodes;
    };
    return std::make_unique<Node>(world, std::move(options), options_);
  }

  std::string token_ = "a secret of the test";
  Options options_{.split_at = {"m"}, .token = token_, .patience = milliseconds(400)};
  replica::test::Cluster cluster_{
      {.nodes = 4, .make = [this](World& world, std::vector<replica::ReplicaOptions> groups) {
         return make(world, std::move(groups.front()));
       }}};
};

}  // namespace plumbline::partition
