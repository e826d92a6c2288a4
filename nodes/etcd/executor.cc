#include "nodes/etcd/executor.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "nodes/base/marks.h"
#include "nodes/base/why.h"
#include "nodes/etcd/auth/guard.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/outline.h"
#include "nodes/etcd/response.h"

namespace plumbline::etcd {
namespace {

// The stacks limit how many longer requests are under way, and so the memory of their copies.
constexpr std::size_t kSmallRequestBytes = 4096;

forward::Options forwarding_of(replica::Group& group) {
  return {// As in etcd, but never less than with its default election timeout.
          .time_max = seconds(5) + std::max(seconds(1), group.options().raft.election_timeout) * 2,
          .empty_read = encode({Method::kMapRead, {}}),
          .address_of =
              [&group](ReplicaId member) {
                return machine_of(group).members().client_address_of(member);
              },
          .credentials = [&group] { return member_credentials(machine_of(group).accounts()); },
          .is_member =
              [&group](const http2::Metadata& sent) {
                return are_member_credentials(machine_of(group).accounts(), sent);
              }};
}

}  // namespace

Executor::Executor(World& world, replica::Group& group, http2::Server& server, RequestLimits limits)
    : forward::Executor(world, group, server, forwarding_of(group)),
      member_(group),
      limits_(limits),
      responses_(world, group, limits),
      past_(world, group) {}

Executor::Answer Executor::answer(Yield& yield, const Request& request, Instant deadline) {
  return finish(yield, request, deadline, {review(request, limits_.txn_operations)});
}

Executor::Pending Executor::begin(Yield& yield, const http2::ServerCall& call,
                                  const Request& request) {
  Pending pending{review(request, limits_.txn_operations)};
  const Review& reviewed = pending.reviewed;
  if (reviewed.refusal || request.message.size() > std::min(kSmallRequestBytes, limits_.bytes))
    return pending;
  if (reviewed.read_only) {
    if (!reviewed.serializable && !reviewed.names_revision) pending.begun = begin_read(call);
  } else if (!responses_.may_be_too_large(reviewed)) {
    prepare_write(yield, request, pending);
    pending.begun = begin_command(call, pending.command);
  }
  return pending;
}

http2::GrpcStatus Executor::check_write(Yield& yield, const Request& request,
                                        const Review& reviewed, Instant deadline) {
  if (request.message.size() > limits_.bytes) {
    return {http2::GrpcCode::kInvalidArgument,
            because(why::kLargeMessage, "etcdserver: request is too large")};
  }
  if (!responses_.may_be_too_large(reviewed)) return {};
  const replica::Reply ready = catch_up(yield, deadline);
  return ready.how == replica::Ended::kDone ? responses_.check(yield, request) : failure_of(ready);
}

void Executor::prepare_write(Yield& yield, const Request& request, Pending& pending) {
  if (pending.reviewed.keys_max > 0 && member_.core() != nullptr)
    pending.pin = machine_of(member_).pin_history();
  // A transaction that may write enters the log with both branches. If this member chose the
  // branch, another write could come between the comparison and its effect.
  pending.command = Blob(encode(request));
  marks::may_stall(yield, "etcd.request_checked");
}

Executor::Answer Executor::finish(Yield& yield, const Request& request, Instant deadline,
                                  Pending pending) {
  const Review& reviewed = pending.reviewed;
  if (reviewed.refusal) return {.status = *reviewed.refusal};
  if (!reviewed.read_only && pending.command.empty()) {  // begin() has not prepared it
    if (auto checked = check_write(yield, request, reviewed, deadline); !checked.ok())
      return {std::move(checked)};
    prepare_write(yield, request, pending);
  }
  replica::Reply reply;
  if (reviewed.read_only) {
    const bool from_here = reviewed.serializable ||
                           (reviewed.names_revision && past_.catch_up(yield, request, deadline));
    marks::may_stall(yield, "etcd.request_checked");
    reply = read(yield, encode(request), from_here, deadline, std::move(pending.begun));
  } else {
    const replica::Repeat repeat{static_cast<bool>(decode_origin(request.origin).attempt.session)};
    reply = execute(yield, pending.command, deadline, repeat, std::move(pending.begun));
  }
  if (reply.how != replica::Ended::kDone) return {.status = failure_of(reply)};
  http2::GrpcStatus status = status_of(reply.answer);
  Answer answer{.status = std::move(status), .revision = reply.answer.revision};
  if (!answer.status.ok()) return answer;
  if (!reviewed.read_only && is_outline(reply.answer)) {
    marks::may_stall(yield, "etcd.outline_applied");
    answer.index = reply.index;
    answer.pin = std::move(pending.pin);
  }
  answer.response = std::move(*reply.answer.value);
  return answer;
}

}  // namespace plumbline::etcd
