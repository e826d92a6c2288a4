#include "nodes/etcd/gateway/routes.h"

namespace plumbline::gateway {
namespace {

using enum Route::Shape;

constexpr const char* kKv = "etcdserverpb.KV";
constexpr const char* kWatch = "etcdserverpb.Watch";
constexpr const char* kLease = "etcdserverpb.Lease";
constexpr const char* kCluster = "etcdserverpb.Cluster";
constexpr const char* kMaintenance = "etcdserverpb.Maintenance";
constexpr const char* kAuth = "etcdserverpb.Auth";
constexpr const char* kLock = "v3lockpb.Lock";
constexpr const char* kElection = "v3electionpb.Election";

struct Row {
  const char* path;
  const char* service;
  const char* method;
  Route::Shape shape = kUnary;
  // The names of the messages are this, followed by Request and Response.
  const char* stem = method;
};

constexpr Row kRows[] = {
    {"kv/range", kKv, "Range"},
    {"kv/put", kKv, "Put"},
    {"kv/deleterange", kKv, "DeleteRange"},
    {"kv/txn", kKv, "Txn"},
    {"kv/compaction", kKv, "Compact", kUnary, "Compaction"},
    {"watch", kWatch, "Watch", kBothStreams},
    {"lease/grant", kLease, "LeaseGrant"},
    {"lease/keepalive", kLease, "LeaseKeepAlive", kBothStreams},
    {"lease/revoke", kLease, "LeaseRevoke"},
    {"lease/timetolive", kLease, "LeaseTimeToLive"},
    {"lease/leases", kLease, "LeaseLeases"},
    {"kv/lease/revoke", kLease, "LeaseRevoke"},
    {"kv/lease/timetolive", kLease, "LeaseTimeToLive"},
    {"kv/lease/leases", kLease, "LeaseLeases"},
    {"cluster/member/add", kCluster, "MemberAdd"},
    {"cluster/member/remove", kCluster, "MemberRemove"},
    {"cluster/member/update", kCluster, "MemberUpdate"},
    {"cluster/member/list", kCluster, "MemberList"},
    {"cluster/member/promote", kCluster, "MemberPromote"},
    {"maintenance/alarm", kMaintenance, "Alarm"},
    {"maintenance/status", kMaintenance, "Status"},
    {"maintenance/defragment", kMaintenance, "Defragment"},
    {"maintenance/hash", kMaintenance, "Hash"},
    {"maintenance/hashkv", kMaintenance, "HashKV"},
    {"maintenance/downgrade", kMaintenance, "Downgrade"},
    {"maintenance/transfer-leadership", kMaintenance, "MoveLeader"},
    {"maintenance/snapshot", kMaintenance, "Snapshot", kResponses},
    {"auth/enable", kAuth, "AuthEnable"},
    {"auth/disable", kAuth, "AuthDisable"},
    {"auth/status", kAuth, "AuthStatus"},
    {"auth/authenticate", kAuth, "Authenticate"},
    {"auth/user/add", kAuth, "UserAdd", kUnary, "AuthUserAdd"},
    {"auth/user/get", kAuth, "UserGet", kUnary, "AuthUserGet"},
    {"auth/user/list", kAuth, "UserList", kUnary, "AuthUserList"},
    {"auth/user/delete", kAuth, "UserDelete", kUnary, "AuthUserDelete"},
    {"auth/user/changepw", kAuth, "UserChangePassword", kUnary, "AuthUserChangePassword"},
    {"auth/user/grant", kAuth, "UserGrantRole", kUnary, "AuthUserGrantRole"},
    {"auth/user/revoke", kAuth, "UserRevokeRole", kUnary, "AuthUserRevokeRole"},
    {"auth/role/add", kAuth, "RoleAdd", kUnary, "AuthRoleAdd"},
    {"auth/role/get", kAuth, "RoleGet", kUnary, "AuthRoleGet"},
    {"auth/role/list", kAuth, "RoleList", kUnary, "AuthRoleList"},
    {"auth/role/delete", kAuth, "RoleDelete", kUnary, "AuthRoleDelete"},
    {"auth/role/grant", kAuth, "RoleGrantPermission", kUnary, "AuthRoleGrantPermission"},
    {"auth/role/revoke", kAuth, "RoleRevokePermission", kUnary, "AuthRoleRevokePermission"},
    {"lock/lock", kLock, "Lock", kWaiting},
    {"lock/unlock", kLock, "Unlock"},
    {"election/campaign", kElection, "Campaign", kWaiting},
    {"election/proclaim", kElection, "Proclaim"},
    {"election/leader", kElection, "Leader"},
    {"election/resign", kElection, "Resign"},
    {"election/observe", kElection, "Observe", kResponses, "Leader"},
};

Routes read_rows() {
  Routes all;
  for (const Row& row : kRows) {
    const std::string service = row.service;
    const std::string stem = service.substr(0, service.find('.') + 1) + row.stem;
    all[row.path] = {.method = "/" + service + "/" + row.method,
                     .request = &type_named(stem + "Request"),
                     .response = &type_named(stem + "Response"),
                     .shape = row.shape};
  }
  all["client/open"] = {.method = "/plumbline.Retries/OpenClient",
                        .request = &type_named("etcdserverpb.OpenClientRequest"),
                        .response = &type_named("etcdserverpb.OpenClientResponse"),
                        .shape = kUnary};
  return all;
}

}  // namespace

const Routes& routes() {
  static const Routes kRoutes = read_rows();
  return kRoutes;
}

}  // namespace plumbline::gateway
