#include "nodes/etcd/members/cluster.h"

#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "network/etcd/admin.pb.h"
#include "nodes/base/hex.h"
#include "nodes/etcd/auth/guard.h"
#include "nodes/etcd/members/member_list.h"
#include "nodes/etcd/requests.h"
#include "nodes/etcd/response.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;

constexpr Duration kPublishAgainEvery = milliseconds(50);
constexpr Duration kPublishWithin = seconds(1);

template <class Request>
bool read_cluster_request(Yield& yield, http2::ServerCall& call, Request& request) {
  const std::optional<Bytes> message = call.read(yield);
  return message && request.ParseFromString(*message);
}

membership::Change change_by(membership::Change::Kind kind, std::uint64_t member) {
  membership::Change change;
  change.set_kind(kind);
  change.set_member(member);
  return change;
}

membership::Change change_by(const pb::MemberAddRequest& request) {
  membership::Change change = change_by(
      request.islearner() ? membership::Change::ADD_LEARNER : membership::Change::ADD_VOTER, 0);
  *change.mutable_peer_urls() = request.peerurls();
  return change;
}

membership::Change change_by(const pb::MemberUpdateRequest& request) {
  membership::Change change = change_by(membership::Change::UPDATE, request.id());
  *change.mutable_peer_urls() = request.peerurls();
  return change;
}

membership::Change change_by(const pb::MemberRemoveRequest& request) {
  return change_by(membership::Change::REMOVE, request.id());
}

membership::Change change_by(const pb::MemberPromoteRequest& request) {
  return change_by(membership::Change::PROMOTE, request.id());
}

// Scripts that start etcd wait for these words.
void report_publication(const replica::Group& group, const pb::Member& self) {
  std::string urls;
  for (const std::string& url : self.clienturls()) urls += (urls.empty() ? "" : " ") + url;
  group.notice("has enabled capabilities for version 3.6", Notice::Level::kInfo);
  group.notice("has published {Name:" + self.name() + " ClientURLs:[" + urls + "]} to cluster " +
                   hex16(cluster_id_of(group)),
               Notice::Level::kInfo);
  group.notice("is ready to serve client requests", Notice::Level::kInfo);
}

}  // namespace

Cluster::Cluster(World& world, replica::Group& group, Executor& executor, http2::Server& server,
                 const MemberOptions& options)
    : world_(world),
      group_(group),
      executor_(executor),
      options_(options),
      changes_(world, group, executor, server, options) {
  using Run = http2::GrpcStatus (Cluster::*)(Yield&, http2::ServerCall&);
  const auto add = [&](const std::string& name, Run run) {
    server.add("/etcdserverpb." + name, [this, run](Yield& yield, http2::ServerCall call) {
      return (this->*run)(yield, call);
    });
  };
  add("Cluster/MemberList", &Cluster::list);
  add("Cluster/MemberAdd", &Cluster::change<pb::MemberAddRequest, pb::MemberAddResponse>);
  add("Cluster/MemberRemove", &Cluster::change<pb::MemberRemoveRequest, pb::MemberRemoveResponse>);
  add("Cluster/MemberUpdate", &Cluster::change<pb::MemberUpdateRequest, pb::MemberUpdateResponse>);
  add("Cluster/MemberPromote",
      &Cluster::change<pb::MemberPromoteRequest, pb::MemberPromoteResponse>);
  add("Maintenance/MoveLeader", &Cluster::move_leader);
  world.tasks.spawn("publish member", [this](Yield& yield) { publish(yield); });
}

// Until it succeeds. A member can reach the leader only after the leader has published its address,
// so the leader comes first.
void Cluster::publish(Yield& yield) {
  for (;; world_.tasks.sleep_until(yield, world_.clock.now() + kPublishAgainEvery)) {
    const pb::Member self = describe_self();
    if (self.clienturls().empty()) continue;
    const bool is_stored =
        options_.named.empty() ? store(yield, Method::kPublish, self) : publish_named(yield, self);
    // A node that has healed learns its new number only when it has read its directory.
    if (is_stored && self.id() == group_.options().self.value) return published_.set();
  }
}

// The flags of this start may be older than the peer URLs in the log, so they do not replace them.
bool Cluster::publish_named(Yield& yield, pb::Member self) {
  if (group_.core() == nullptr) return false;
  for (NamedMember named : options_.named) {
    // This node may have returned as a new replica since its flags were read.
    if (named.id == options_.named.front().id && named.name == self.name()) {
      named.id = group_.options().self;
    }
    if (records_of(group_).find(named.id) != nullptr) continue;
    pb::Member member;
    member.set_id(named.id.value);
    member.set_name(named.name);
    for (const std::string& url : named.peer_urls) member.add_peerurls(url);
    if (!store(yield, Method::kIntroduceMember, member)) return false;
  }
  self.clear_peerurls();
  if (!store(yield, Method::kUpdateMember, self)) return false;
  report_publication(group_, self);
  return true;
}

bool Cluster::store(Yield& yield, Method method, const pb::Member& member) {
  const Blob command(encode({method, member.SerializeAsString()}));
  return executor_.execute(yield, command, Instant::never()).how == replica::Ended::kDone;
}

// Without client addresses until they are known.
pb::Member Cluster::describe_self() const {
  const replica::ReplicaOptions& options = group_.options();
  const replica::NodeAddresses addresses = executor_.own_addresses();
  pb::Member self;
  self.set_id(options.self.value);
  self.set_name(options.name.empty() ? "n" + std::to_string(world_.self.value) : options.name);
  if (!addresses.for_nodes.empty()) self.add_peerurls(options_.peer_scheme + addresses.for_nodes);
  if (addresses.for_clients.empty()) return self;
  for (const std::string& url : options_.client_urls) self.add_clienturls(url);
  if (options_.client_urls.empty())
    self.add_clienturls(options_.client_scheme + addresses.for_clients);
  return self;
}

http2::GrpcStatus Cluster::list(Yield& yield, http2::ServerCall& call) {
  pb::MemberListRequest request;
  if (!read_cluster_request(yield, call, request)) return http2::malformed_request();
  // etcd serves no client before it has published, so its clients expect the member's own URLs.
  if (!options_.named.empty()) {
    published_.wait_until(yield, world_.tasks, world_.clock.now() + kPublishWithin);
  }
  std::optional<raft::Configuration> applied;
  if (request.linearizable()) {
    const replica::Reply reply = executor_.catch_up(yield, call.deadline());
    if (reply.how != replica::Ended::kDone) return failure_of(reply);
    applied = applied_configuration(group_);
  }
  pb::MemberListResponse response;
  for (pb::Member& one :
       list_for_clients(group_, applied.value_or(group_.core()->configuration()))) {
    *response.add_members() = std::move(one);
  }
  call.write(yield, header_at(group_, group_.state().revision()) + response.SerializeAsString());
  return {};
}

template <class Request, class Response>
http2::GrpcStatus Cluster::change(Yield& yield, http2::ServerCall& call) {
  Request request;
  if (!read_cluster_request(yield, call, request)) return http2::malformed_request();
  membership::Change wanted = change_by(request);
  wanted.set_origin(Bytes(origin_in(call.metadata())));
  const membership::Outcome outcome = changes_.change(yield, std::move(wanted), call.deadline());
  if (outcome.code() != 0) return {static_cast<http2::GrpcCode>(outcome.code()), outcome.problem()};
  Response response;
  *response.mutable_members() = outcome.members();
  if constexpr (std::is_same_v<Response, pb::MemberAddResponse>) {
    pb::Member& added = *response.mutable_member();
    added.set_id(outcome.added());
    added.set_islearner(request.islearner());
    *added.mutable_peerurls() = request.peerurls();
  }
  call.write(yield, header_at(group_, group_.state().revision()) + response.SerializeAsString());
  return {};
}

http2::GrpcStatus Cluster::move_leader(Yield& yield, http2::ServerCall& call) {
  pb::MoveLeaderRequest request;
  if (!read_cluster_request(yield, call, request)) return http2::malformed_request();
  http2::GrpcStatus status = check_root(group_, origin_in(call.metadata()));
  if (status.ok()) status = changes_.move_leader(yield, request.targetid(), call.deadline());
  if (status.ok()) call.write(yield, header_at(group_, group_.state().revision()));
  return status;
}

}  // namespace plumbline::etcd
