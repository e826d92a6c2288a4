#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "network/etcd/admin.pb.h"
#include "network/http2/client.h"
#include "nodes/base/hash.h"
#include "nodes/base/little_endian.h"
#include "nodes/etcd/node.h"
#include "nodes/etcd/state/engine_backend.h"
#include "tests/nodes/etcd/elect.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::etcd {

namespace pb = etcdserverpb;

// It cannot be compressed.
inline Bytes noise(std::size_t bytes, std::uint64_t seed) {
  Bytes value;
  while (value.size() < bytes) append_number(value, combine(mix(seed), value.size()));
  return value.substr(0, bytes);
}

inline pb::RangeRequest every_key() {
  pb::RangeRequest range;
  range.set_key(Bytes(1, '\0'));
  range.set_range_end(Bytes(1, '\0'));
  return range;
}

struct MaintainedStore {
  using Prepare = std::function<void(World&, const replica::ReplicaOptions&)>;
  struct Called {
    http2::GrpcStatus status;
    std::vector<Bytes> messages;
  };

  // `first_prepare` may write to the disk before a member starts.
  explicit MaintainedStore(const MaintenanceOptions& maintenance = {}, Prepare first_prepare = {},
                           std::uint32_t nodes = 3)
      : prepare(std::move(first_prepare)),
        cluster(
            {.nodes = nodes,
             .make =
                 [this, maintenance](World& world, std::vector<replica::ReplicaOptions> groups) {
                   if (prepare) prepare(world, groups.front());
                   Options options;
                   options.engine->flush_bytes = 32 << 10;
                   options.engine->table_bytes = 16 << 10;
                   options.maintenance = maintenance;
                   return std::make_unique<Node>(world, std::move(groups.front()), options);
                 }}),
        server(test::elect(cluster)) {}

  Called call(const std::string& method, const google::protobuf::MessageLite& request) {
    Called called;
    cluster.run_client([&](Yield& yield, World& world) {
      http2::Client client(world, cluster.server(server).address);
      http2::ClientCall open = client.begin(yield, "/etcdserverpb." + method);
      open.write(yield, request.SerializeAsString());
      open.finish_writing();
      while (auto message = open.read(yield)) called.messages.push_back(std::move(*message));
      called.status = open.wait_for_status(yield);
    });
    return called;
  }
  // All messages, merged.
  template <class Response>
  Response ask(const std::string& method, const google::protobuf::MessageLite& request) {
    const Called called = call(method, request);
    EXPECT_EQ(called.status.message, "") << method;
    Response response;
    for (const Bytes& message : called.messages) EXPECT_TRUE(response.MergeFromString(message));
    return response;
  }

  http2::GrpcStatus put(const Bytes& key, const Bytes& value, std::int64_t lease = 0) {
    pb::PutRequest request;
    request.set_key(key);
    request.set_value(value);
    request.set_lease(lease);
    return call("KV/Put", request).status;
  }
  void fill(int keys, std::size_t bytes) {
    for (int i = 0; i < keys; ++i) ASSERT_TRUE(put("k" + std::to_string(i), noise(bytes, i)).ok());
  }
  http2::GrpcStatus erase_all() {
    pb::DeleteRangeRequest request;
    request.set_key("k");
    request.set_range_end("l");
    return call("KV/DeleteRange", request).status;
  }
  http2::GrpcStatus grant(std::int64_t lease) {
    pb::LeaseGrantRequest request;
    request.set_id(lease);
    request.set_ttl(1000);
    return call("Lease/LeaseGrant", request).status;
  }
  void compact() {
    pb::CompactionRequest request;
    request.set_revision(mvcc::number_of(machine(server).revision()));
    ask<pb::CompactionResponse>("KV/Compact", request);
  }
  void compact_and_defragment() {
    compact();
    ask<pb::DefragmentResponse>("Maintenance/Defragment", pb::DefragmentRequest());
  }
  pb::AlarmResponse change_alarm(pb::AlarmRequest::AlarmAction action, const Alarm& alarm) {
    pb::AlarmRequest request;
    request.set_action(action);
    request.set_alarm(alarm.type);
    request.set_memberid(alarm.member);
    return ask<pb::AlarmResponse>("Maintenance/Alarm", request);
  }
  std::set<Alarm> alarms() {
    const pb::AlarmResponse listed = change_alarm(pb::AlarmRequest::GET, {});
    std::set<Alarm> all;
    for (const auto& one : listed.alarms()) all.insert({one.alarm(), one.memberid()});
    return all;
  }
  Bytes save() {
    const Called called = call("Maintenance/Snapshot", pb::SnapshotRequest());
    EXPECT_EQ(called.status.message, "");
    Bytes file;
    for (const Bytes& message : called.messages) {
      pb::SnapshotResponse part;
      EXPECT_TRUE(part.ParseFromString(message));
      file += part.blob();
    }
    return file;
  }
  const Machine& machine(NodeId node) {
    return static_cast<const Machine&>(cluster.replica(node).state());
  }

  // Starts a follower again with changed records.
  NodeId forge(const std::function<void(mvcc::Backend&)>& change) {
    const NodeId node = cluster.followers().front();
    cluster.settle();
    cluster.replica(node).group(GroupId(1))->renew_snapshot();
    cluster.simulation.run_for(seconds(1));
    cluster.simulation.kill(node);
    prepare = [&](World& world, const replica::ReplicaOptions&) {
      world.workers.run(Yield::never(), [&] {
        const auto engine = storage::Engine::open(Yield::never(), world, Node::kDirectory,
                                                  {.group_of = mvcc::group_in});
        EngineBackend records(**engine);
        change(records);
        EXPECT_TRUE((*engine)->commit(Yield::never()) && (*engine)->flush(Yield::never()));
      });
    };
    cluster.simulation.start(node);
    cluster.simulation.run_for(milliseconds(1));
    prepare = {};
    return node;
  }

  Prepare prepare;
  replica::test::Cluster cluster;
  NodeId server;  // of all calls
};

}  // namespace plumbline::etcd
