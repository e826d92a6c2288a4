#include "nodes/etcd/cluster.h"

#include <utility>

#include "nodes/etcd/requests.h"
#include "nodes/etcd/response.h"
#include "nodes/raft/membership.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;

constexpr Duration kPublishAgainEvery = milliseconds(50);

}  // namespace

Cluster::Cluster(World& world, replica::Group& group, Executor& executor, http2::Server& server)
    : world_(world), group_(group), executor_(executor) {
  server.add("/etcdserverpb.Cluster/MemberList",
             [this](Yield& yield, http2::ServerCall call) { return list(yield, call); });
  world.tasks.spawn("publish member", [this](Yield& yield) { publish(yield); });
}

// Until it succeeds. A member can reach the leader only after the leader has published its address,
// so the leader comes first.
void Cluster::publish(Yield& yield) {
  for (;; world_.tasks.sleep_until(yield, world_.clock.now() + kPublishAgainEvery)) {
    const pb::Member self = describe_self();
    if (self.clienturls().empty()) continue;
    const Blob command(encode({Method::kPublish, self.SerializeAsString()}));
    const replica::Reply reply = executor_.execute(yield, command, Instant::never());
    if (reply.how == replica::Ended::kDone) return;
  }
}

// Without client addresses until they are known.
pb::Member Cluster::describe_self() const {
  const replica::ReplicaOptions& options = group_.options();
  const replica::NodeAddresses addresses = executor_.own_addresses();
  pb::Member self;
  self.set_id(options.self.value);
  self.set_name(options.name.empty() ? "n" + std::to_string(world_.self.value) : options.name);
  if (!addresses.for_nodes.empty()) self.add_peerurls("http://" + addresses.for_nodes);
  if (!addresses.for_clients.empty()) self.add_clienturls("http://" + addresses.for_clients);
  return self;
}

http2::GrpcStatus Cluster::list(Yield& yield, http2::ServerCall& call) {
  const std::optional<Bytes> message = call.read(yield);
  pb::MemberListRequest request;
  if (!message || !request.ParseFromString(*message)) {
    return {http2::GrpcCode::kInternal, "the request is no message of its method"};
  }
  if (request.linearizable()) {
    const replica::Reply reply = executor_.catch_up(yield, call.deadline());
    if (reply.how != replica::Ended::kDone) return failure_of(reply);
  }
  const raft::Configuration& configuration = group_.core()->configuration();
  const auto& machine = static_cast<const Machine&>(group_.state());
  pb::MemberListResponse response;
  for (const ReplicaId id : raft::members_of(configuration)) {
    pb::Member& member = *response.add_members();
    if (const pb::Member* known = machine.members().find(id)) member = *known;
    member.set_id(id.value);
    member.set_islearner(raft::find_learner(configuration, id) != nullptr);
  }
  call.write(yield, header_at(group_, machine.revision()) + response.SerializeAsString());
  return {};
}

}  // namespace plumbline::etcd
