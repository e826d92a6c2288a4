#include "nodes/partition/router.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/base/marks.h"
#include "nodes/base/secret.h"
#include "nodes/partition/pipeline/operations.h"
#include "nodes/partition/two_phase/coordinator.h"
#include "nodes/replica/hosted_groups.h"
#include "nodes/replica/later_term.h"
#include "nodes/world/address.h"
#include "nodes/world/node_streams.h"

namespace plumbline::partition {
namespace {

constexpr const char* kPeerMethod = "/mkv.Peer/Call";
// Names the store and the node that is meant, because an address may be another server's by now.
constexpr const char* kReceiverField = "plumbline-node";
constexpr Duration kRoutePause = milliseconds(5);
constexpr int kRoutePausesMax = 10;
constexpr std::uint64_t kSilentCallsForDetour = 2;
constexpr Duration kDetourLasts = seconds(10);

bool has_no_effect(const mkv::Call& call) {
  switch (call.kind()) {
    case mkv::Call::EXECUTE:
    case mkv::Call::REQUEST:
      return call.command().kind() == mkv::Command::TXN && pipeline::only_reads(call.command());
    case mkv::Call::SCAN:
    case mkv::Call::BINLOG:
    case mkv::Call::PLAN:
    case mkv::Call::PING: return true;
    default: return false;
  }
}

const std::string& kind_of(const mkv::Call& call) {
  return call.kind() == mkv::Call::EXECUTE ? mkv::Command::Kind_Name(call.command().kind())
                                           : mkv::Call::Kind_Name(call.kind());
}

}  // namespace

mkv::Call ping_of(GroupId group) {
  mkv::Call call;
  call.set_kind(mkv::Call::PING);
  call.set_group(group.value);
  return call;
}

mkv::Call ping_of(const mkv::Replica& member) {
  mkv::Call call = ping_of(kRegistryGroup);
  call.set_node(member.node());
  *call.mutable_command()->mutable_step()->mutable_add() = member;
  return call;
}

Instant limit_of(const Context& context, const http2::Call& call, Duration most) {
  const Instant now = context.world.clock.now();
  return call.deadline() > now + most ? now + most : now + (call.deadline() - now) * 9 / 10;
}

Router::Router(Context& context, Directory& directory, http2::Server& server, Execute execute)
    : context_(context),
      directory_(directory),
      execute_(std::move(execute)),
      connections_(context.world) {
  server.add(kPeerMethod,
             [this](Yield& yield, http2::ServerCall call) { return answer(yield, call); });
}

GroupId Router::group_of(const mkv::Call& call) const {
  return call.group() != 0 ? GroupId(call.group()) : directory_.group_of(call.key());
}

mkv::Reply Router::try_here(Yield& yield, const mkv::Call& call, Instant deadline) {
  const GroupId group = group_of(call);
  if (!group) return make_reply(mkv::Reply::ELSEWHERE);
  mkv::Reply reply = execute_(yield, group, call, deadline);
  if (reply.fate() != mkv::Reply::ELSEWHERE) return reply;
  context_.node.hosted()->wake_early(group);
  mkv::Partition& known = *reply.mutable_response()->mutable_partition();
  if (call.group() == 0) {
    known = directory_.describe(call.key());
  } else {
    known.set_leader(directory_.leader_of(group).value);
  }
  return reply;
}

// Every fourth turn is for any node, because all that this node knows may be out of date.
NodeId Router::next_node(GroupId group) {
  std::vector<NodeId> nodes = directory_.nodes_of(group);
  if (++turn_ % 4 == 0 || nodes.empty()) nodes = directory_.nodes_of(kRegistryGroup);
  return nodes.empty() ? context_.world.self : nodes[mix(turn_) % nodes.size()];
}

// No partition has the keys, or no single one.
bool Router::is_hopeless(const mkv::Call& call, const mkv::Reply& reply) const {
  const mkv::Partition& found = reply.response().partition();
  const auto& operations = call.command().operations();
  const bool is_vacant = found.group() != 0 && found.id() == 0;
  if (call.kind() != mkv::Call::EXECUTE) return is_vacant;
  return std::any_of(operations.begin(), operations.end(), [&](const mkv::Operation& one) {
    return is_vacant || directory_.group_of(one.key()) != group_of(call);
  });
}

// Each further call without an answer chooses the next member.
NodeId Router::detour_to(NodeId node) {
  std::erase_if(silences_, [this](const auto& one) {
    return one.second.forgotten_at <= context_.world.clock.now();
  });
  const auto silence = silences_.find(node);
  if (silence == silences_.end() || silence->second.calls < kSilentCallsForDetour) return {};
  std::vector<NodeId> ways = directory_.nodes_of(kRegistryGroup);
  std::erase(ways, context_.world.self);
  const NodeId via = ways.empty() ? node : ways[silence->second.calls % ways.size()];
  return via == node ? NodeId() : via;
}

// Two leaders can keep their majorities while the link between them is cut for good. Then only a
// third node can carry their transactions.
mkv::Reply Router::ask_leader(Yield& yield, NodeId node, const mkv::Call& call, Instant deadline) {
  if (call.via() != 0 || node == context_.world.self) return ask(yield, node, call, deadline);
  const NodeId via = detour_to(node);
  mkv::Call passed;
  if (via) (passed = call).set_via(via.value);
  mkv::Reply reply = ask(yield, via ? via : node, via ? passed : call, deadline);
  const bool is_lost = reply.fate() == mkv::Reply::ELSEWHERE || reply.fate() == mkv::Reply::UNKNOWN;
  if (is_lost && (via || context_.world.clock.now() >= deadline)) {
    Silence& silence = silences_[node];
    silence = {silence.calls + 1, context_.after(kDetourLasts)};
  } else if (!via) {
    silences_.erase(node);
  }
  return reply;
}

mkv::Reply Router::send(Yield& yield, const mkv::Call& call, Instant deadline) {
  if (call.node() != 0) return ask(yield, NodeId(call.node()), call, deadline);
  if (call.via() != 0 && call.via() != context_.world.self.value)
    return ask(yield, NodeId(call.via()), call, deadline);
  NodeId node = directory_.leader_of(group_of(call));
  if (const auto known = leaders_.find(group_of(call)); !node && known != leaders_.end())
    node = known->second;
  for (int attempt = 0;; ++attempt) {
    const GroupId group = group_of(call);
    // Not at each attempt, because this node's replica may be cut off from its group.
    if (!node && attempt % 2 == 1) node = directory_.leader_of(group);
    if (!node) node = next_node(group);
    mkv::Reply reply = ask_leader(yield, node, call, deadline);
    leaders_.erase(group);
    if (reply.fate() == mkv::Reply::DONE && !directory_.leader_of(group)) leaders_[group] = node;
    if (reply.has_shape()) directory_.learn(reply.shape());
    // Only ELSEWHERE is tried again. After UNKNOWN, a second attempt could apply a write twice.
    if (reply.fate() != mkv::Reply::ELSEWHERE) return reply;
    const mkv::Partition& found = reply.response().partition();
    if (found.group() != 0) directory_.learn(found);
    node = NodeId(found.leader());
    const Duration pause = kRoutePause * std::min(attempt, kRoutePausesMax);
    if (call.kind() == mkv::Call::SCAN && yield.cancellation().is_cancelled()) return reply;
    if (is_hopeless(call, reply) || !context_.pause(yield, pause, deadline)) return reply;
  }
}

std::vector<mkv::Reply> Router::send_all(Yield& yield, const std::vector<mkv::Call>& calls) {
  constexpr std::size_t kFibersMax = 32;
  std::vector<mkv::Reply> replies(calls.size());
  std::size_t next = 0;
  std::size_t result_bytes = 0;
  std::size_t running = std::min(calls.size(), kFibersMax);
  fiber::Event ended;
  const auto work = [&](Yield& own) {
    for (std::size_t i = next++; i < calls.size(); i = next++) {
      marks::may_stall(own, "partition.call_of_round");
      replies[i] = send(own, calls[i], context_.after(context_.options.patience));
      two_phase::drop_excess_results(replies[i], result_bytes);
    }
    if (--running == 0) ended.set();
  };
  if (calls.empty()) return replies;
  for (std::size_t i = 1; i < running; ++i) context_.world.tasks.spawn("call", work);
  work(yield);
  ended.wait(yield);
  return replies;
}

mkv::Reply Router::send_to_registry(Yield& yield, mkv::Command command, Instant deadline) {
  mkv::Call call;
  call.set_group(kRegistryGroup.value);
  *call.mutable_command() = std::move(command);
  marks::may_stall(yield, "partition.report_to_registry");
  return send(yield, call, deadline);
}

std::string Router::name_of(NodeId node) const {
  return std::to_string(context_.node.options().log.identity.cluster) + "." +
         std::to_string(node.value);
}

// Only a node with a replica of the group learns of its terms.
std::function<bool()> Router::while_leading(NodeId node, const mkv::Call& call) const {
  if (call.node() != 0) return {};
  const GroupId group = group_of(call);
  // A node that is asked during an election may win it, so the call waits for the result.
  const auto is_deposed = [this, node, group, former = directory_.leader_of(group)] {
    const NodeId leader = directory_.leader_of(group);
    return leader && leader != former && leader != node;
  };
  return replica::until_deposed(context_.world.clock, replica::Repeat{has_no_effect(call)},
                                is_deposed);
}

mkv::Reply Router::ask(Yield& yield, NodeId node, const mkv::Call& call, Instant deadline) {
  mkv::Reply reply = node == context_.world.self ? try_here(yield, call, deadline)
                                                 : ask_other(yield, node, call, deadline);
  if (reply.fate() == mkv::Reply::ELSEWHERE) return reply;
  const bool is_done = reply.fate() == mkv::Reply::DONE;
  if (marks::loses_answer(yield,
                          is_done ? std::string_view(kind_of(call)) : "partition.failed_call"))
    return make_reply(mkv::Reply::UNKNOWN);
  return reply;
}

mkv::Reply Router::ask_other(Yield& yield, NodeId node, const mkv::Call& call, Instant deadline) {
  const std::optional<Address> route = route_to(context_.world.streams, node);
  const Result<Address> address = route ? *route : parse_address(directory_.address_of(node));
  if (!address) return make_reply(mkv::Reply::ELSEWHERE);
  http2::CallOptions options{deadline, credentials_of(context_.options.token)};
  options.metadata.emplace_back(kReceiverField, name_of(node));
  options.metadata.emplace_back(kStoreField,
                                hex16(context_.node.group(kRegistryGroup)->identity().value));
  options.is_wanted = while_leading(node, call);
  if (call.kind() == mkv::Call::SCAN) {
    options.is_wanted = [&yield, leads = std::move(options.is_wanted)] {
      return !yield.cancellation().is_cancelled() && (!leads || leads());
    };
  }
  marks::name_call(address->host, kind_of(call));
  const http2::Reply sent =
      connections_.call(yield, *address, kPeerMethod, call.SerializeAsString(), options);
  const bool is_cut_short = sent.status.code == http2::GrpcCode::kCancelled ||
                            sent.status.code == http2::GrpcCode::kUnavailable;
  if (sent.unprocessed || (is_cut_short && call.node() == 0 && has_no_effect(call)))
    return make_reply(mkv::Reply::ELSEWHERE);
  if (sent.status.code == http2::GrpcCode::kUnauthenticated) {
    return make_reply(mkv::Reply::INVALID, "node " + std::to_string(node.value) +
                                               " has another token; give all nodes the same");
  }
  mkv::Reply reply;
  return sent.status.ok() && reply.ParseFromString(sent.message) ? reply
                                                                 : make_reply(mkv::Reply::UNKNOWN);
}

bool Router::has_token(const http2::Metadata& metadata) const {
  if (context_.options.token.empty()) return true;
  const auto [name, expected] = credentials_of(context_.options.token).front();
  const std::string* const given = http2::find(metadata, name);
  return given != nullptr && are_equal_secrets(*given, expected);
}

http2::GrpcStatus Router::answer(Yield& yield, http2::ServerCall& call) {
  if (!has_token(call.metadata()))
    return {http2::GrpcCode::kUnauthenticated, "only nodes of the store may call this method"};
  const std::optional<Bytes> message = call.read(yield);
  mkv::Call request;
  if (!message || !request.ParseFromString(*message))
    return {http2::GrpcCode::kInvalidArgument, "the request is no message of its method"};
  const std::string* const meant = http2::find(call.metadata(), kReceiverField);
  const bool is_meant =
      meant != nullptr && *meant == name_of(context_.world.self) &&
      !context_.node.group(kRegistryGroup)->is_other_store(store_in(call.metadata()));
  const bool passes_on = request.via() == context_.world.self.value;
  const Instant deadline = limit_of(context_, call, kDataTimeMax);
  const mkv::Reply reply = !is_meant   ? make_reply(mkv::Reply::ELSEWHERE)
                           : passes_on ? send(yield, request, deadline)
                                       : try_here(yield, request, deadline);
  call.write(yield, reply.SerializeAsString());
  return {};
}

}  // namespace plumbline::partition
