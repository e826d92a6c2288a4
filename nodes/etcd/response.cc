#include "nodes/etcd/response.h"

#include <string>

#include "network/etcd/messages.pb.h"
#include "nodes/base/why.h"
#include "nodes/etcd/field_writer.h"
#include "nodes/etcd/mvcc/request.h"
#include "nodes/etcd/state/machine.h"

namespace plumbline::etcd {

using http2::GrpcCode;

namespace {

constexpr char kTimedOut[] = "etcdserver: request timed out";
constexpr char kNoRoom[] = "etcdserver: mvcc: database space exceeded";

std::string timed_out() { return because(why::kLate, kTimedOut); }

std::string describe_cause(const replica::Reply& reply) {
  const bool is_unknown = reply.how == replica::Ended::kUnknown;
  switch (reply.cause) {
    case replica::Cause::kLeadership:
      return is_unknown ? timed_out() + ", possibly due to previous leader failure"
                        : because(why::kNoLeader, "etcdserver: no leader");
    case replica::Cause::kConnection:
      return is_unknown
                 ? timed_out() + ", possibly due to connection lost"
                 : because(why::kNodesMissing, "etcdserver: this member cannot reach the leader");
    case replica::Cause::kTime: break;
  }
  return timed_out();
}

}  // namespace

std::uint64_t cluster_id_of(const replica::Group& group) {
  return machine_of(group).members().cluster_id().value_or(group.options().log.identity.cluster);
}

Bytes header_at(const replica::Group& group, Revision revision) {
  using Fields = etcdserverpb::ResponseHeader;
  Bytes bytes;
  bytes.reserve(kAfterKeysBytes);
  FieldWriter out{&bytes};
  out.length(etcdserverpb::CompactionResponse::kHeaderFieldNumber, 0);
  out.number(Fields::kClusterIdFieldNumber, cluster_id_of(group));
  out.number(Fields::kMemberIdFieldNumber, group.options().self.value);
  if (group.has_replayed()) out.number(Fields::kRevisionFieldNumber, revision.value);
  out.number(Fields::kRaftTermFieldNumber, group.core()->term().value);
  bytes[1] = static_cast<char>(bytes.size() - 2);  // the length of four numbers needs one byte
  return bytes;
}

http2::GrpcStatus failure_of(const replica::Reply& reply) {
  switch (reply.how) {
    case replica::Ended::kUnknown:
    case replica::Ended::kNotLeader: return {GrpcCode::kUnavailable, describe_cause(reply)};
    case replica::Ended::kNotCommitted:
    case replica::Ended::kTransferring:
      return {GrpcCode::kUnavailable, because(why::kNoLeader, "etcdserver: leader changed")};
    case replica::Ended::kOverloaded:
      return {GrpcCode::kResourceExhausted, because(reply.is_shed ? why::kHindered : why::kBacklog,
                                                    "etcdserver: too many requests")};
    case replica::Ended::kNoSpace:
      return {GrpcCode::kResourceExhausted,
              because(why::kDiskFull, kNoRoom + (reply.detail.empty() ? "" : ": " + reply.detail))};
    case replica::Ended::kInvalid: return {GrpcCode::kInvalidArgument, reply.detail};
    case replica::Ended::kDone:
    case replica::Ended::kChangePending:
    case replica::Ended::kNotReady:
    case replica::Ended::kNotCaughtUp:
    case replica::Ended::kMembersDiffer: break;
  }
  return {GrpcCode::kUnavailable, timed_out()};
}

http2::GrpcStatus failure_to_begin(const replica::Reply& reply) {
  return failure_of({.how = replica::Ended::kNotLeader, .cause = reply.cause});
}

bool is_timeout(const http2::GrpcStatus& status) { return status.message.starts_with(kTimedOut); }

bool is_lack_of_room(const http2::GrpcStatus& status) {
  return status.message.starts_with(kNoRoom);
}

bool lacks_leader(const replica::Group& group, const http2::Metadata& request) {
  const std::string* const wanted = http2::find(request, "hasleader");
  if (wanted == nullptr || *wanted != "true") return false;
  return group.core() == nullptr || !group.core()->leader();
}

}  // namespace plumbline::etcd
