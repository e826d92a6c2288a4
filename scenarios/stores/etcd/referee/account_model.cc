#include "scenarios/stores/etcd/referee/account_model.h"

#include <algorithm>

#include "nodes/base/base64.h"

namespace plumbline::scenarios::referee {
namespace {

constexpr char kUserAbsent[] = "etcdserver: user name not found";
constexpr char kRoleAbsent[] = "etcdserver: role name not found";
constexpr char kRootStays[] = "etcdserver: invalid auth management";

std::string change_user(AccountModel& model, const std::string& method, BytesView request) {
  // All of these requests begin with the name of the user.
  const std::string name = parse<pb::AuthUserDeleteRequest>(request).name();
  const auto set_password = [&](const std::string& hash) {
    model.users[name].password_hash = decode_base64(hash).value_or(Bytes());
    model.users[name].password_revision = model.revision + 1;
    return "";
  };
  if (method == "Auth/UserAdd") {
    if (name.empty()) return "etcdserver: user name is empty";
    if (model.users.contains(name)) return "etcdserver: user name already exists";
    return set_password(parse<pb::AuthUserAddRequest>(request).hashedpassword());
  }
  if (!model.users.contains(name)) return kUserAbsent;
  if (method == "Auth/UserChangePassword") {
    return set_password(parse<pb::AuthUserChangePasswordRequest>(request).hashedpassword());
  }
  const bool is_needed = model.enabled() && name == "root";
  if (method == "Auth/UserDelete") {
    if (is_needed) return kRootStays;
    model.users.erase(name);
    return "";
  }
  const std::string role = parse<pb::AuthUserGrantRoleRequest>(request).role();
  std::set<std::string>& roles = model.users[name].roles;
  if (method == "Auth/UserGrantRole") {
    if (role != "root" && !model.roles.contains(role)) return kRoleAbsent;
    roles.insert(role);
    return "";
  }
  if (is_needed && role == "root") return kRootStays;
  return roles.erase(role) == 1 ? "" : "etcdserver: role is not granted to the user";
}

auto find_permission(std::vector<pb::Permission>& all, const auto& keys) {
  return std::ranges::find_if(all, [&](const pb::Permission& one) {
    return one.key() == keys.key() && one.range_end() == keys.range_end();
  });
}

std::string grant_permission(AccountModel& model, const pb::AuthRoleGrantPermissionRequest& grant) {
  if (!grant.has_perm() || !pb::Permission::Type_IsValid(grant.perm().permtype())) {
    return "etcdserver: permission not given";
  }
  if (!model.roles.contains(grant.name())) return kRoleAbsent;
  std::vector<pb::Permission>& all = model.roles[grant.name()];
  const auto same = find_permission(all, grant.perm());
  (same == all.end() ? all.emplace_back() : *same) = grant.perm();
  std::ranges::stable_sort(all, {}, &pb::Permission::key);
  return "";
}

std::string change_role(AccountModel& model, const std::string& method, BytesView request) {
  const std::string name = parse<pb::AuthRoleAddRequest>(request).name();
  if (method == "Auth/RoleAdd") {
    if (name.empty()) return "etcdserver: role name is empty";
    return model.roles.try_emplace(name).second ? "" : "etcdserver: role name already exists";
  }
  if (method == "Auth/RoleGrantPermission") {
    return grant_permission(model, parse<pb::AuthRoleGrantPermissionRequest>(request));
  }
  const bool deletes = method == "Auth/RoleDelete";
  if (deletes && model.enabled() && name == "root") return kRootStays;
  if (!model.roles.contains(name)) return kRoleAbsent;
  if (deletes) {
    model.roles.erase(name);
    for (auto& user : model.users) user.second.roles.erase(name);
    return "";
  }
  std::vector<pb::Permission>& all = model.roles[name];
  const auto found = find_permission(all, parse<pb::AuthRoleRevokePermissionRequest>(request));
  if (found == all.end()) return "etcdserver: permission is not granted to the role";
  all.erase(found);
  return "";
}

}  // namespace

bool AccountModel::has_role(const std::string& user, const std::string& role) const {
  return users.contains(user) && users.at(user).roles.contains(role);
}

// The first key without a permission is the first of the range, or the first after a permission.
bool AccountModel::covers(const std::string& user, pb::Permission::Type right,
                          const KeyRange& keys) const {
  std::vector<KeyRange> granted;
  for (const auto& [role, permissions] : roles) {
    if (!has_role(user, role)) continue;
    for (const pb::Permission& one : permissions) {
      if (one.permtype() != right && one.permtype() != pb::Permission::READWRITE) continue;
      granted.push_back({one.key(), one.range_end()});
    }
  }
  const auto is_granted = [&](const Bytes& one) {
    return std::ranges::any_of(granted, [&](const KeyRange& range) { return range.contains(one); });
  };
  return is_granted(keys.key) && std::ranges::all_of(granted, [&](const KeyRange& range) {
           const Bytes after = range.single() ? range.key + '\0' : range.end;
           return !keys.contains(after) || is_granted(after);
         });
}

std::string AccountModel::change(const std::string& method, BytesView request) {
  std::string error;
  if (method == "Auth/AuthEnable") {
    if (enabled()) return "";
    if (!users.contains("root")) return "etcdserver: root user does not exist";
    if (!has_role("root", "root")) return "etcdserver: root user does not have root role";
    key = request;
  } else if (method == "Auth/AuthDisable") {
    if (!enabled()) return "";
    key.clear();
  } else {
    error = (method.starts_with("Auth/User") ? change_user : change_role)(*this, method, request);
  }
  if (error.empty()) ++revision;
  return error;
}

std::optional<AccountModel::Answer> AccountModel::read(const std::string& method,
                                                       BytesView request) const {
  const std::string name = parse<pb::AuthUserGetRequest>(request).name();
  if (method == "Auth/AuthStatus") {
    pb::AuthStatusResponse status;
    status.set_enabled(enabled());
    status.set_authrevision(revision);
    return Answer{.response = status.SerializeAsString()};
  }
  if (method == "Auth/RoleGet") {
    if (!roles.contains(name)) return Answer{.error = kRoleAbsent};
    pb::AuthRoleGetResponse role;
    for (const pb::Permission& one : roles.at(name)) *role.add_perm() = one;
    return Answer{.response = role.SerializeAsString()};
  }
  pb::AuthUserListResponse names;  // the other three responses are encoded alike
  if (method == "Auth/UserGet") {
    if (!users.contains(name)) return Answer{.error = kUserAbsent};
    for (const std::string& role : users.at(name).roles) names.add_users(role);
  } else if (method == "Auth/UserList") {
    for (const auto& user : users) names.add_users(user.first);
  } else if (method == "Auth/RoleList") {
    for (const auto& role : roles) names.add_users(role.first);
  } else {
    return std::nullopt;
  }
  return Answer{.response = names.SerializeAsString()};
}

}  // namespace plumbline::scenarios::referee
