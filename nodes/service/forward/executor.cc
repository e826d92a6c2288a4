#include "nodes/service/forward/executor.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/base/why.h"
#include "nodes/fiber/sync.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/attempts.h"
#include "nodes/service/forward/paused_calls.h"
#include "nodes/world/address.h"
#include "nodes/world/node_streams.h"

namespace plumbline::forward {
namespace {

using replica::try_until;
using replica::wait_for;

constexpr char kMethod[] = "/plumbline.Member/Execute";
// In one message, unless a single command has more. Beyond 64 KiB, HTTP/2's flow control would cost
// a further round trip.
constexpr std::size_t kForwardedBytesMax = 48u << 10;
constexpr Duration kLongReadMax = seconds(3600);
constexpr Duration kTestRouteEvery = milliseconds(500);
constexpr Duration kRouteTestTime = seconds(2);
// Longer than the election that follows the crash of a leader.
constexpr Duration kRouteFailsAfter = seconds(2);
// Enough for a leader to reach a node that was added just before its start.
constexpr Duration kTimeMaxOutside = seconds(2);
// A client that writes without a pause sends its next command sooner.
constexpr Duration kAnnounceCommitAfter = milliseconds(1);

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
    : world_(world),
      group_(group),
      options_(std::move(options)),
      paused_(std::make_shared<PausedCalls>(world)) {
  server.add(kMethod,
             [this](Yield& yield, http2::ServerCall call) { return answer_member(yield, call); });
}

// No election gives a leader to a node that is no member, so its clients should soon try another.
Duration Executor::time_max() const {
  const raft::Raft* const core = group_.core();
  const bool is_outside =
      core != nullptr && !core->leader() && !raft::is_member(core->configuration(), core->self());
  return is_outside ? std::min(options_.time_max, kTimeMaxOutside) : options_.time_max;
}

Executor::Begun Executor::pause(const http2::ServerCall& call) {
  const Instant now = world_.clock.now();
  const bool has_time = limit_of(now, call.deadline(), time_max()) > now + PausedCalls::kPauseMax;
  return has_time && leader() ? paused_->add(call, term()) : nullptr;
}

Executor::Begun Executor::begin_command(const http2::ServerCall& call, const Blob& command) {
  Begun begun = pause(call);
  if (begun)
    admit(call.cancellation(), command,
          [this, begun](replica::Reply reply) { paused_->end(*begun, std::move(reply)); });
  return begun;
}

Executor::Begun Executor::begin_read(const http2::ServerCall& call) {
  if (leads() && group_.core()->leading()->peers.empty()) return nullptr;  // it need not wait
  Begun begun = pause(call);
  if (!begun) return nullptr;
  if (to_catch_up_.empty())
    world_.tasks.spawn("read index", [this](Yield&) { catch_up_for_waiting(); });
  return to_catch_up_.emplace_back(std::move(begun));
}

// One read index serves all reads that have arrived before it was asked for, and no later one.
void Executor::catch_up_for_waiting() {
  group_.catch_up(/*from_here=*/false,
                  [this, waiting = std::exchange(to_catch_up_, {})](const replica::Reply& reply) {
                    for (const Begun& begun : waiting) paused_->end(*begun, reply);
                  });
}

replica::Reply Executor::wait_for_first(Yield& yield, FirstAttempt& attempt, Instant limit) {
  attempt.ended.wait_until(yield, world_.tasks, limit);
  return std::move(attempt.reply).value_or(replica::Reply{.how = replica::Ended::kUnknown});
}

replica::Reply Executor::execute(Yield& yield, const Blob& command, Instant deadline,
                                 replica::Repeat repeat, Begun begun) {
  const Instant limit = limit_of(begun ? begun->began : world_.clock.now(), deadline, time_max());
  const Term first = begun ? begun->term : term();
  const auto begin = [&](replica::Done done) {
    admit(yield.cancellation(), command, std::move(done));
  };
  std::optional<replica::Reply> unknown;  // of an earlier attempt
  replica::Reply last = try_until(yield, world_, limit, [&] {
    replica::Reply reply = begun ? wait_for_first(yield, *std::exchange(begun, nullptr), limit)
                                 : wait_for(yield, world_, limit, begin);
    if (marks::loses_answer(yield, reply.how == replica::Ended::kDone ? "forward.command"
                                                                      : "forward.failed_command"))
      reply = {.how = replica::Ended::kUnknown, .cause = replica::Cause::kConnection};
    if (reply.how != replica::Ended::kUnknown || repeat == replica::Repeat::kUnsafe) return reply;
    unknown = std::move(reply);
    return replica::Reply{.how = replica::Ended::kNotLeader};
  });
  if (unknown && last.how != replica::Ended::kDone) last = std::move(*unknown);
  return with_cause(std::move(last), first, limit);
}

replica::Reply Executor::read(Yield& yield, const Bytes& request, bool from_here, Instant deadline,
                              Begun begun) {
  const Instant began = begun ? begun->began : world_.clock.now();
  const Instant limit = limit_of(began, deadline, time_max());
  const Instant long_limit = limit_of(began, deadline, kLongReadMax);
  const Term first = begun ? begun->term : term();
  replica::Reply last = try_until(yield, world_, limit, [&] {
    const bool has_caught_up = begun != nullptr;
    if (begun) {
      replica::Reply reply = wait_for_first(yield, *std::exchange(begun, nullptr), limit);
      if (reply.how != replica::Ended::kDone) return reply;
    }
    const auto wait = std::make_shared<ReadWait>();
    group_.read(
        request, from_here || has_caught_up,
        [wait](replica::Reply reply) {
          wait->reply = std::move(reply);
          wait->ended.set();
        },
        [wait] { wait->has_begun = true; },
        request == options_.empty_read ? Cancellation() : yield.cancellation());
    wait->ended.wait_until(yield, world_.tasks, limit);
    // A read that is merely long would fail in each attempt, so only its client limits it.
    if (wait->has_begun && !wait->reply && long_limit > limit)
      wait->ended.wait_until(yield, world_.tasks, long_limit);
    return std::move(wait->reply).value_or(replica::Reply{.how = replica::Ended::kUnknown});
  });
  return with_cause(std::move(last), first, limit);
}

replica::Reply Executor::with_cause(replica::Reply reply, Term begun_in, Instant limit) const {
  const bool is_unknown = reply.how == replica::Ended::kUnknown;
  if (!is_unknown && reply.how != replica::Ended::kNotLeader) return reply;
  if (!leader() || (is_unknown && term() != begun_in)) {
    reply.cause = replica::Cause::kLeadership;
  } else if (problem_) {
    reply.cause = replica::Cause::kConnection;
  } else if (is_unknown && world_.clock.now() >= limit) {
    reply.cause = replica::Cause::kTime;
  } else if (!is_unknown && reply.cause != replica::Cause::kConnection) {
    reply.cause = term() == begun_in ? replica::Cause::kTime : replica::Cause::kLeadership;
  }
  return reply;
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

// The node's own commands never wait, nor do those that will be refused for lack of a leader.
void Executor::admit(const Cancellation& cancellation, const Blob& command, replica::Done done) {
  if (!cancellation.has_client() || !leader()) return submit(command, std::move(done));
  auto begin = [this, command, done = std::move(done)](WriteWindow::Pass pass) mutable {
    if (!pass) return done({.how = replica::Ended::kOverloaded, .is_shed = true});
    submit(command, [pass = std::move(pass), done = std::move(done)](replica::Reply reply) mutable {
      if (reply.how == replica::Ended::kOverloaded) WriteWindow::note_refusal(pass);
      pass = nullptr;
      done(std::move(reply));
    });
  };
  window_.enter(cancellation, command.size(), std::move(begin));
}

void Executor::submit(const Blob& command, replica::Done done) {
  if (leads()) return propose_soon(command, std::move(done));
  forward_soon(command, std::move(done));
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
  waiting.back().done = [this,
                         done = std::move(waiting.back().done)](replica::Reply reply) mutable {
    if (reply.how == replica::Ended::kDone) announce_commit_soon();
    done(std::move(reply));
  };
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

// Followers learn of a commit with the next entry. If none follows, their watchers would wait for
// the next heartbeat.
void Executor::announce_commit_soon() {
  if (!leads() || group_.core()->leading()->peers.empty()) return;
  if (announcement_) world_.tasks.cancel_timer(announcement_);
  announcement_ = world_.tasks.call_at(world_.clock.now() + kAnnounceCommitAfter, [this] {
    announcement_ = {};
    if (!leads() || group_.core()->commit() != group_.core()->last_index()) return;
    for (const ReplicaId member : raft::members_of(group_.core()->configuration()))
      group_.send_commit_index(member);
  });
}

ReplicaId Executor::leader() const {
  return group_.core() == nullptr ? ReplicaId() : group_.core()->leader();
}

Term Executor::term() const { return group_.core() == nullptr ? Term() : group_.core()->term(); }

bool Executor::leads() const {
  return group_.core() != nullptr && group_.core()->role() == raft::Role::kLeader;
}

void Executor::forward_soon(Blob command, replica::Done done) {
  if (to_forward_.empty()) {
    world_.tasks.spawn("forward", [this](Yield& own) { forward_waiting(own); });
  }
  to_forward_.push_back({std::move(command), std::move(done)});
}

Commands Executor::no_commands() const {
  Commands message;
  message.set_cluster(group_.options().log.identity.cluster);
  message.set_to(leader().value);
  message.set_from(group_.options().self.value);
  return message;
}

// Those that fit into a message; the others follow at once in another one.
void Executor::forward_waiting(Yield& yield) {
  Commands message = no_commands();
  std::vector<replica::Done> waiting;
  std::size_t bytes = 0;
  while (!to_forward_.empty()) {
    replica::Proposal& next = to_forward_.front();
    bytes += next.command.size();
    if (!waiting.empty() && bytes > marks::limit("forward.short_batch", kForwardedBytesMax, 0))
      break;
    message.add_commands(Bytes(next.command.view()));
    waiting.push_back(std::move(next.done));
    to_forward_.pop_front();
  }
  if (!to_forward_.empty()) {
    world_.tasks.spawn("forward", [this](Yield& own) { forward_waiting(own); });
  }
  std::vector<replica::Reply> replies = send_commands(yield, message);
  LogIndex last;
  for (std::size_t i = 0; i < waiting.size(); ++i) {
    if (replies[i].how == replica::Ended::kDone) {
      last = std::max(last, replies[i].index);
    } else {
      std::exchange(waiting[i], {})(replies[i]);
    }
  }
  // A client must see its command also with a serializable read at this member.
  group_.wait_until_applied(last, [waiting = std::move(waiting), replies = std::move(replies)](
                                      const replica::Reply& applied) mutable {
    for (std::size_t i = 0; i < waiting.size(); ++i) {
      if (applied.how != replica::Ended::kDone) replies[i] = applied;
      if (waiting[i]) waiting[i](std::move(replies[i]));
    }
  });
}

std::vector<replica::Reply> Executor::send_commands(Yield& yield, const Commands& message) {
  const auto all = [&](const replica::Reply& reply) {
    return std::vector<replica::Reply>(message.commands_size(), reply);
  };
  const Instant deadline = world_.clock.now() + options_.time_max;
  const http2::Metadata credentials =
      options_.credentials ? options_.credentials() : http2::Metadata();
  const http2::Reply sent =
      call_leader(yield, kMethod, message.SerializeAsString(), deadline, replica::Repeat::kUnsafe);
  if (sent.status.code == http2::GrpcCode::kUnauthenticated) {
    // An entry that this member has not applied yet may have changed the credentials.
    const bool is_stuck = catch_up(yield, deadline).how == replica::Ended::kDone &&
                          (!options_.credentials || options_.credentials() == credentials);
    return all({.how = is_stuck ? replica::Ended::kNotReady : replica::Ended::kNotLeader});
  }
  Replies answer;
  if (!sent.status.ok() || !answer.ParseFromString(sent.message) ||
      answer.replies_size() != message.commands_size()) {
    return all(failure_of_call(sent));
  }
  std::vector<replica::Reply> replies;
  for (Reply& reply : *answer.mutable_replies()) replies.push_back(from_wire(std::move(reply)));
  if (replies.front().how == replica::Ended::kNotLeader) doubt_route();
  return replies;
}

http2::Reply Executor::call_leader(Yield& yield, const char* method, Bytes request,
                                   Instant deadline, replica::Repeat repeat) {
  http2::Reply reply{.unprocessed = true};
  const std::shared_ptr<http2::Client> client = client_of(leader());
  if (client == nullptr) {
    reply.status = {http2::GrpcCode::kUnavailable, "its address is not known"};
  } else {
    const auto is_deposed = [this, called_in = term()] { return term() != called_in; };
    reply = client->call(yield, method, std::move(request),
                         {.deadline = deadline,
                          .is_wanted = replica::until_deposed(world_.clock, repeat, is_deposed)});
    if (marks::loses_answer(yield, method))
      reply = {.status = {http2::GrpcCode::kDeadlineExceeded, "no answer in time"}};
  }
  if (reply.status.ok()) return reply;
  // The leader's machine may have restarted, and then nothing ends the connection soon.
  if (client_ == client && world_.clock.now() >= deadline) client_ = nullptr;
  doubt_route();
  return reply;
}

replica::Reply Executor::failure_of_call(const http2::Reply& reply) {
  const bool is_late = reply.status.code == http2::GrpcCode::kDeadlineExceeded;
  return {.how = reply.unprocessed ? replica::Ended::kNotLeader : replica::Ended::kUnknown,
          .cause = is_late ? replica::Cause::kTime : replica::Cause::kConnection};
}

void Executor::doubt_route() {
  if (!leader() || std::exchange(tests_route_, true)) return;
  world_.tasks.spawn("forward.test", [this](Yield& yield) {
    test_route(yield);
    tests_route_ = false;
  });
}

// Until a call succeeds. A member that is not ready gets no requests that could show this.
void Executor::test_route(Yield& yield) {
  Instant since = world_.clock.now();
  for (Term tested = term(); !leads();) {
    world_.tasks.sleep_until(yield, world_.clock.now() + kTestRouteEvery);
    if (leads()) break;
    const http2::Reply reply =
        call_leader(yield, kMethod, no_commands().SerializeAsString(),
                    world_.clock.now() + kRouteTestTime, replica::Repeat::kSafe);
    if (reply.status.ok()) break;
    if (std::exchange(tested, term()) != term() || !leader()) since = world_.clock.now();
    const Duration patience = kRouteFailsAfter + group_.options().raft.election_timeout * 2;
    if (world_.clock.now() < since + patience) continue;
    const bool is_refused = reply.status.code == http2::GrpcCode::kUnauthenticated;
    const bool is_new = !problem_;
    problem_ = because(why::kNodesMissing, "cannot forward requests to the leader, node ") +
               std::to_string(group_.leader_node().value) + ": " + reply.status.message +
               (is_refused ? "; give all members the same credentials" : "; check its peer port");
    if (is_new) group_.notice(*problem_);
  }
  if (problem_) group_.notice("reaches the leader again", Notice::Level::kInfo);
  problem_.reset();
}

replica::NodeAddresses Executor::own_addresses() const {
  const replica::ReplicaOptions& options = group_.options();
  if (options.nodes) return options.nodes()[world_.self];
  return {.for_clients = text_of(options.client_address)};
}

std::shared_ptr<http2::Client> Executor::client_of(ReplicaId member) {
  // A member that waits for its first snapshot has no configuration, but hears from its leader.
  const NodeId node =
      group_.core() == nullptr ? NodeId() : group_.node_of(member).value_or(NodeId());
  std::optional<Address> address = node ? route_to(world_.streams, node) : std::nullopt;
  if (!address) address = options_.address_of(member);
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
    return http2::malformed_request();
  }
  // The address of a member may be that of another server by now.
  const bool is_addressee = commands.cluster() == group_.options().log.identity.cluster &&
                            commands.to() == group_.options().self.value;
  if (commands.commands().empty()) {
    if (!is_addressee) return {http2::GrpcCode::kNotFound, "its address leads to another server"};
    call.write(yield, {});
    return {};
  }
  const replica::Ended admitted = admit_member(yield, call);
  if (admitted == replica::Ended::kInvalid) return only_for_members();
  struct Batch {
    std::vector<replica::Reply> replies;
    std::size_t open = 0;
    fiber::Event ended;
  };
  const auto batch = std::make_shared<Batch>();
  const bool is_meant = admitted == replica::Ended::kDone && is_addressee;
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
  Replies answer;
  for (replica::Reply& reply : batch->replies) to_wire(std::move(reply), *answer.add_replies());
  call.write(yield, answer.SerializeAsString());
  return {};
}

}  // namespace plumbline::forward
