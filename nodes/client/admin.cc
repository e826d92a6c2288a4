#include "nodes/client/admin.h"

#include "nodes/base/assert.h"
#include "nodes/base/retry.h"

namespace plumbline::client {
namespace {

using Reply = wire::ClientReply;

wire::MemberChange::Kind wire_kind(MemberChange::Kind kind) {
  switch (kind) {
    case MemberChange::Kind::kAddLearner: return wire::MemberChange::ADD_LEARNER;
    case MemberChange::Kind::kAddVoter: return wire::MemberChange::ADD_VOTER;
    case MemberChange::Kind::kPromote: return wire::MemberChange::PROMOTE;
    case MemberChange::Kind::kRemove: return wire::MemberChange::REMOVE;
  }
  return wire::MemberChange::UNSPECIFIED;
}

// Had no effect and passes by itself, here or at another server.
bool may_be_tried_again(Reply::Result result) {
  switch (result) {
    case Reply::NOT_LEADER:
    case Reply::NOT_COMMITTED:
    case Reply::OVERLOADED:
    case Reply::TRANSFERRING:
    case Reply::NOT_READY: return true;
    default: return false;
  }
}

Fate fate_of(Reply::Result result) {
  switch (result) {
    case Reply::OK: return Fate::kOk;
    case Reply::UNKNOWN:
    case Reply::UNSPECIFIED: return Fate::kUnknown;
    default: return Fate::kFailed;
  }
}

}  // namespace

Admin::Admin(World& world, Options options) : world_(world), options_(std::move(options)) {
  PLUMB_ASSERT(!options_.servers.empty());
}

wire::ClientRequest Admin::request() {
  wire::ClientRequest request;
  request.set_version(1);
  request.set_group(options_.group.value);
  request.set_token(options_.token);
  request.set_store(options_.store);
  request.set_id(next_request_++);
  return request;
}

std::optional<wire::Status> Admin::status(Yield& yield, const Server& server, Instant deadline) {
  Result<wire::Status> status = ask_status(yield, server, deadline);
  return status ? std::optional(std::move(*status)) : std::nullopt;
}

Result<wire::Status> Admin::ask_status(Yield& yield, const Server& server, Instant deadline) {
  wire::ClientRequest asked = request();
  asked.mutable_status();
  Channel channel(world_, server);
  Attempt attempt = channel.call(yield, asked, deadline);
  if (attempt.result != Attempt::Result::kReplied) {
    return Error{Errc::kRefused, attempt.problem.empty() ? "no answer" : attempt.problem};
  }
  if (attempt.reply.result() != Reply::OK) return Error{Errc::kInvalid, attempt.reply.detail()};
  return std::move(*attempt.reply.mutable_status());
}

AdminOutcome Admin::change_members(Yield& yield, const MemberChanges& changes, Instant deadline) {
  wire::ClientRequest asked = request();
  asked.mutable_change()->set_if_configuration(changes.if_configuration.value);
  asked.mutable_change()->set_force(changes.force);
  for (const MemberChange& change : changes.changes) {
    wire::MemberChange& added = *asked.mutable_change()->add_changes();
    added.set_kind(wire_kind(change.kind));
    added.set_replica(change.replica.value);
    added.set_node(change.node.value);
    added.set_replaces(change.replaces.value);
    added.set_at_once(change.at_once);
    added.set_address(change.address);
  }
  return ask_leader(yield, std::move(asked), deadline);
}

AdminOutcome Admin::transfer_leadership(Yield& yield, ReplicaId to, Instant deadline) {
  wire::ClientRequest asked = request();
  asked.mutable_transfer()->set_to(to.value);
  return ask_leader(yield, std::move(asked), deadline);
}

// A server that is off does not answer the call for a connection: the next is tried soon. Once
// sent, a try waits as long as the deadline allows: a change is answered when it is committed,
// which may take as long as a voter that is added at once needs to catch up. Any other begins as a
// learner, and is answered when it is one, before it votes.
AdminOutcome Admin::ask_leader(Yield& yield, wire::ClientRequest request, Instant deadline) {
  AdminOutcome outcome;
  outcome.fate = Fate::kFailed;
  outcome.detail = "no server accepted the request before the deadline";
  const Retry retry{.server = current_,
                    .servers = options_.servers.size(),
                    .deadline = deadline,
                    .patience = options_.attempt_timeout,
                    .pause = Retry::always(options_.pause_between_attempts),
                    .waits_for_deadline = true};
  std::optional<Channel> channel;
  retry.run(yield, world_, [&](Instant connect_by) -> Retry::Attempt {
    channel.emplace(world_, options_.servers[current_]);
    route_.prepare(request, deadline - world_.clock.now());
    const Attempt attempt = channel->call(yield, request, deadline, connect_by);
    const Reply& reply = attempt.reply;
    if (attempt.result == Attempt::Result::kSilent) {
      outcome = {.fate = Fate::kUnknown,
                 .detail = "the request was sent, but no reply says whether it took effect"};
      return {Retry::kUnknown};
    }
    if (attempt.result == Attempt::Result::kReplied) {
      outcome = {.fate = fate_of(reply.result()),
                 .result = reply.result(),
                 .detail = reply.detail(),
                 .server = channel->server().node};
      if (!may_be_tried_again(reply.result())) return {Retry::kAnswered};
    }
    request.set_id(next_request_++);
    return {Retry::kFailed, route_.follow_failure(attempt, options_.servers, current_)};
  });
  return outcome;
}

}  // namespace plumbline::client
