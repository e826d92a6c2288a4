#pragma once

#include <functional>

#include "nodes/etcd/mvcc/backend.h"
#include "nodes/etcd/snapshot/bolt_reader.h"

namespace plumbline::etcd {

// Writes the history, the leases and the accounts of etcd's file to an empty backend, and returns
// the index of the last entry that they reflect. Equal files give equal records. It calls `commit`
// after about each MiB. Accounts that are enabled get `signing_key`.
//
// Errors: those of the reader and of `commit`; kInvalid for a file of another program or version.
Result<LogIndex> import_records(const bolt::Reader& file, mvcc::Backend& backend,
                                const Bytes& signing_key, const std::function<Status()>& commit);

}  // namespace plumbline::etcd
