#include "nodes/ring/discovery/guard.h"

#include <functional>
#include <utility>

#include "nodes/base/base64.h"
#include "nodes/etcd/response.h"
#include "nodes/replica/store_secret.h"
#include "nodes/service/access/secrets.h"
#include "nodes/world/stream_origin.h"

namespace plumbline::discovery {
namespace {

constexpr char kMemberField[] = "token";

bool has_secret(const http2::Metadata& sent, const char* name, const std::string& secret) {
  const std::string* const value = http2::find(sent, name);
  return value != nullptr && are_equal_secrets(*value, secret);
}

}  // namespace

Guard::Guard(const replica::Group& group, etcd::Executor& executor, http2::Server& server,
             std::string api_key)
    : group_(group),
      executor_(executor),
      api_key_(std::move(api_key)),
      member_token_(encode_base64(access::sign(api_key_, "member"))) {
  if (api_key_.empty()) return;
  const auto credentials = [this] { return http2::Metadata{{kMemberField, member_token_}}; };
  executor.set_credentials(credentials, [this](const http2::Metadata& sent) {
    return has_secret(sent, kMemberField, member_token_) || !replica::needs_secret(group_);
  });
  server.wrap([this](Yield& yield, http2::ServerCall& call,
                     const std::function<http2::GrpcStatus()>& next) {
    http2::GrpcStatus admitted = admit(yield, call);
    return admitted.ok() ? next() : admitted;
  });
}

http2::GrpcStatus Guard::admit(Yield& yield, http2::ServerCall& call) {
  const std::string& method = call.method();
  if (method.starts_with("/plumbline.Member/")) {
    // These methods check their caller. One at the port for nodes is a member also if it has
    // another key, so that an operator can change the key on one member at a time.
    if (origin_of(call.stream()) == StreamOrigin::kNode)
      call.set_metadata(kMemberField, member_token_);
    return {};
  }
  const bool is_open = method.starts_with("/grpc.") || method == "/etcdserverpb.Cluster/MemberList";
  if (is_open || has_secret(call.metadata(), "x-api-key", api_key_)) return {};
  if (!replica::needs_secret(group_)) {
    if (executor_.catch_up(yield, call.deadline()).how != replica::Ended::kDone)
      return etcd::failure_of({.how = replica::Ended::kNotLeader});
    if (!replica::needs_secret(group_)) return {};
  }
  return {http2::GrpcCode::kPermissionDenied,
          "the metadata x-api-key is missing or wrong; send the discovery's --api-key, or use "
          "plumbctl"};
}

Result<Bytes> Guard::authorize(BytesView token, replica::Subject subject) const {
  if (replica::admits_frame(group_, api_key_, token, subject)) return Bytes();
  return Error{Errc::kInvalid, "this request needs the discovery's API key in PLUMBCTL_API_KEY"};
}

}  // namespace plumbline::discovery
