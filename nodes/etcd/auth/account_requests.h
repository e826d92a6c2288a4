#pragma once

#include <cstddef>
#include <cstdint>

#include "nodes/etcd/requests.h"
#include "nodes/service/access/accounts.h"

// Requests to etcd's service Auth, as they stand in the log. They have passwords only as hashes.
namespace plumbline::etcd {

// The first byte of a request with Method::kAccounts. The numbers stand in the log and never
// change.
enum class AccountMethod : std::uint8_t {
  kEnable = 1,  // its message is the key that will sign tokens
  kDisable = 2,
  kUserAdd = 3,
  kUserDelete = 4,
  kUserChangePassword = 5,
  kUserGrantRole = 6,
  kUserRevokeRole = 7,
  kRoleAdd = 8,
  kRoleDelete = 9,
  kRoleGrantPermission = 10,
  kRoleRevokePermission = 11,
  // These only read.
  kStatus = 12,
  kUserGet = 13,
  kUserList = 14,
  kRoleGet = 15,
  kRoleList = 16,
};

inline constexpr std::size_t kSigningKeyBytes = 32;

// The message of a request with Method::kAccounts.
Bytes account_request(AccountMethod method, BytesView message);
Review review_account_request(BytesView request);

// REQUIRES of both: the review has no refusal, and says which of them takes the request.
access::Denied change_accounts(access::Accounts& accounts, const access::Caller& caller,
                               BytesView request);
machine::Answer read_accounts(const access::Accounts& accounts, const access::Caller& caller,
                              BytesView request, Revision revision);

}  // namespace plumbline::etcd
