// The changes of etcd's service Cluster, on top of Raft's (Raft thesis, chapter 4).
//
// 1. A member passes the change to the leader, which handles one at a time.
// 2. The leader catches up, sends heartbeats, and judges the change by the members that answer
//    (member_rules.cc).
// 3. For a new member, it first logs a record with the URLs, so that the others can reach it.
// 4. It proposes the new configuration.

#include "nodes/etcd/members/member_changes.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/base/why.h"
#include "nodes/etcd/auth/guard.h"
#include "nodes/etcd/members/member_list.h"
#include "nodes/etcd/members/url.h"
#include "nodes/etcd/response.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/attempts.h"

namespace plumbline::etcd {
namespace {

constexpr char kChangeAtLeader[] = "/plumbline.Member/Change";
constexpr Duration kChangeWithin = seconds(7);  // as in etcd, with its defaults
// A transfer stops writes for an election timeout, so one to a dead member is not repeated for
// long.
constexpr int kTransfersMax = 3;

membership::Outcome outcome_with(const http2::GrpcStatus& status) {
  membership::Outcome outcome;
  outcome.set_code(static_cast<std::uint32_t>(status.code));
  outcome.set_problem(status.message);
  return outcome;
}

membership::Outcome outcome_to_repeat(replica::Ended how,
                                      replica::Cause cause = replica::Cause::kLeadership) {
  membership::Outcome outcome = outcome_with(failure_of({.how = how, .cause = cause}));
  outcome.set_may_repeat(true);
  return outcome;
}

membership::Outcome outcome_of_change(const replica::Reply& reply) {
  if (reply.how == replica::Ended::kDone) return {};
  // A change with an unknown outcome is not repeated, because it may have taken effect.
  const bool is_final = reply.how == replica::Ended::kUnknown ||
                        reply.how == replica::Ended::kInvalid ||
                        reply.how == replica::Ended::kNoSpace;
  return is_final ? outcome_with(failure_of(reply)) : outcome_to_repeat(reply.how, reply.cause);
}

// The client may have lost its role while the change waited for a leader or for its turn.
membership::Outcome check_caller(const replica::Group& group, const membership::Change& change) {
  return outcome_with(check_root(group, change.origin()));
}

raft::ChangeKind raft_kind_of(membership::Change::Kind kind) {
  switch (kind) {
    case membership::Change::ADD_VOTER: return raft::ChangeKind::kAddVoter;
    case membership::Change::ADD_LEARNER: return raft::ChangeKind::kAddLearner;
    case membership::Change::PROMOTE: return raft::ChangeKind::kPromote;
    default: return raft::ChangeKind::kRemove;
  }
}

// A founder's address is taken even before the log has its record.
std::vector<std::string> urls_in_flags(const replica::Group& group, const MemberOptions& options,
                                       ReplicaId member) {
  const auto named = std::ranges::find(options.named, member, &NamedMember::id);
  if (named != options.named.end()) return named->peer_urls;
  if (!group.options().nodes) return {};
  const NodeId node = raft::node_of(group.core()->configuration(), member);
  const std::string address = group.options().nodes()[node].for_nodes;
  if (address.empty()) return {};
  return {"http://" + address};
}

// A healed member is listed with the name and URLs of its former replica until it has a record. An
// update would make a record without them. This command has no effect if the member's own is first.
void store_inherited_record(replica::Group& group, ReplicaId id) {
  if (records_of(group).find(id) != nullptr) return;
  for (const etcdserverpb::Member& listed :
       list_for_clients(group, group.core()->configuration())) {
    if (listed.id() != id.value || listed.name().empty()) continue;
    group.propose(Blob(encode({Method::kIntroduceMember, listed.SerializeAsString()})),
                  [](const replica::Reply&) {});
  }
}

}  // namespace

MemberChanges::MemberChanges(World& world, replica::Group& group, Executor& executor,
                             http2::Server& server, const MemberOptions& options)
    : world_(world), group_(group), executor_(executor), options_(options) {
  server.add(kChangeAtLeader,
             [this](Yield& yield, http2::ServerCall call) { return answer_member(yield, call); });
}

// A little earlier than the caller gives up, so that it learns the reason.
Instant MemberChanges::limit_for(Instant deadline) const {
  const Instant now = world_.clock.now();
  return deadline > now + kChangeWithin ? now + kChangeWithin : now + (deadline - now) * 9 / 10;
}

// For a member that runs to answer.
Duration MemberChanges::patience() const {
  return std::max(seconds(1), group_.options().raft.election_timeout);
}

membership::Outcome MemberChanges::change(Yield& yield, membership::Change change,
                                          Instant deadline) {
  const Instant limit = limit_for(deadline);
  for (;;) {
    membership::Outcome outcome =
        executor_.leads() ? change_here(yield, change, limit) : ask_leader(yield, change, limit);
    const Instant again_at = world_.clock.now() + replica::kAgainEvery;
    if (!outcome.may_repeat() || again_at >= limit) return outcome;
    world_.tasks.sleep_until(yield, again_at);
  }
}

membership::Outcome MemberChanges::ask_leader(Yield& yield, membership::Change& change,
                                              Instant deadline) {
  change.set_cluster(group_.options().log.identity.cluster);
  change.set_to(executor_.leader().value);
  change.set_from(group_.options().self.value);
  const Term term = executor_.term();
  http2::Reply reply = executor_.call_leader(yield, kChangeAtLeader, change.SerializeAsString(),
                                             deadline, replica::Repeat::kUnsafe);
  if (reply.status == forward::only_for_members()) reply.unprocessed = true;
  membership::Outcome outcome;
  if (!reply.status.ok() || !outcome.ParseFromString(reply.message)) {
    return outcome_of_change(
        executor_.with_cause(Executor::failure_of_call(reply), term, deadline));
  }
  // So that the client of this member finds the change in its next list. A member that the change
  // has removed may never receive the entry.
  const Instant until = std::min(deadline, world_.clock.now() + patience());
  replica::wait_for(yield, world_, until, [&](replica::Done done) {
    group_.wait_until_applied(LogIndex(outcome.index()), std::move(done));
  });
  return outcome;
}

http2::GrpcStatus MemberChanges::answer_member(Yield& yield, http2::ServerCall& call) {
  const std::optional<Bytes> message = call.read(yield);
  membership::Change change;
  if (!message || !change.ParseFromString(*message) ||
      !membership::Change::Kind_IsValid(change.kind()) ||
      origin_bytes(change.origin()) != change.origin().size()) {
    return http2::malformed_request();
  }
  const replica::Ended admitted = executor_.admit_member(yield, call);
  if (admitted == replica::Ended::kInvalid) return forward::only_for_members();
  // The address of a member may be that of another server by now.
  const bool is_meant = change.cluster() == group_.options().log.identity.cluster &&
                        change.to() == group_.options().self.value &&
                        admitted == replica::Ended::kDone;
  // A leader is not admitted while it has not applied the entries of earlier terms.
  const replica::Cause cause =
      executor_.leads() ? replica::Cause::kTime : replica::Cause::kLeadership;
  const membership::Outcome outcome = is_meant
                                          ? change_here(yield, change, limit_for(call.deadline()))
                                          : outcome_to_repeat(replica::Ended::kNotLeader, cause);
  if (is_meant) group_.send_commit_index(ReplicaId(change.from()));
  call.write(yield, outcome.SerializeAsString());
  return {};
}

membership::Outcome MemberChanges::change_here(Yield& yield, const membership::Change& change,
                                               Instant deadline) {
  // Two changes that are each safe for the present members may together cost the quorum.
  if (std::exchange(is_changing_, true)) return outcome_to_repeat(replica::Ended::kOverloaded);
  membership::Outcome outcome = check(yield, change, deadline);
  if (outcome.code() == 0) outcome = carry_out(yield, change, deadline);
  is_changing_ = false;
  if (outcome.code() != 0) return outcome;
  if (options_.changed) options_.changed();
  outcome.set_index(group_.applied().value);
  for (etcdserverpb::Member& member : list_for_clients(group_, group_.core()->configuration())) {
    *outcome.add_members() = std::move(member);
  }
  return outcome;
}

// After a success this member leads, and has applied its configuration and all earlier records.
membership::Outcome MemberChanges::check(Yield& yield, const membership::Change& change,
                                         Instant deadline) {
  const raft::Raft& core = *group_.core();
  const Term term = core.term();
  const replica::Reply read = executor_.catch_up(yield, deadline);
  if (read.how != replica::Ended::kDone || !leads_in(term)) {
    return outcome_to_repeat(replica::Ended::kNotLeader, read.cause);
  }
  const Rounds rounds = send_heartbeats();
  const Instant until = std::min(deadline, world_.clock.now() + patience());
  while (leads_in(term)) {
    // An update that has timed out may still be committed, and then takes its URLs.
    const bool has_open_record = std::min(last_record_, core.last_index()) > group_.applied();
    if (has_open_record || core.configuration_index() > group_.applied() ||
        core.configuration().joint()) {
      return outcome_to_repeat(replica::Ended::kChangePending);
    }
    if (auto refusal = check_caller(group_, change); refusal.code() != 0) return refusal;
    const ChangeVerdict verdict =
        judge_change(change, describe_members(rounds), options_.is_strict, options_.learners_max);
    // Answers to the heartbeats may be on their way, so a refusal that they could lift waits.
    const Instant again_at = world_.clock.now() + replica::kAgainEvery;
    if (!verdict.may_improve || again_at >= until) return outcome_with(verdict.status);
    world_.tasks.sleep_until(yield, again_at);
  }
  return outcome_to_repeat(replica::Ended::kNotLeader);
}

membership::Outcome MemberChanges::carry_out(Yield& yield, const membership::Change& change,
                                             Instant deadline) {
  raft::MemberChange step{.kind = raft_kind_of(change.kind()),
                          .id = ReplicaId(static_cast<std::uint32_t>(change.member()))};
  if (change.kind() == membership::Change::UPDATE) {
    store_inherited_record(group_, step.id);
    return outcome_of_change(store_record(yield, Method::kUpdateMember, step.id, change, deadline));
  }
  const Term term = group_.core()->term();
  // The verdict holds for this configuration. Raft refuses the change if another one came first.
  raft::ChangeMembers request{.changes = {},
                              .if_configuration = group_.core()->configuration_index()};
  const bool adds =
      step.kind == raft::ChangeKind::kAddVoter || step.kind == raft::ChangeKind::kAddLearner;
  if (adds) {
    step.id = unused_number();
    const std::optional<Url> url = parse_url(change.peer_urls(0));
    step.node = options_.node_at && url ? options_.node_at(url->address) : NodeId(step.id.value);
    const replica::Reply stored = store_record(yield, Method::kPublish, step.id, change, deadline);
    if (stored.how != replica::Ended::kDone) return outcome_to_repeat(stored.how, stored.cause);
    marks::may_stall(yield, "members.record_stored");
    // Another leader may have given the number to another member meanwhile.
    if (!leads_in(term)) return outcome_to_repeat(replica::Ended::kNotLeader);
    if (auto refusal = check_caller(group_, change); refusal.code() != 0) return refusal;
  }
  request.changes.push_back(step);
  replica::Reply changed = replica::wait_for(yield, world_, deadline, [&](replica::Done done) {
    group_.change_members(request, std::move(done));
  });
  if (marks::loses_answer(yield, "members.change"))
    changed = {.how = replica::Ended::kUnknown, .cause = replica::Cause::kTime};
  membership::Outcome outcome = outcome_of_change(executor_.with_cause(changed, term, deadline));
  if (adds) outcome.set_added(step.id.value);
  return outcome;
}

replica::Reply MemberChanges::store_record(Yield& yield, Method method, ReplicaId id,
                                           const membership::Change& change, Instant deadline) {
  etcdserverpb::Member record;
  record.set_id(id.value);
  *record.mutable_peerurls() = change.peer_urls();
  const Term term = executor_.term();
  const replica::Reply stored = replica::wait_for(yield, world_, deadline, [&](replica::Done done) {
    group_.propose(Blob(encode({method, record.SerializeAsString()})), std::move(done));
    last_record_ = group_.core()->last_index();
  });
  return executor_.with_cause(stored, term, deadline);
}

// REQUIRES: this member leads.
MemberChanges::Rounds MemberChanges::send_heartbeats() {
  Rounds rounds;
  for (const raft::Progress& peer : group_.core()->leading()->peers) rounds[peer.id] = peer.round;
  for (const auto& [id, round] : rounds) group_.send_commit_index(id);
  return rounds;
}

// REQUIRES: this member leads.
std::vector<MemberState> MemberChanges::describe_members(const Rounds& rounds) const {
  const raft::Raft& core = *group_.core();
  std::vector<MemberState> members;
  for (const etcdserverpb::Member& listed : list_members(group_, core.configuration())) {
    const ReplicaId id(static_cast<std::uint32_t>(listed.id()));
    MemberState member{.id = id.value,
                       .has_started = !listed.name().empty(),
                       .is_active = id == core.self(),
                       .peer_urls = {listed.peerurls().begin(), listed.peerurls().end()}};
    if (member.peer_urls.empty()) member.peer_urls = urls_in_flags(group_, options_, id);
    if (!raft::is_voter(core.configuration(), id)) {
      member.role = listed.islearner() ? MemberState::Role::kLearner : MemberState::Role::kJoining;
    }
    for (const raft::Progress& peer : core.leading()->peers) {
      if (peer.id != id || peer.in_doubt || !rounds.contains(id)) continue;
      // Only an answer to a heartbeat sent for this change counts: the member may just have failed.
      member.is_active = peer.acked_round > rounds.at(id);
      member.has_caught_up = peer.caught_up;
    }
    members.push_back(std::move(member));
  }
  return members;
}

// Neither a replica nor a node has it. Operators choose the numbers of nodes that `plumbctl` adds.
ReplicaId MemberChanges::unused_number() const {
  const raft::Configuration& configuration = group_.core()->configuration();
  std::uint32_t number = configuration.next_id.value;
  const auto is_node = [&] {
    return std::any_of(configuration.seats.begin(), configuration.seats.end(),
                       [&](const raft::Seat& seat) { return seat.node == NodeId(number); }) ||
           (group_.options().nodes && group_.options().nodes().contains(NodeId(number)));
  };
  while (is_node()) ++number;
  return ReplicaId(number);
}

http2::GrpcStatus MemberChanges::move_leader(Yield& yield, std::uint64_t to, Instant deadline) {
  if (!executor_.leads())
    return {http2::GrpcCode::kFailedPrecondition,
            because(why::kNotLeader, "etcdserver: not leader")};
  const raft::Raft& core = *group_.core();
  const std::vector<etcdserverpb::Member> members = list_members(group_, core.configuration());
  const auto is_target = [to](const etcdserverpb::Member& member) {
    return member.id() == to && !member.islearner();
  };
  if (std::none_of(members.begin(), members.end(), is_target)) {
    return {http2::GrpcCode::kFailedPrecondition, "etcdserver: bad leader transferee"};
  }
  const ReplicaId target(static_cast<std::uint32_t>(to));
  const Instant limit = limit_for(deadline);
  for (int transfers = 0; core.leader() != target;) {
    if (transfers == kTransfersMax || world_.clock.now() >= limit) {
      return {http2::GrpcCode::kUnknown,
              because(why::kLate, "etcdserver: request timed out, leader transfer took too long")};
    }
    const replica::Reply reply = replica::wait_for(yield, world_, limit, [&](replica::Done done) {
      group_.transfer_leadership(target, std::move(done));
    });
    if (reply.how == replica::Ended::kNotCaughtUp) ++transfers;
    world_.tasks.sleep_until(yield, world_.clock.now() + replica::kAgainEvery);
  }
  return {};
}

}  // namespace plumbline::etcd
