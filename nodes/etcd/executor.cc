#include "nodes/etcd/executor.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/etcd/auth/guard.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/outline.h"
#include "nodes/etcd/response.h"

namespace plumbline::etcd {
namespace {

forward::Options forwarding_of(replica::Group& group, const WriteResponses& responses) {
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
              },
          .complete = std::bind_front(&WriteResponses::fill_for_first_protocol, responses)};
}

}  // namespace

Executor::Executor(World& world, replica::Group& group, http2::Server& server, RequestLimits limits)
    : forward::Executor(world, group, server, forwarding_of(group, {world, group, limits})),
      member_(group),
      limits_(limits),
      responses_(world, group, limits),
      past_(world, group) {}

Executor::Answer Executor::answer(Yield& yield, const Request& request, Instant deadline) {
  const Review reviewed = review(request, limits_.txn_operations);
  if (reviewed.refusal) return {.status = *reviewed.refusal};
  if (!reviewed.read_only && request.message.size() > limits_.bytes) {
    return {.status = {http2::GrpcCode::kInvalidArgument, "etcdserver: request is too large"}};
  }
  if (!reviewed.read_only && responses_.may_be_too_large(reviewed)) {
    const replica::Reply ready = catch_up(yield, deadline);
    if (ready.how != replica::Ended::kDone) return {.status = failure_of(ready)};
    if (auto checked = responses_.check(yield, request); !checked.ok()) return {std::move(checked)};
  }
  const bool may_be_long =
      !reviewed.read_only && reviewed.keys_max > 0 && member_.core() != nullptr;
  const auto pin = may_be_long ? machine_of(member_).pin_history() : nullptr;
  const bool from_here = reviewed.serializable || past_.catch_up(yield, request, deadline);
  marks::may_stall(yield, "etcd.request_checked");
  const replica::Repeat repeat{static_cast<bool>(decode_origin(request.origin).attempt.session)};
  // A transaction that may write enters the log with both branches. If this member chose the
  // branch, another write could come between the comparison and its effect.
  replica::Reply reply = reviewed.read_only
                             ? read(yield, encode(request), from_here, deadline)
                             : execute(yield, Blob(encode(request)), deadline, repeat);
  if (reply.how != replica::Ended::kDone) return {.status = failure_of(reply)};
  http2::GrpcStatus status = status_of(reply.answer);
  if (!status.ok()) return {.status = std::move(status)};
  WriteResponses::Filled filled;
  if (!reviewed.read_only && is_outline(reply.answer)) {
    marks::may_stall(yield, "etcd.outline_applied");
    filled = responses_.fill(yield, reply, pin.get(), deadline);
  }
  if (!filled.status.ok()) return {.status = std::move(filled.status)};
  return {.revision = reply.answer.revision,
          .response = std::move(*reply.answer.value),
          .room = std::move(filled.room)};
}

}  // namespace plumbline::etcd
