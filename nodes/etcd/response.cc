#include "nodes/etcd/response.h"

#include <string>

#include "network/etcd/messages.pb.h"
#include "nodes/etcd/mvcc/request.h"
#include "nodes/etcd/state/machine.h"

namespace plumbline::etcd {

using http2::GrpcCode;

namespace {

constexpr char kTimedOut[] = "etcdserver: request timed out";

std::string describe_cause(const replica::Reply& reply) {
  const bool is_unknown = reply.how == replica::Ended::kUnknown;
  switch (reply.cause) {
    case replica::Cause::kLeadership:
      return is_unknown ? std::string(kTimedOut) + ", possibly due to previous leader failure"
                        : "etcdserver: no leader";
    case replica::Cause::kConnection:
      return is_unknown ? std::string(kTimedOut) + ", possibly due to connection lost"
                        : "etcdserver: this member cannot reach the leader";
    case replica::Cause::kTime: break;
  }
  return kTimedOut;
}

}  // namespace

std::uint64_t cluster_id_of(const replica::Group& group) {
  return machine_of(group).members().cluster_id().value_or(group.options().log.identity.cluster);
}

Bytes header_at(const replica::Group& group, Revision revision) {
  etcdserverpb::CompactionResponse response;
  etcdserverpb::ResponseHeader& header = *response.mutable_header();
  header.set_cluster_id(cluster_id_of(group));
  header.set_member_id(group.options().self.value);
  if (group.has_replayed()) header.set_revision(mvcc::number_of(revision));
  header.set_raft_term(group.core()->term().value);
  return response.SerializeAsString();
}

http2::GrpcStatus failure_of(const replica::Reply& reply) {
  switch (reply.how) {
    case replica::Ended::kUnknown:
    case replica::Ended::kNotLeader: return {GrpcCode::kUnavailable, describe_cause(reply)};
    case replica::Ended::kNotCommitted:
    case replica::Ended::kTransferring:
      return {GrpcCode::kUnavailable, "etcdserver: leader changed"};
    case replica::Ended::kOverloaded:
      return {GrpcCode::kResourceExhausted, "etcdserver: too many requests"};
    case replica::Ended::kNoSpace:
      return {GrpcCode::kResourceExhausted, "etcdserver: mvcc: database space exceeded"};
    case replica::Ended::kInvalid: return {GrpcCode::kInvalidArgument, reply.detail};
    case replica::Ended::kDone:
    case replica::Ended::kChangePending:
    case replica::Ended::kNotReady:
    case replica::Ended::kNotCaughtUp:
    case replica::Ended::kMembersDiffer: break;
  }
  return {GrpcCode::kUnavailable, kTimedOut};
}

http2::GrpcStatus failure_to_begin(const replica::Reply& reply) {
  return failure_of({.how = replica::Ended::kNotLeader, .cause = reply.cause});
}

bool is_timeout(const http2::GrpcStatus& status) { return status.message.starts_with(kTimedOut); }

bool lacks_leader(const replica::Group& group, const http2::Metadata& request) {
  const std::string* const wanted = http2::find(request, "hasleader");
  if (wanted == nullptr || *wanted != "true") return false;
  return group.core() == nullptr || !group.core()->leader();
}

}  // namespace plumbline::etcd
