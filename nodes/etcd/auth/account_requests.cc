#include "nodes/etcd/auth/account_requests.h"

#include <string>
#include <utility>

#include "network/etcd/auth.pb.h"
#include "nodes/base/base64.h"
#include "nodes/etcd/auth/account_records.h"
#include "nodes/etcd/auth/origin.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;
using access::Accounts;
using access::Caller;
using access::Denial;
using access::Denied;

template <class Message, class Visit>
bool visit_as(BytesView bytes, const Visit& visit) {
  Message message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return false;
  visit(message);
  return true;
}

struct SigningKey {
  BytesView bytes;
};

// Calls `visit` with the message of a request that changes the accounts. False: it is none.
template <class Visit>
bool visit_change(BytesView request, const Visit& visit) {
  const BytesView rest = request.substr(1);
  switch (static_cast<AccountMethod>(request.front())) {
    case AccountMethod::kEnable:
      if (rest.size() == kSigningKeyBytes) visit(SigningKey{rest});
      return rest.size() == kSigningKeyBytes;
    case AccountMethod::kDisable: return visit_as<pb::AuthDisableRequest>(rest, visit);
    case AccountMethod::kUserAdd: return visit_as<pb::AuthUserAddRequest>(rest, visit);
    case AccountMethod::kUserDelete: return visit_as<pb::AuthUserDeleteRequest>(rest, visit);
    case AccountMethod::kUserChangePassword:
      return visit_as<pb::AuthUserChangePasswordRequest>(rest, visit);
    case AccountMethod::kUserGrantRole: return visit_as<pb::AuthUserGrantRoleRequest>(rest, visit);
    case AccountMethod::kUserRevokeRole:
      return visit_as<pb::AuthUserRevokeRoleRequest>(rest, visit);
    case AccountMethod::kRoleAdd: return visit_as<pb::AuthRoleAddRequest>(rest, visit);
    case AccountMethod::kRoleDelete: return visit_as<pb::AuthRoleDeleteRequest>(rest, visit);
    case AccountMethod::kRoleGrantPermission:
      return visit_as<pb::AuthRoleGrantPermissionRequest>(rest, visit);
    case AccountMethod::kRoleRevokePermission:
      return visit_as<pb::AuthRoleRevokePermissionRequest>(rest, visit);
    default: return false;
  }
}

// The same for a request that reads them.
template <class Visit>
bool visit_read(BytesView request, const Visit& visit) {
  const BytesView rest = request.substr(1);
  switch (static_cast<AccountMethod>(request.front())) {
    case AccountMethod::kStatus: return visit_as<pb::AuthStatusRequest>(rest, visit);
    case AccountMethod::kUserGet: return visit_as<pb::AuthUserGetRequest>(rest, visit);
    case AccountMethod::kUserList: return visit_as<pb::AuthUserListRequest>(rest, visit);
    case AccountMethod::kRoleGet: return visit_as<pb::AuthRoleGetRequest>(rest, visit);
    case AccountMethod::kRoleList: return visit_as<pb::AuthRoleListRequest>(rest, visit);
    default: return false;
  }
}

// Clients of etcd send a hash in Base64.
Bytes hash_in(const std::string& field) { return decode_base64(field).value_or(Bytes()); }

struct AccountChange {
  Accounts& accounts;

  Denied operator()(SigningKey key) const { return accounts.enable(Bytes(key.bytes)); }
  Denied operator()(const pb::AuthDisableRequest& /*request*/) const { return accounts.disable(); }
  Denied operator()(const pb::AuthUserAddRequest& request) const {
    return accounts.add_user(request.name(), hash_in(request.hashedpassword()));
  }
  Denied operator()(const pb::AuthUserDeleteRequest& request) const {
    return accounts.delete_user(request.name());
  }
  Denied operator()(const pb::AuthUserChangePasswordRequest& request) const {
    return accounts.change_password(request.name(), hash_in(request.hashedpassword()));
  }
  Denied operator()(const pb::AuthUserGrantRoleRequest& request) const {
    return accounts.grant_role(request.user(), request.role());
  }
  Denied operator()(const pb::AuthUserRevokeRoleRequest& request) const {
    return accounts.revoke_role(request.name(), request.role());
  }
  Denied operator()(const pb::AuthRoleAddRequest& request) const {
    return accounts.add_role(request.name());
  }
  Denied operator()(const pb::AuthRoleDeleteRequest& request) const {
    return accounts.delete_role(request.role());
  }
  Denied operator()(const pb::AuthRoleGrantPermissionRequest& request) const {
    if (!request.has_perm() || !pb::Permission::Type_IsValid(request.perm().permtype())) {
      return Denial::kNoPermissionGiven;
    }
    return accounts.grant_permission(request.name(), from_wire(request.perm()));
  }
  Denied operator()(const pb::AuthRoleRevokePermissionRequest& request) const {
    return accounts.revoke_permission(request.role(), {request.key(), request.range_end()});
  }
};

// A user may read its own account and its own roles.
struct AccountRead {
  const Accounts& accounts;
  const Caller& caller;
  Bytes& answer;

  Denied operator()(const pb::AuthStatusRequest& /*request*/) const {
    pb::AuthStatusResponse response;
    response.set_enabled(accounts.enabled());
    response.set_authrevision(accounts.state().revision);
    return answer_with(response);
  }
  Denied operator()(const pb::AuthUserGetRequest& request) const {
    const Denied denied =
        request.name() == caller.user ? accounts.check_user(caller) : check_root();
    if (denied) return denied;
    const Accounts::User* const user = accounts.find_user(request.name());
    if (user == nullptr) return Denial::kNoSuchUser;
    pb::AuthUserGetResponse response;
    for (const std::string& role : user->roles) response.add_roles(role);
    return answer_with(response);
  }
  Denied operator()(const pb::AuthUserListRequest& /*request*/) const {
    if (const Denied denied = check_root()) return denied;
    pb::AuthUserListResponse response;
    for (const auto& [name, user] : accounts.state().users) response.add_users(name);
    return answer_with(response);
  }
  Denied operator()(const pb::AuthRoleGetRequest& request) const {
    if (const Denied denied = accounts.check_role(caller, request.role())) return denied;
    const auto role = accounts.state().roles.find(request.role());
    if (role == accounts.state().roles.end()) return Denial::kNoSuchRole;
    pb::AuthRoleGetResponse response;
    for (const access::Permission& one : role->second) to_wire(one, *response.add_perm());
    return answer_with(response);
  }
  Denied operator()(const pb::AuthRoleListRequest& /*request*/) const {
    if (const Denied denied = check_root()) return denied;
    pb::AuthRoleListResponse response;
    for (const auto& [name, role] : accounts.state().roles) response.add_roles(name);
    return answer_with(response);
  }

  Denied check_root() const { return accounts.check_role(caller, access::kRoot); }
  Denied answer_with(const google::protobuf::MessageLite& response) const {
    answer = response.SerializeAsString();
    return std::nullopt;
  }
};

}  // namespace

Bytes account_request(AccountMethod method, BytesView message) {
  return Bytes(1, static_cast<char>(method)).append(message);
}

Review review_account_request(BytesView request) {
  const auto ignore = [](const auto& /*message*/) {};
  if (!request.empty() && visit_change(request, ignore)) return {};
  if (!request.empty() && visit_read(request, ignore)) return {.read_only = true};
  return {.refusal = http2::malformed_request()};
}

Denied change_accounts(Accounts& accounts, const Caller& caller, BytesView request) {
  Denied denied = accounts.check_role(caller, access::kRoot);
  if (denied) return denied;
  visit_change(request, [&](const auto& message) { denied = AccountChange{accounts}(message); });
  return denied;
}

machine::Answer read_accounts(const Accounts& accounts, const Caller& caller, BytesView request,
                              Revision revision) {
  Bytes answer;
  Denied denial;
  visit_read(request,
             [&](const auto& message) { denial = AccountRead{accounts, caller, answer}(message); });
  if (denial) return denied(revision, *denial);
  return {.revision = revision, .value = std::move(answer)};
}

}  // namespace plumbline::etcd
