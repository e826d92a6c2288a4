#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/etcd/messages.pb.h"
#include "network/http2/client.h"
#include "nodes/etcd/node.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::etcd::streams_test {

namespace pb = etcdserverpb;
using replica::test::Cluster;

template <class Response>
Response parsed(const std::optional<Bytes>& bytes) {
  Response response;
  EXPECT_TRUE(bytes && response.ParseFromString(*bytes));
  return response;
}

// A client of one server.
class Client {
 public:
  Client(Yield& yield, World& world, const Address& server)
      : yield_(yield), world_(world), client_(world, server) {}

  http2::Reply call(const std::string& method, const Bytes& request) {
    return client_.call(yield_, "/etcdserverpb." + method, request,
                        {.deadline = world_.clock.now() + seconds(10)});
  }
  template <class Response, class Request>
  Response call(const std::string& method, const Request& request) {
    const http2::Reply reply = call(method, request.SerializeAsString());
    EXPECT_TRUE(reply.status.ok()) << method << ": " << reply.status.message;
    return parsed<Response>(reply.message);
  }
  std::int64_t put(const Bytes& key, const Bytes& value, std::int64_t lease = 0) {
    pb::PutRequest request;
    request.set_key(key);
    request.set_value(value);
    request.set_lease(lease);
    return call<pb::PutResponse>("KV/Put", request).header().revision();
  }
  std::int64_t count(const Bytes& key) {
    pb::RangeRequest request;
    request.set_key(key);
    return call<pb::RangeResponse>("KV/Range", request).count();
  }
  std::int64_t grant(std::int64_t ttl) {
    pb::LeaseGrantRequest request;
    request.set_ttl(ttl);
    return call<pb::LeaseGrantResponse>("Lease/LeaseGrant", request).id();
  }
  std::int64_t time_left(std::int64_t lease) {
    pb::LeaseTimeToLiveRequest request;
    request.set_id(lease);
    return call<pb::LeaseTimeToLiveResponse>("Lease/LeaseTimeToLive", request).ttl();
  }
  http2::ClientCall begin(const std::string& method, const http2::Metadata& metadata = {}) {
    return client_.begin(yield_, "/etcdserverpb." + method, {.metadata = metadata});
  }

 private:
  Yield& yield_;
  World& world_;
  http2::Client client_;
};

inline std::unique_ptr<replica::Replica> make_node(World& world,
                                                   std::vector<replica::ReplicaOptions> groups) {
  return std::make_unique<Node>(world, std::move(groups.front()));
}

class EtcdStreams : public ::testing::Test {
 protected:
  EtcdStreams() { leader_ = cluster_.elect(); }

  Address address(NodeId node) const { return cluster_.server(node).address; }

  Cluster cluster_{{.tune =
                        [](replica::ReplicaOptions& options) {
                          options.snapshot_log_entries = 20;
                          options.raft.trailing_entries = 4;
                        },
                    .make = make_node}};
  NodeId leader_;
};

}  // namespace plumbline::etcd::streams_test
