#pragma once

#include "network/http2/client.h"
#include "nodes/etcd/options.h"
#include "scenarios/stores/raft/backups.h"

namespace plumbline::scenarios {

// Nothing: the member has refused, or has not sent all of it.
std::optional<Bytes> read_snapshot(Yield& yield, http2::Client& member,
                                   const http2::CallOptions& options);

// The restored members have these options, and a small storage engine.
Restoring restoring_of_mvcc(etcd::Options store = {});
Restorable restorable_mvcc();

}  // namespace plumbline::scenarios
