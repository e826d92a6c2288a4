#pragma once

#include "nodes/etcd/mvcc/store.h"
#include "nodes/etcd/requests.h"
#include "nodes/service/access/accounts.h"

namespace plumbline::etcd {

// Why the caller may not make this request about keys or leases. A transaction needs the
// permissions of both branches. Revoking a lease, and attaching a key to it, need the permission to
// write all its keys. Requests that members make by themselves are permitted. REQUIRES: review()
// has no refusal. `store` may be nullptr if the request only reads.
access::Denied check_permissions(const access::Accounts& accounts, const access::Caller& caller,
                                 const Request& request, const mvcc::Store* store);

}  // namespace plumbline::etcd
