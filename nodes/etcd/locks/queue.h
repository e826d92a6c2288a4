#pragma once

#include <cstdint>
#include <functional>

#include "network/etcd/messages.pb.h"
#include "network/http2/status.h"
#include "nodes/etcd/locks/caller.h"

// The keys NAME/LEASE of one name wait in the order of their create revisions. The first one has
// the lock, or leads.
namespace plumbline::locks {

// A key in a queue. A later key of the same name is another entry.
struct Entry {
  Bytes key;
  std::int64_t created = 0;
  std::int64_t lease = 0;
};

struct Turn {
  Entry entry;
  etcdserverpb::ResponseHeader header;  // at whose revision the entry is the first
};

// Each does nothing, and `response` has not succeeded, if the entry is gone.
http2::GrpcStatus change_value(Yield& yield, Caller& caller, const Entry& entry, const Bytes& value,
                               etcdserverpb::TxnResponse& response);
http2::GrpcStatus remove_entry(Yield& yield, Caller& caller, const Entry& entry,
                               etcdserverpb::TxnResponse& response);

// `response` has no key if the queue is empty.
http2::GrpcStatus read_first(Yield& yield, Caller& caller, const Bytes& name,
                             etcdserverpb::RangeResponse& response);

// A call that waits, in steps that rest (Yield::rest). REQUIRES: the arguments from which it is
// made outlive it.
using Steps = UniqueFunction<http2::GrpcStatus(Yield&)>;

// Enters the queue, or continues with the entry that the lease has there, and waits until that is
// the first. Without a lease it grants one. `value` is nullptr for a lock.
Steps wait_in_steps(Caller& caller, const Bytes& name, std::int64_t lease, const Bytes* value,
                    Turn& turn);

// Reports the first key, and again whenever that is another one or gets a value. Ends when the
// client has left, or with an error.
using ReportInStep =
    std::function<void(Yield&, const etcdserverpb::ResponseHeader&, const etcdserverpb::KeyValue&)>;
Steps follow_in_steps(Caller& caller, const Bytes& name, ReportInStep report);

}  // namespace plumbline::locks
