#include "nodes/service/forward/executor.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "nodes/fiber/sync.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/attempts.h"
#include "nodes/world/address.h"
#include "nodes/world/node_streams.h"

namespace plumbline::forward {
namespace {

using replica::try_until;
using replica::wait_for;

constexpr char kMethod[] = "/plumbline.Member/Execute";
// In one message, unless a single command has more. A message may have 2 MiB.
constexpr std::size_t kForwardedBytesMax = 256u << 10;
constexpr Duration kLongReadMax = seconds(3600);

struct ReadWait {
  bool has_begun = false;
  std::optional<replica::Reply> reply;
  fiber::Event ended;
};

// A little earlier than the client gives up, so that it learns the reason.
Instant limit_of(Instant now, Instant deadline, Duration most) {
  if (deadline > now + most) return now + most;
  return now + (deadline - now) * 9 / 10;
}

replica::Reply from_wire(Reply&& message) {
  return {.how = static_cast<replica::Ended>(message.ended()),
          .answer = {.outcome = static_cast<machine::Outcome>(message.outcome()),
                     .revision = Revision(message.revision()),
                     .value = std::move(*message.mutable_value())},
          .index = LogIndex(message.index()),
          .detail = std::move(*message.mutable_detail())};
}

void to_wire(replica::Reply&& reply, Reply& message) {
  message.set_ended(static_cast<std::uint32_t>(reply.how));
  message.set_detail(std::move(reply.detail));
  message.set_index(reply.index.value);
  message.set_outcome(static_cast<std::uint32_t>(reply.answer.outcome));
  message.set_revision(reply.answer.revision.value);
  if (reply.answer.value) message.set_value(std::move(*reply.answer.value));
}

}  // namespace

http2::GrpcStatus only_for_members() {
  return {http2::GrpcCode::kUnauthenticated, "only members of the store may call this method"};
}

Executor::Executor(World& world, replica::Group& group, http2::Server& server, Options options)
    : world_(world), group_(group), options_(std::move(options)) {
  server.add(kMethod,
             [this](Yield& yield, http2::ServerCall call) { return answer_member(yield, call); });
}

replica::Reply Executor::execute(Yield& yield, const Blob& command, Instant deadline) {
  const Instant limit = limit_of(world_.clock.now(), deadline, options_.time_max);
  return try_until(yield, world_, limit, [&] {
    return leads() ? propose(yield, command, limit) : forward(yield, command, limit);
  });
}

replica::Reply Executor::read(Yield& yield, const Bytes& request, bool from_here,
                              Instant deadline) {
  const Instant limit = limit_of(world_.clock.now(), deadline, options_.time_max);
  const Instant long_limit = limit_of(world_.clock.now(), deadline, kLongReadMax);
  return try_until(yield, world_, limit, [&] {
    const auto wait = std::make_shared<ReadWait>();
    group_.read(
        request, from_here,
        [wait](replica::Reply reply) {
          wait->reply = std::move(reply);
          wait->ended.set();
        },
        [wait] { wait->has_begun = true; });
    wait->ended.wait_until(yield, world_.tasks, limit);
    // A read that is merely long would fail in each attempt, so only its client limits it.
    if (wait->has_begun && !wait->reply && long_limit > limit)
      wait->ended.wait_until(yield, world_.tasks, long_limit);
    return std::move(wait->reply).value_or(replica::Reply{.how = replica::Ended::kUnknown});
  });
}

replica::Reply Executor::catch_up_once(Yield& yield, Instant deadline) {
  if (group_.has_replayed()) return {};
  return read(yield, options_.empty_read, true, deadline);
}

replica::Ended Executor::admit_member(Yield& yield, const http2::ServerCall& call) {
  const auto is_current = [this] {
    const raft::Raft& core = *group_.core();
    const LogIndex applied = group_.applied();
    return applied >= core.base().index && applied <= core.commit() &&
           core.term_at(applied) == core.term();
  };
  if (leads() && !is_current()) catch_up(yield, call.deadline());
  if (options_.is_member && !options_.is_member(call.metadata())) return replica::Ended::kInvalid;
  return leads() && is_current() ? replica::Ended::kDone : replica::Ended::kNotLeader;
}

replica::Reply Executor::catch_up(Yield& yield, Instant deadline) {
  return read(yield, options_.empty_read, false, deadline);
}

replica::Reply Executor::propose(Yield& yield, const Blob& command, Instant deadline) {
  return wait_for(yield, world_, deadline,
                  [&](replica::Done done) { propose_soon(command, std::move(done)); });
}

// With all others that arrive in this turn of the event loop.
void Executor::propose_soon(Blob command, replica::Done done) {
  if (to_propose_.empty()) {
    world_.tasks.spawn("propose", [this](Yield&) { propose_waiting(); });
  }
  to_propose_.push_back({std::move(command), std::move(done)});
}

void Executor::propose_waiting() {
  std::vector<replica::Proposal> waiting = std::exchange(to_propose_, {});
  if (!options_.prepare) return group_.propose(std::move(waiting));
  std::vector<replica::Proposal> prepared;
  for (auto& [command, done] : waiting) {
    if (!leads()) {
      done({.how = replica::Ended::kNotLeader});
    } else if (std::optional<Blob> entry = options_.prepare(command.view())) {
      prepared.push_back({std::move(*entry), std::move(done)});
    } else {
      done({.how = replica::Ended::kDone});
    }
  }
  group_.propose(std::move(prepared));
}

bool Executor::leads() const {
  return group_.core() != nullptr && group_.core()->role() == raft::Role::kLeader;
}

replica::Reply Executor::forward(Yield& yield, const Blob& command, Instant deadline) {
  const replica::Reply reply = wait_for(yield, world_, deadline, [&](replica::Done done) {
    if (to_forward_.empty()) {
      world_.tasks.spawn("forward", [this](Yield& own) { forward_waiting(own); });
    }
    to_forward_.push_back({command, std::move(done)});
  });
  if (reply.how != replica::Ended::kDone) return reply;
  const replica::Reply applied = wait_for(yield, world_, deadline, [&](replica::Done done) {
    group_.wait_until_applied(reply.index, std::move(done));
  });
  return applied.how == replica::Ended::kDone ? reply : applied;
}

// Those that fit into a message; the others follow at once in another one.
void Executor::forward_waiting(Yield& yield) {
  const ReplicaId leader = group_.core() == nullptr ? ReplicaId() : group_.core()->leader();
  Commands message;
  message.set_cluster(group_.options().log.identity.cluster);
  message.set_to(leader.value);
  message.set_from(group_.options().self.value);
  std::vector<replica::Done> waiting;
  std::size_t bytes = 0;
  while (!to_forward_.empty()) {
    replica::Proposal& next = to_forward_.front();
    bytes += next.command.size();
    if (!waiting.empty() && bytes > kForwardedBytesMax) break;
    message.add_commands(Bytes(next.command.view()));
    waiting.push_back(std::move(next.done));
    to_forward_.pop_front();
  }
  if (!to_forward_.empty()) {
    world_.tasks.spawn("forward", [this](Yield& own) { forward_waiting(own); });
  }
  std::vector<replica::Reply> replies = call_leader(yield, leader, message);
  for (std::size_t i = 0; i < waiting.size(); ++i) waiting[i](std::move(replies[i]));
}

std::vector<replica::Reply> Executor::call_leader(Yield& yield, ReplicaId leader,
                                                  const Commands& message) {
  const auto all = [&](replica::Ended how) {
    return std::vector<replica::Reply>(message.commands_size(), {.how = how});
  };
  const std::shared_ptr<http2::Client> client = client_of(leader);
  if (client == nullptr) return all(replica::Ended::kNotLeader);
  const Instant deadline = world_.clock.now() + options_.time_max;
  const http2::Metadata credentials =
      options_.credentials ? options_.credentials() : http2::Metadata();
  const http2::Reply sent =
      client->call(yield, kMethod, message.SerializeAsString(), {deadline, credentials});
  if (sent.unprocessed) return all(replica::Ended::kNotLeader);
  if (sent.status.code == http2::GrpcCode::kUnauthenticated) {
    // An entry that this member has not applied yet may have changed the credentials.
    const bool is_stuck = catch_up(yield, deadline).how == replica::Ended::kDone &&
                          (!options_.credentials || options_.credentials() == credentials);
    return all(is_stuck ? replica::Ended::kNotReady : replica::Ended::kNotLeader);
  }
  Replies answer;
  if (!sent.status.ok() || !answer.ParseFromString(sent.message) ||
      answer.replies_size() != message.commands_size()) {
    return all(replica::Ended::kUnknown);
  }
  std::vector<replica::Reply> replies;
  for (Reply& reply : *answer.mutable_replies()) replies.push_back(from_wire(std::move(reply)));
  return replies;
}

replica::NodeAddresses Executor::own_addresses() const {
  const replica::ReplicaOptions& options = group_.options();
  if (options.nodes) return options.nodes()[world_.self];
  return {.for_clients = text_of(options.client_address)};
}

std::shared_ptr<http2::Client> Executor::client_of(ReplicaId leader) {
  const NodeId node =
      group_.core() == nullptr ? NodeId() : raft::node_of(group_.core()->configuration(), leader);
  std::optional<Address> address = node ? route_to(world_.streams, node) : std::nullopt;
  if (!address) address = options_.address_of(leader);
  if (!address) return nullptr;
  if (client_ == nullptr || leader_ != *address) {
    leader_ = *address;
    client_ = std::make_shared<http2::Client>(world_, leader_);
  }
  if (options_.credentials) client_->set_credentials(options_.credentials());
  return client_;
}

http2::GrpcStatus Executor::answer_member(Yield& yield, http2::ServerCall& call) {
  if (options_.is_member && !options_.is_member(call.metadata())) return only_for_members();
  const std::optional<Bytes> message = call.read(yield);
  Commands commands;
  if (!message || !commands.ParseFromString(*message)) {
    return {http2::GrpcCode::kInternal, "the request is no message of its method"};
  }
  const replica::Ended admitted = admit_member(yield, call);
  if (admitted == replica::Ended::kInvalid) return only_for_members();
  struct Batch {
    std::vector<replica::Reply> replies;
    std::size_t open = 0;
    fiber::Event ended;
  };
  const auto batch = std::make_shared<Batch>();
  // The address of a member may be that of another server by now.
  const bool is_meant = admitted == replica::Ended::kDone &&
                        commands.cluster() == group_.options().log.identity.cluster &&
                        commands.to() == group_.options().self.value;
  const replica::Ended how = is_meant ? replica::Ended::kUnknown : replica::Ended::kNotLeader;
  batch->replies.resize(commands.commands_size(), {.how = how});
  for (Bytes& command : *commands.mutable_commands()) {
    if (!is_meant) break;
    propose_soon(Blob(std::move(command)), [batch, i = batch->open++](replica::Reply reply) {
      batch->replies[i] = std::move(reply);
      if (--batch->open == 0) batch->ended.set();
    });
  }
  if (batch->open > 0) batch->ended.wait_until(yield, world_.tasks, call.deadline());
  // The member answers its clients when it has applied the commands.
  if (is_meant) group_.send_commit_index(ReplicaId(commands.from()));
  if (options_.complete) options_.complete(yield, batch->replies, call.deadline());
  Replies answer;
  for (replica::Reply& reply : batch->replies) to_wire(std::move(reply), *answer.add_replies());
  call.write(yield, answer.SerializeAsString());
  return {};
}

}  // namespace plumbline::forward
