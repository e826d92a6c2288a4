// The permissions of etcd's v3 API: roles grant reading or writing of key ranges. The state machine
// calls this for a command when it applies it. So all members decide alike, and no write takes
// effect after the entry that has revoked its permission.

#include "nodes/etcd/auth/permissions.h"

#include <algorithm>
#include <set>

#include "network/etcd/messages.pb.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/replica/codec.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;
using access::Right;

// Answers for one user, who is not root.
class PermissionCheck {
 public:
  PermissionCheck(const access::Accounts& accounts, const access::Caller& caller,
                  const mvcc::Store* store)
      : accounts_(accounts), caller_(caller), store_(store) {}

  bool permits(const Request& request) {
    switch (request.method) {
      case Method::kRange: return permits_message<pb::RangeRequest>(request);
      case Method::kPut: return permits_message<pb::PutRequest>(request);
      case Method::kDeleteRange: return permits_message<pb::DeleteRangeRequest>(request);
      case Method::kTxn: return permits_message<pb::TxnRequest>(request);
      case Method::kLeaseRevoke: return permits_message<pb::LeaseRevokeRequest>(request);
      case Method::kMapRead: return may(Right::kRead, {Bytes(request.message), {}});
      default: break;
    }
    const auto command = replica::decode_command(request.message);
    return command && permits(*command);
  }

 private:
  bool may(Right right, const KeyRange& keys) const {
    return !accounts_.check(caller_, right, keys);
  }
  // A write that returns or compares the previous value reveals it, and so needs both rights.
  bool may_change(const KeyRange& keys, bool also_reads) const {
    return may(Right::kWrite, keys) && (!also_reads || may(Right::kRead, keys));
  }
  // Revoking a lease deletes its keys, so it needs the right to write all of them. A put with a
  // lease needs the same: its key could otherwise keep the lease's holder from revoking it.
  bool may_end(LeaseId lease) {
    if (!lease || !checked_.insert(lease).second) return true;
    // The first key in a permitted range stands for all others in it.
    const KeyRange* permitted = nullptr;
    const auto find_permission = [&](BytesView key) {
      permitted = accounts_.find_range(caller_.user, Right::kWrite, key);
      return false;
    };
    for (Bytes from; !store_->visit_keys_of(lease, from, find_permission);) {
      if (permitted == nullptr) return false;
      if (permitted->endless()) break;
      from = permitted->single() ? permitted->key + '\0' : permitted->end;
    }
    return true;
  }

  template <class Message>
  bool permits_message(const Request& request) {
    const std::optional<Message> message = message_in<Message>(request);
    return message && permits(*message);
  }
  template <class List>
  bool permits_all(const List& list) {
    return std::all_of(list.begin(), list.end(),
                       [this](const auto& one) { return this->permits(one); });
  }

  bool permits(const pb::RangeRequest& range) {
    return may(Right::kRead, {range.key(), range.range_end()});
  }
  bool permits(const pb::Compare& compare) {
    return may(Right::kRead, {compare.key(), compare.range_end()});
  }
  bool permits(const pb::PutRequest& put) {
    return may_change({put.key(), {}}, put.prev_kv()) && may_end(LeaseId(put.lease()));
  }
  bool permits(const pb::DeleteRangeRequest& range) {
    return may_change({range.key(), range.range_end()}, range.prev_kv());
  }
  bool permits(const pb::LeaseRevokeRequest& revoke) { return may_end(LeaseId(revoke.id())); }
  bool permits(const pb::TxnRequest& txn) {
    // Both branches are checked, so the verdict does not depend on which of them would run.
    return permits_all(txn.compare()) && permits_all(txn.success()) && permits_all(txn.failure());
  }
  bool permits(const pb::RequestOp& one) {
    if (one.has_request_range()) return permits(one.request_range());
    if (one.has_request_put()) return permits(one.request_put());
    if (one.has_request_delete_range()) return permits(one.request_delete_range());
    return permits(one.request_txn());
  }
  bool permits(const replica::Command& command) {
    using replica::CommandKind;
    if (command.kind == CommandKind::kOpenSession) return true;
    return may_change({command.key, {}}, command.kind == CommandKind::kCompareAndSwap);
  }

  const access::Accounts& accounts_;
  const access::Caller& caller_;
  const mvcc::Store* store_;
  std::set<LeaseId> checked_;
};

bool names_keys(const Request& request) {
  switch (request.method) {
    case Method::kRange:
    case Method::kPut:
    case Method::kDeleteRange:
    case Method::kTxn:
    case Method::kLeaseRevoke:
    case Method::kMapCommand: return true;
    // A member catches up by reading the empty key, which never has a value.
    case Method::kMapRead: return !request.message.empty();
    default: return false;
  }
}

access::Denied check_method(const access::Accounts& accounts, const access::Caller& caller,
                            Method method) {
  switch (method) {
    case Method::kAccounts: return std::nullopt;  // change_accounts() decides
    case Method::kMapRead:
    case Method::kLeaseGrant:
    case Method::kLeaseTimeToLive:
    case Method::kLeaseLeases: return accounts.check_user(caller);
    default: return accounts.check_role(caller, access::kRoot);
  }
}

}  // namespace

access::Denied check_permissions(const access::Accounts& accounts, const access::Caller& caller,
                                 const Request& request, const mvcc::Store* store) {
  if (!accounts.check_role(caller, access::kRoot)) return std::nullopt;
  if (!names_keys(request)) {
    // Other requests are a member's own, or were proposed before protocol 2.
    const bool is_binding = decode_origin(request.origin).is_binding;
    return is_binding ? check_method(accounts, caller, request.method) : std::nullopt;
  }
  if (const access::Denied denied = accounts.check_user(caller)) return denied;
  if (PermissionCheck(accounts, caller, store).permits(request)) return std::nullopt;
  return access::Denial::kNotPermitted;
}

}  // namespace plumbline::etcd
