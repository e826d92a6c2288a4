#pragma once

#include "network/etcd/auth.pb.h"
#include "nodes/etcd/mvcc/backend.h"
#include "nodes/service/access/accounts.h"

// The accounts as records of a machine's backend (FORMAT.md).
namespace plumbline::etcd {

access::Accounts load_accounts(const mvcc::Backend& backend);
// Writes what has changed since the last call.
void save_accounts(access::Accounts& accounts, mvcc::Backend& backend);
// REQUIRES: the backend has no accounts.
void save_all_accounts(const access::Accounts::State& state, mvcc::Backend& backend);

access::Permission from_wire(const etcdserverpb::Permission& message);
void to_wire(const access::Permission& permission, etcdserverpb::Permission& message);

}  // namespace plumbline::etcd
