#include "nodes/replica/client_port.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "network/wire/frame.h"
#include "nodes/base/why.h"
#include "nodes/fiber/accept.h"
#include "nodes/replica/codec.h"
#include "nodes/replica/operator_changes.h"
#include "nodes/replica/port_observer.h"
#include "nodes/replica/relay.h"
#include "nodes/world/stream_origin.h"

namespace plumbline::replica {
namespace {

constexpr int kChangesMax = 16;

// Empty lines may precede a request of HTTP/1.
bool is_text(char c) { return (c >= ' ' && c <= '~') || c == '\r' || c == '\n'; }

wire::ClientReply::Result wire_result(machine::Outcome outcome) {
  switch (outcome) {
    case machine::Outcome::kOk: return wire::ClientReply::OK;
    case machine::Outcome::kMismatch: return wire::ClientReply::MISMATCH;
    case machine::Outcome::kSessionUnknown: return wire::ClientReply::SESSION_UNKNOWN;
    case machine::Outcome::kInvalid: return wire::ClientReply::INVALID;
  }
  return wire::ClientReply::UNKNOWN;
}

wire::ClientReply::Result wire_result(const Reply& reply) {
  switch (reply.how) {
    case Ended::kDone: return wire_result(reply.answer.outcome);
    case Ended::kUnknown: return wire::ClientReply::UNKNOWN;
    case Ended::kInvalid: return wire::ClientReply::INVALID;
    case Ended::kNotLeader: return wire::ClientReply::NOT_LEADER;
    case Ended::kNotCommitted: return wire::ClientReply::NOT_COMMITTED;
    case Ended::kOverloaded: return wire::ClientReply::OVERLOADED;
    case Ended::kNoSpace: return wire::ClientReply::NO_SPACE;
    case Ended::kTransferring: return wire::ClientReply::TRANSFERRING;
    case Ended::kChangePending: return wire::ClientReply::CHANGE_PENDING;
    case Ended::kNotReady: return wire::ClientReply::NOT_READY;
    case Ended::kNotCaughtUp: return wire::ClientReply::NOT_CAUGHT_UP;
    case Ended::kMembersDiffer: return wire::ClientReply::MEMBERS_DIFFER;
  }
  return wire::ClientReply::UNKNOWN;
}

wire::ClientReply to_wire(std::uint64_t request, Reply reply) {
  wire::ClientReply message = reply_to(request, wire_result(reply));
  message.set_revision(reply.answer.revision.value);
  message.set_session(reply.answer.session.value);
  if (reply.answer.value) message.set_value(std::move(*reply.answer.value));
  message.set_leader(reply.leader.value);
  message.set_detail(std::move(reply.detail));
  return message;
}

std::optional<raft::ChangeKind> kind_from_wire(wire::MemberChange::Kind kind) {
  switch (kind) {
    case wire::MemberChange::ADD_LEARNER: return raft::ChangeKind::kAddLearner;
    case wire::MemberChange::ADD_VOTER: return raft::ChangeKind::kAddVoter;
    case wire::MemberChange::PROMOTE: return raft::ChangeKind::kPromote;
    case wire::MemberChange::REMOVE: return raft::ChangeKind::kRemove;
    default: return std::nullopt;
  }
}

// Nothing when one of them is of no known kind, or there are more than any step takes.
std::optional<raft::ChangeMembers> from_wire(const wire::ChangeMembers& request) {
  if (request.changes_size() == 0 || request.changes_size() > kChangesMax) return std::nullopt;
  raft::ChangeMembers result;
  result.if_configuration = LogIndex(request.if_configuration());
  for (const wire::MemberChange& change : request.changes()) {
    const auto kind = kind_from_wire(change.kind());
    if (!kind || change.replica() == 0) return std::nullopt;
    result.changes.push_back({.kind = *kind,
                              .id = ReplicaId(change.replica()),
                              .node = NodeId(change.node()),
                              .replaces = ReplicaId(change.replaces()),
                              .at_once = change.at_once()});
    if (!change.address().empty()) result.addresses[NodeId(change.node())] = change.address();
  }
  return result;
}

bool is_about_members(const wire::ClientRequest& request) {
  return request.has_change() || request.has_transfer();
}

// The port for peers has admitted the caller as a node, so it needs no token to join.
bool is_join_of_node(const Stream& caller, const wire::ClientRequest& request) {
  const auto& changes = request.change().changes();
  return changes.size() == 1 && changes[0].kind() == wire::MemberChange::ADD_VOTER &&
         changes[0].replaces() == 0 && !request.is_forwarded() &&
         origin_of(caller) == StreamOrigin::kNode;
}

wire::ClientReply to_wire(std::uint64_t request, const Group& group, Reply reply) {
  if (reply.answer.outcome == machine::Outcome::kInvalid && group.options().reason_of) {
    reply.detail = group.options().reason_of(reply.answer);
    reply.answer.value.reset();
  }
  // A client then stays with the leader.
  if (reply.how == Ended::kOverloaded) reply.leader = group.leader_node();
  wire::ClientReply message = to_wire(request, std::move(reply));
  message.set_store(group.identity().value);
  return message;
}

wire::ClientReply refuse_other_client(std::uint64_t request, const Group& group) {
  wire::ClientReply reply =
      to_wire(request, group,
              {.how = Ended::kNotLeader,
               .detail = because(why::kOtherStore, "this server has another store")});
  reply.set_is_on_purpose(group.is_on_purpose());
  return reply;
}

// A read or a command. Only reads and failed comparisons have long replies. They change nothing, so
// they run again if the reply finds no room.
struct KeyRequest {
  std::weak_ptr<Connection> client;  // which keeps this while it waits for room
  Group* group = nullptr;
  std::uint64_t id = 0;
  Room room;
  std::optional<Blob> command = {};
  Bytes read = {};
  bool from_here = false;
};

void run_request(const std::shared_ptr<const KeyRequest>& request, Room room = nullptr,
                 WriteWindow::Pass pass = {}) {
  Done done = [request, pass = std::move(pass), client = request->client.lock(),
               room = std::move(room)](Reply reply) mutable {
    if (reply.how == Ended::kOverloaded) WriteWindow::note_refusal(pass);
    const bool may_repeat =
        !request->command || reply.answer.outcome == machine::Outcome::kMismatch;
    UniqueFunction<void(Room)> repeat;
    if (may_repeat) repeat = [request](Room given) { run_request(request, std::move(given)); };
    client->reply_or_repeat(to_wire(request->id, *request->group, std::move(reply)),
                            std::move(room), std::move(repeat));
  };
  if (request->command) return request->group->propose(*request->command, std::move(done));
  request->group->read(request->read, request->from_here, std::move(done));
}

}  // namespace

void ClientPort::start() {
  relay_ = std::make_shared<Relay>(world_);
  const auto start_at = [this](const Address& address, const ServeHttp& serve_http) {
    world_.tasks.spawn("accept", [this, address, &serve_http](Yield& yield) {
      accept(yield, address, serve_http);
    });
  };
  start_at(options_.client_address, options_.serve_http);
  for (const Address& address : options_.other_client_addresses) {
    start_at(address, options_.serve_other_http ? options_.serve_other_http : options_.serve_http);
  }
}

void ClientPort::accept(Yield& yield, const Address& address, const ServeHttp& serve_http) {
  auto listener = world_.streams.listen(address);
  if (!listener) return world_.tasks.halt("cannot serve clients: " + listener.error().message());
  // A frame begins with its length, whose fourth byte is zero. HTTP begins with text. Other
  // connections are closed.
  const auto take = [&](std::unique_ptr<Stream> stream, Bytes received, Connection::Place place) {
    if (!serve_http || received.back() == 0) {
      serve(std::move(stream), std::move(place), std::move(received));
    } else if (std::all_of(received.begin(), received.end(), is_text)) {
      serve_http(std::move(stream), std::move(received), std::move(place));
    }
  };
  accept_clients(yield, world_, **listener, *clients_,
                 {.first_bytes = serve_http ? wire::kFrameHeaderBytes : 0,
                  .waits_from_first_byte = options_.clients_connect_early,
                  .serve = take});
}

void ClientPort::serve(std::unique_ptr<Stream> stream, Connection::Place place, Bytes received) {
  if (observer_ != nullptr) stream = observer_->observe(std::move(stream), received.size());
  Connection::serve(
      world_, std::move(stream),
      [this](const std::shared_ptr<Connection>& client, BytesView request) {
        handle(client, request);
      },
      std::move(place), std::move(received));
}

void ClientPort::handle(const std::shared_ptr<Connection>& client, BytesView bytes) {
  wire::ClientRequest request;
  const bool parsed = request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
  if (observer_ != nullptr) {
    if (!client->observer()) client->observer() = observer_->observe_requests();
    client->observer()->begin(request);
  }
  const auto refuse = [&](std::string why) {
    client->reply(invalid(request.id(), std::move(why)));
  };
  if (!parsed) {
    return refuse("the " + std::to_string(bytes.size()) +
                  " bytes are not a valid ClientRequest message");
  }
  if (request.version() != 1) {
    return refuse("unknown request version " + std::to_string(request.version()) +
                  "; use version 1");
  }
  const auto found = groups_.find(GroupId(request.group()));
  if (found == groups_.end()) return refuse(unknown_group(GroupId(request.group())));
  Group* const group = found->second.get();
  if (request.has_status()) return handle_status(*client, request.id(), *group);
  if (group->is_other_store(request.store()))
    return client->reply(refuse_other_client(request.id(), *group));
  // The client may have other servers, so this must not end its request.
  std::optional<std::string> why = options_.refusal ? options_.refusal() : std::nullopt;
  if (!why && options_.hold && !is_about_members(request)) why = options_.hold();
  if (why) return client->reply(to_wire(request.id(), {.how = Ended::kNotLeader, .detail = *why}));
  // Only these wait for this member's own state. The leader answers the others.
  const bool needs_own_state = request.has_get() || (options_.authorize && !group->has_replayed());
  if (request.forward_to() == 0 && !is_about_members(request) && needs_own_state)
    why = group->why_behind();
  if (why) {
    return client->reply(to_wire(
        request.id(), {.how = Ended::kNotLeader, .leader = group->leader_node(), .detail = *why}));
  }
  if (options_.authorize && (is_about_members(request) || !group->has_replayed())) {
    return execute_with_current_rights(client, group, std::move(request));
  }
  // A forwarded command has passed the window of its first node.
  if (!request.has_command() || request.is_forwarded())
    return execute(client, group, request, client->room_of_request());
  auto begin = [this, group, request = std::move(request), room = client->room_of_request()](
                   const std::shared_ptr<Connection>& same, WriteWindow::Pass pass) mutable {
    if (!pass)
      return same->reply(
          to_wire(request.id(), *group, {.how = Ended::kOverloaded, .detail = shed_write()}));
    execute(same, group, request, std::move(room), std::move(pass));
  };
  Connection::enter(client, window_, bytes.size(), std::move(begin));
}

// The machine decides again on each command. But it never sees a change of members or of the
// leader, so these wait for all rights that were changed before.
void ClientPort::execute_with_current_rights(const std::shared_ptr<Connection>& client,
                                             Group* group, wire::ClientRequest request) {
  const bool from_here = !is_about_members(request);
  const auto kept = std::make_shared<wire::ClientRequest>(std::move(request));
  group->catch_up(from_here,
                  [this, client, group, kept, room = client->room_of_request()](Reply reply) {
                    if (reply.how != Ended::kDone)
                      return client->reply(to_wire(kept->id(), std::move(reply)));
                    // The group is in the middle of a step.
                    world_.tasks.call_at(world_.clock.now(), [this, client, group, kept, room] {
                      execute(client, group, *kept, room);
                    });
                  });
}

void ClientPort::execute(const std::shared_ptr<Connection>& client, Group* group,
                         wire::ClientRequest& request, Room room, WriteWindow::Pass pass) {
  const auto refuse = [&](std::string why) {
    client->reply(invalid(request.id(), std::move(why)));
  };
  Result<Bytes> caller = Bytes();
  if (options_.authorize && !is_join_of_node(client->stream(), request)) {
    caller = options_.authorize(client->stream(), request.token(),
                                is_about_members(request) ? Subject::kMembers : Subject::kKeys);
    // The leader checks a forwarded request again, but lacks the certificate of its client. That
    // client may have the right if it calls the leader itself.
    if (!caller && request.is_forwarded())
      return client->reply(to_wire(request.id(), {.how = Ended::kNotLeader}));
    if (!caller) return refuse(caller.error().detail);
  }
  // A follower answers reads by itself.
  if (auto leader = request.has_get() ? std::nullopt : relay_->find_leader(*group, request)) {
    return relay_->forward(*group, *leader, std::move(request),
                           [client, room, pass](wire::ClientReply reply) {
                             if (reply.result() == wire::ClientReply::OVERLOADED)
                               WriteWindow::note_refusal(pass);
                             client->reply(std::move(reply));
                           });
  }
  KeyRequest keys{client, group, request.id(), std::move(room)};
  if (request.has_get()) {
    keys.from_here = request.get().serializable();
    keys.read =
        *caller + group->options().encode_read(std::move(*request.mutable_get()->mutable_key()));
    return run_request(std::make_shared<KeyRequest>(std::move(keys)));
  }
  const auto done = [client, group, id = request.id()](Reply reply) {
    client->reply(to_wire(id, *group, std::move(reply)));
  };
  if (request.has_change()) {
    auto change = from_wire(request.change());
    if (!change) {
      return refuse("invalid membership change; send 1 to " + std::to_string(kChangesMax) +
                    " changes, each of a known kind and with the number of a replica");
    }
    return change_for_operator(world_, *group, std::move(*change), request.change().force(), done);
  }
  if (request.has_transfer()) {
    return group->transfer_leadership(ReplicaId(request.transfer().to()), done);
  }
  std::optional<Command> command = from_wire(std::move(*request.mutable_command()));
  if (!command) {
    return refuse("unknown operation " + std::to_string(request.command().kind()) +
                  "; update this server if the client is newer");
  }
  // The bound stands in the log, so no replica's own setting can differ from another's.
  command->idle_entries =
      command->kind == CommandKind::kOpenSession ? group->options().session_idle_entries : 0;
  Blob encoded = group->options().encode_command(std::move(*command));
  if (!caller->empty()) encoded = Blob(std::move(caller->append(encoded.view())));
  keys.command = std::move(encoded);
  run_request(std::make_shared<KeyRequest>(std::move(keys)), nullptr, std::move(pass));
}

void ClientPort::handle_status(Connection& client, std::uint64_t request, const Group& group) {
  wire::ClientReply reply = reply_to(request, wire::ClientReply::OK);
  group.describe(*reply.mutable_status());
  if (add_to_status_) add_to_status_(*reply.mutable_status());
  client.reply(std::move(reply));
}

std::string ClientPort::unknown_group(GroupId id) const {
  std::string text = "unknown group " + std::to_string(id.value) + "; this server has";
  const char* separator = " group ";
  for (const auto& [known, group] : groups_) {
    text += separator + std::to_string(known.value);
    separator = ", group ";
  }
  return text;
}

}  // namespace plumbline::replica
