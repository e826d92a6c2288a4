// The service Lease of etcd's v3 API. The log grants and ends leases. Only the leader has their
// deadlines, in memory.
//
// 1. A member passes each keep-alive to the leader.
// 2. The leader has a majority confirm that it still leads, and then moves the deadline.
// 3. When a deadline has passed, the leader proposes the revocation, which deletes the keys.
//
// Without the confirmation, a deposed leader would promise time that its successor does not grant.

#include "nodes/etcd/lease/lease_service.h"

#include <utility>

#include "network/etcd/forward.pb.h"
#include "network/etcd/messages.pb.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/lease/lease_requests.h"
#include "nodes/etcd/response.h"
#include "nodes/replica/attempts.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;
using http2::GrpcStatus;
using lease::Standing;

constexpr char kAskLeader[] = "/plumbline.Member/Lease";
// Leases that expire within this time are revoked together.
constexpr Duration kRevokeEvery = milliseconds(500);
constexpr Duration kAskAgainEvery = milliseconds(20);
constexpr Duration kAnswerWithin = seconds(7);

const GrpcStatus kNoMessage{http2::GrpcCode::kInternal, "the request is no message of its method"};

std::int64_t seconds_of(Duration span) { return span.ns / seconds(1).ns; }

// An overloaded leader has room again when an entry is applied. Repeats the command at each such
// moment, because clients would have taken the room at any later one.
void propose_in_this_term(Yield& yield, World& world, replica::Group& group, const Blob& command) {
  for (const Term term = group.core()->term(); group.core()->term() == term;) {
    fiber::Event ended;
    bool overloaded = false;
    group.propose(command, [&](const replica::Reply& reply) {
      overloaded = reply.how == replica::Ended::kOverloaded;
      ended.set();
    });
    ended.wait(yield);
    if (!overloaded) return;
    const replica::Reply next =
        replica::wait_for(yield, world, world.clock.now() + kRevokeEvery, [&](replica::Done done) {
          group.wait_until_applied(group.applied().next(), std::move(done));
        });
    if (next.how != replica::Ended::kDone) return;
  }
}

}  // namespace

LeaseService::LeaseService(World& world, replica::Group& group, LiveState& live, Executor& executor,
                           http2::Server& server)
    : world_(world), group_(group), live_(live), executor_(executor) {
  server.add(kAskLeader,
             [this](Yield& yield, http2::ServerCall call) { return answer_member(yield, call); });
  server.add("/etcdserverpb.Lease/LeaseKeepAlive",
             [this](Yield& yield, http2::ServerCall call) { return keep_alive(yield, call); });
  server.add("/etcdserverpb.Lease/LeaseTimeToLive",
             [this](Yield& yield, http2::ServerCall call) { return look_up(yield, call); });
  idle_.set();
  world_.tasks.spawn("lease.revoke", [this](Yield& yield) {
    for (;;) {
      world_.tasks.sleep_until(yield, world_.clock.now() + kRevokeEvery);
      revoke_expired(yield);
    }
  });
}

void LeaseService::follow_role() {
  const raft::Raft* const core = group_.core();
  const bool leads = core != nullptr && core->role() == raft::Role::kLeader;
  const Term term = leads ? core->term() : Term();
  // Deadlines hold for one term. Between two terms of this member, another leader may have renewed
  // any lease.
  if (term == live_.leases.leading()) return;
  term ? live_.leases.lead(world_.clock.now(), term) : live_.leases.follow();
}

// The command enters the log in the term in which it was decided, or never. A later leader that has
// it in its log answers no keep-alive before it has applied it.
void LeaseService::revoke_expired(Yield& yield) {
  follow_role();
  while (live_.leases.next_deadline() <= world_.clock.now()) {
    const auto revocation = live_.leases.revoke_expired(world_.clock.now());
    if (revocation) {
      idle_.clear();
      // The executor would forward the command to a new leader, which may have renewed the leases.
      propose_in_this_term(yield, world_, group_, Blob(revoke_command(revocation->leases)));
      live_.leases.revocation_ended(world_.clock.now());
      idle_.set();
    } else {
      world_.tasks.sleep_until(yield, world_.clock.now());  // others have their turn
    }
    follow_role();
  }
}

Standing LeaseService::ask(Yield& yield, LeaseId lease, bool keep_alive) {
  const Instant deadline = world_.clock.now() + kAnswerWithin;
  for (;;) {
    follow_role();
    const Standing standing = live_.leases.leading()
                                  ? ask_here(yield, lease, keep_alive, deadline)
                                  : ask_leader(yield, lease, keep_alive, deadline);
    const Instant again_at = world_.clock.now() + kAskAgainEvery;
    if (standing.kind != Standing::Kind::kNotLeading || again_at > deadline) return standing;
    world_.tasks.sleep_until(yield, again_at);
  }
}

Standing LeaseService::ask_here(Yield& yield, LeaseId lease, bool keep_alive, Instant deadline) {
  const Term term = live_.leases.leading();
  for (;;) {
    // A linearizable read confirms that this member leads, if it still does in the same term.
    const replica::Reply reply = executor_.catch_up(yield, deadline);
    follow_role();
    if (reply.how != replica::Ended::kDone) return {Standing::Kind::kNotLeading};
    const Instant now = world_.clock.now();
    const Standing standing = keep_alive ? live_.leases.keep_alive(now, term, lease)
                                         : live_.leases.look_up(now, term, lease);
    // A revocation that is proposed may or may not commit. Neither "alive" nor "gone" is a safe
    // answer before that is decided.
    if (standing.kind != Standing::Kind::kEnding) return standing;
    if (!idle_.wait_until(yield, world_.tasks, deadline)) return {Standing::Kind::kNotLeading};
  }
}

Standing LeaseService::ask_leader(Yield& yield, LeaseId lease, bool keep_alive, Instant deadline) {
  const ReplicaId leader = group_.core() == nullptr ? ReplicaId() : group_.core()->leader();
  const std::shared_ptr<http2::Client> client = executor_.client_of(leader);
  if (client == nullptr) return {Standing::Kind::kNotLeading};
  forward::LeaseQuestion question;
  question.set_cluster(group_.options().log.identity.cluster);
  question.set_to(leader.value);
  question.set_lease(lease.value);
  question.set_keep_alive(keep_alive);
  const http2::Reply reply =
      client->call(yield, kAskLeader, question.SerializeAsString(), {.deadline = deadline});
  forward::LeaseAnswer answer;
  if (!reply.status.ok() || !answer.ParseFromString(reply.message)) {
    return {Standing::Kind::kNotLeading};
  }
  return {static_cast<Standing::Kind>(answer.standing()), {answer.ttl()}, {answer.left()}};
}

GrpcStatus LeaseService::answer_member(Yield& yield, http2::ServerCall& call) {
  const std::optional<Bytes> message = call.read(yield);
  forward::LeaseQuestion question;
  if (!message || !question.ParseFromString(*message)) return kNoMessage;
  if (executor_.admit_member(yield, call) == replica::Ended::kInvalid)
    return forward::only_for_members();
  // The address of a member may be that of another server by now.
  Standing standing{Standing::Kind::kNotLeading};
  if (question.cluster() == group_.options().log.identity.cluster &&
      question.to() == group_.options().self.value) {
    follow_role();
    standing = ask_here(yield, LeaseId(question.lease()), question.keep_alive(), call.deadline());
  }
  forward::LeaseAnswer answer;
  answer.set_standing(static_cast<std::uint32_t>(standing.kind));
  answer.set_ttl(standing.ttl.ns);
  answer.set_left(standing.left.ns);
  call.write(yield, answer.SerializeAsString());
  return {};
}

GrpcStatus LeaseService::keep_alive(Yield& yield, http2::ServerCall& call) {
  while (const std::optional<Bytes> message = call.read(yield)) {
    pb::LeaseKeepAliveRequest request;
    if (!request.ParseFromString(*message)) return kNoMessage;
    // The stream may be older than the last change of the accounts.
    const access::Accounts& accounts = machine_of(group_).accounts();
    const access::Caller caller = decode_origin(origin_in(call.metadata())).caller;
    if (const access::Denied denial = accounts.check_user(caller)) return grpc_status(*denial);
    const Standing standing = ask(yield, LeaseId(request.id()), true);
    if (standing.kind == Standing::Kind::kNotLeading) {
      return failure_of({.how = replica::Ended::kNotLeader});
    }
    pb::LeaseKeepAliveResponse response;
    response.set_id(request.id());
    response.set_ttl(seconds_of(standing.ttl));  // 0 when there is no such lease
    call.write(yield, header_at(group_, group_.state().revision()) + response.SerializeAsString());
  }
  return {};
}

GrpcStatus LeaseService::look_up(Yield& yield, http2::ServerCall& call) {
  const std::optional<Bytes> message = call.read(yield);
  pb::LeaseTimeToLiveRequest request;
  if (!message || !request.ParseFromString(*message)) return kNoMessage;
  const Standing standing = ask(yield, LeaseId(request.id()), false);
  const replica::Reply known =
      standing.kind == Standing::Kind::kNotLeading
          ? replica::Reply{.how = replica::Ended::kNotLeader}
          : executor_.read(yield, encode({Method::kLeaseTimeToLive, *message}), false,
                           call.deadline());
  if (known.how != replica::Ended::kDone) return failure_of(known);
  pb::LeaseTimeToLiveResponse response;
  const access::Accounts& accounts = machine_of(group_).accounts();
  // The response names the keys of the lease, so the caller must be allowed to read each of them.
  if (accounts.enabled() && response.ParseFromString(*known.answer.value)) {
    const access::Caller caller = decode_origin(origin_in(call.metadata())).caller;
    for (const Bytes& key : response.keys()) {
      const access::Denied denial = accounts.check(caller, access::Right::kRead, {key, {}});
      if (denial) return grpc_status(*denial);
    }
    response.Clear();
  }
  response.set_ttl(standing.kind == Standing::Kind::kAlive ? seconds_of(standing.left) : -1);
  call.write(yield, header_at(group_, known.answer.revision) + *known.answer.value +
                        response.SerializeAsString());
  return {};
}

}  // namespace plumbline::etcd
