#include "nodes/ring/discovery/guard.h"

#include <functional>
#include <utility>

#include "nodes/base/base64.h"
#include "nodes/base/secret.h"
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

Guard::Guard(etcd::Executor& executor, http2::Server& server, std::string api_key)
    : api_key_(std::move(api_key)), member_token_(encode_base64(access::sign(api_key_, "member"))) {
  if (api_key_.empty()) return;
  const auto credentials = [this] { return http2::Metadata{{kMemberField, member_token_}}; };
  executor.set_credentials(credentials, [this](const http2::Metadata& sent) {
    return has_secret(sent, kMemberField, member_token_);
  });
  server.wrap([this](Yield& /*yield*/, http2::ServerCall& call,
                     const std::function<http2::GrpcStatus()>& next) {
    http2::GrpcStatus admitted = admit(call);
    return admitted.ok() ? next() : admitted;
  });
}

http2::GrpcStatus Guard::admit(http2::ServerCall& call) {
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
  return {http2::GrpcCode::kPermissionDenied,
          "the metadata x-api-key is missing or wrong; send the discovery's --api-key, or use "
          "plumbctl"};
}

Result<Bytes> Guard::authorize(BytesView token) const {
  if (are_equal_secrets(token, api_key_)) return Bytes();
  return Error{Errc::kInvalid, "this request needs the discovery's API key in PLUMBCTL_API_KEY"};
}

}  // namespace plumbline::discovery
