#include "nodes/etcd/auth/origin.h"

#include <cstdint>

#include "nodes/base/little_endian.h"

namespace plumbline::etcd {
namespace {

// Like the head of a request, with a number that no method has. FORMAT.md has the rest.
constexpr BytesView kOriginHead("\0\1\x1e", 3);
constexpr BytesView kBindingOriginHead("\0\1\x1d", 3);
constexpr std::size_t kSignedInAt = 3;
constexpr std::size_t kSessionAt = 11;
constexpr std::size_t kSequenceAt = 19;
constexpr std::size_t kFirstUnfinishedAt = 27;
constexpr std::size_t kUserBytesAt = 35;
constexpr std::size_t kUserAt = 39;

// An answer has the number of a denial plus this, or that of a mvcc::Refusal.
constexpr unsigned kFirstDenial = 128;

}  // namespace

Bytes encode(const Origin& origin) {
  if (origin.caller.user.empty() && !origin.attempt.session && !origin.is_binding) return {};
  Bytes bytes(origin.is_binding ? kBindingOriginHead : kOriginHead);
  append_number(bytes, origin.caller.signed_in);
  append_number(bytes, origin.attempt.session.value);
  append_number(bytes, origin.attempt.sequence.value);
  append_number(bytes, origin.attempt.first_unfinished.value);
  append_number(bytes, static_cast<std::uint32_t>(origin.caller.user.size()));
  return bytes.append(origin.caller.user);
}

Origin decode_origin(BytesView bytes) {
  if (bytes.empty()) return {};
  const auto number = [&](std::size_t at) { return number_at<std::uint64_t>(bytes, at); };
  return {{std::string(bytes.substr(kUserAt)), number(kSignedInAt)},
          {SessionId(number(kSessionAt)), Sequence(number(kSequenceAt)),
           Sequence(number(kFirstUnfinishedAt))},
          bytes.starts_with(kBindingOriginHead)};
}

std::size_t origin_bytes(BytesView command) {
  const bool has_head = command.starts_with(kOriginHead) || command.starts_with(kBindingOriginHead);
  if (command.size() < kUserAt || !has_head) return 0;
  const std::size_t bytes = kUserAt + number_at<std::uint32_t>(command, kUserBytesAt);
  return bytes <= command.size() ? bytes : 0;
}

BytesView origin_in(const http2::Metadata& metadata) {
  const std::string* const origin = http2::find(metadata, kOriginName);
  // On a server without a guard, the client may have sent any bytes.
  return origin == nullptr ? BytesView() : BytesView(*origin).substr(0, origin_bytes(*origin));
}

http2::GrpcStatus grpc_status(access::Denial denial) {
  using access::Denial;
  using http2::GrpcCode;
  const auto invalid = [](const char* text) {
    return http2::GrpcStatus{GrpcCode::kInvalidArgument, std::string("etcdserver: ") + text};
  };
  const auto unmet = [](const char* text) {
    return http2::GrpcStatus{GrpcCode::kFailedPrecondition, std::string("etcdserver: ") + text};
  };
  switch (denial) {
    case Denial::kNoUserName: return invalid("user name is empty");
    case Denial::kInvalidToken:
      return {GrpcCode::kUnauthenticated, "etcdserver: invalid auth token"};
    case Denial::kNotPermitted: break;
    case Denial::kNoRootUser: return unmet("root user does not exist");
    case Denial::kRootLacksRole: return unmet("root user does not have root role");
    case Denial::kRootMustStay: return invalid("invalid auth management");
    case Denial::kUserExists: return unmet("user name already exists");
    case Denial::kNoSuchUser: return unmet("user name not found");
    case Denial::kNoRoleName: return invalid("role name is empty");
    case Denial::kRoleExists: return unmet("role name already exists");
    case Denial::kNoSuchRole: return unmet("role name not found");
    case Denial::kRoleNotGranted: return unmet("role is not granted to the user");
    case Denial::kPermissionNotGranted: return unmet("permission is not granted to the role");
    case Denial::kNoPermissionGiven: return invalid("permission not given");
    case Denial::kNotEnabled: return unmet("authentication is not enabled");
    case Denial::kWrongPassword:
      return invalid("authentication failed, invalid user ID or password");
  }
  return {GrpcCode::kPermissionDenied, "etcdserver: permission denied"};
}

machine::Answer denied(Revision revision, access::Denial denial) {
  return {.outcome = machine::Outcome::kInvalid,
          .revision = revision,
          .value = Bytes(1, static_cast<char>(kFirstDenial + static_cast<unsigned>(denial)))};
}

access::Denied denial_in(const machine::Answer& answer) {
  if (answer.outcome != machine::Outcome::kInvalid || !answer.value || answer.value->empty()) {
    return std::nullopt;
  }
  const auto number = static_cast<unsigned char>(answer.value->front());
  if (number < kFirstDenial) return std::nullopt;
  return static_cast<access::Denial>(number - kFirstDenial);
}

}  // namespace plumbline::etcd
