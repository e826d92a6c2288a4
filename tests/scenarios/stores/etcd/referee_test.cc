#include <gtest/gtest.h>

#include <string>

#include "network/etcd/lock.pb.h"
#include "nodes/etcd/auth/account_requests.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/lease/lease_requests.h"
#include "scenarios/stores/etcd/referee/call.h"

namespace plumbline::scenarios::referee {
namespace {

using etcd::AccountMethod;

// The user ann may write the keys from a up to c. Lease 7 has 5 s.
class RefereeTest : public testing::Test {
 protected:
  RefereeTest() {
    referee_.member(kNode) = {.ahead_min = {}};
    for (const char* const name : {"root", "ann"}) {
      change(AccountMethod::kUserAdd, name);
      change(AccountMethod::kRoleAdd, name);
      change(AccountMethod::kUserGrantRole, name, name);
    }
    pb::AuthRoleGrantPermissionRequest permission;
    permission.set_name("ann");
    permission.mutable_perm()->set_permtype(pb::Permission::WRITE);
    permission.mutable_perm()->set_key("a");
    permission.mutable_perm()->set_range_end("c");
    commit_change(AccountMethod::kRoleGrantPermission, permission.SerializeAsString());
    commit_change(AccountMethod::kEnable, Bytes(etcd::kSigningKeyBytes, 'k'));
    pb::LeaseGrantRequest grant;
    grant.set_id(7);
    grant.set_ttl(5);
    commit(etcd::Method::kLeaseGrant, grant.SerializeAsString());
  }

  void commit(etcd::Method method, const Bytes& message) {
    referee_.log().append(etcd::encode({method, message, etcd::encode(etcd::Origin{{"root"}})}));
    referee_.member(kNode).applied = referee_.ledger().last;
  }
  void commit_change(AccountMethod method, const Bytes& message) {
    commit(etcd::Method::kAccounts, etcd::account_request(method, message));
  }
  void change(AccountMethod method, const char* name, const char* role = "") {
    pb::AuthUserGrantRoleRequest request;
    request.set_user(name);
    request.set_role(role);
    commit_change(method, request.SerializeAsString());
  }

  Call begin(const char* user, const char* method, const google::protobuf::MessageLite& request) {
    Call call(referee_, kNode, method, make_token({{user, 100}, 60}, referee_.accounts().key));
    call.sent(request.SerializeAsString());
    return call;
  }
  // In the failure branch of a nested transaction.
  Call begin_delete(const char* end, bool prev_kv = false) {
    pb::TxnRequest txn;
    auto& range =
        *txn.add_success()->mutable_request_txn()->add_failure()->mutable_request_delete_range();
    range.set_key("a");
    range.set_range_end(end);
    range.set_prev_kv(prev_kv);
    return begin("ann", "KV/Txn", txn);
  }
  void renew() {
    pb::LeaseKeepAliveRequest request;
    request.set_id(7);
    pb::LeaseKeepAliveResponse response;
    response.set_id(7);
    response.set_ttl(5);
    begin("ann", "Lease/LeaseKeepAlive", request).received(response.SerializeAsString());
  }
  void expire_at(std::int64_t second) {
    now_ = TrueTime() + seconds(second);
    referee_.log().append(etcd::revoke_command({LeaseId(7)}));
  }
  std::string objection() const {
    return recorder_.objection() ? recorder_.objection()->property : "";
  }

  static constexpr NodeId kNode{1};
  const http2::GrpcStatus denied_ = etcd::grpc_status(access::Denial::kNotPermitted);
  TrueTime now_ = TrueTime() + seconds(1);
  Recorder recorder_{[this] { return now_; }};
  Referee referee_{recorder_, {.token_ttl = seconds(60)}, [](const auto&) {}};
};

TEST_F(RefereeTest, PreviousValuesNeedThePermissionToRead) {
  begin_delete("c").received({});
  EXPECT_EQ(objection(), "");
  begin_delete("c", true).received({});
  EXPECT_EQ(objection(), "permissions");
}

TEST_F(RefereeTest, OnlyARangeBeyondThePermissionMayBeRefused) {
  begin_delete("ca").ended(denied_);
  EXPECT_EQ(objection(), "");
  begin_delete("c").ended(denied_);
  EXPECT_EQ(objection(), "permissions");
}

TEST_F(RefereeTest, OnlyACallFromBeforeARevocationMaySucceed) {
  Call earlier = begin_delete("c");
  change(AccountMethod::kRoleDelete, "ann");
  earlier.received({});
  EXPECT_EQ(objection(), "");
  begin_delete("c").received({});
  EXPECT_EQ(objection(), "permissions");
}

TEST_F(RefereeTest, ASimpleTokenLivesAsLongAsItIsUsed) {
  for (const int pause : {50, 50, 61}) {
    EXPECT_EQ(objection(), "");
    now_ = now_ + seconds(pause);
    begin_delete("c").received({});
  }
  EXPECT_EQ(objection(), "permissions");
}

TEST_F(RefereeTest, EachRequestOfAStreamIsAUseOfItsToken) {
  pb::WatchRequest request;
  request.mutable_progress_request();
  Call stream = begin("ann", "Watch/Watch", request);
  stream.received({});
  now_ = now_ + seconds(50);
  stream.sent(request.SerializeAsString());
  stream.received({});
  for (const int pause : {50, 61}) {
    EXPECT_EQ(objection(), "");
    now_ = now_ + seconds(pause);
    begin_delete("c").received({});
  }
  EXPECT_EQ(objection(), "permissions");
}

TEST_F(RefereeTest, ARenewedLeaseMustNotExpireAtItsFirstDeadline) {
  now_ = now_ + seconds(2);
  renew();
  expire_at(7);
  EXPECT_EQ(objection(), "lease-never-early");
}

TEST_F(RefereeTest, AnExpiredLeaseMustNotBeRenewed) {
  expire_at(7);
  EXPECT_EQ(objection(), "");
  renew();
  EXPECT_EQ(objection(), "lease-stays-ended");
}

TEST_F(RefereeTest, OnlyTheOldestKeyGetsALock) {
  pb::PutRequest put;
  put.set_lease(7);
  v3lockpb::LockRequest request;
  request.set_name("job");
  request.set_lease(7);
  v3lockpb::LockResponse response;
  for (const int revision : {2, 3}) {
    EXPECT_EQ(objection(), "");
    put.set_key("job/" + std::to_string(revision));
    commit(etcd::Method::kPut, put.SerializeAsString());
    response.set_key(put.key());
    response.set_fencing_token(revision);
    response.mutable_header()->set_revision(revision);
    begin("root", "Lock/Lock", request).received(response.SerializeAsString());
  }
  EXPECT_EQ(objection(), "lock-ownership");
}

}  // namespace
}  // namespace plumbline::scenarios::referee
