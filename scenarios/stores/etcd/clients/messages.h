#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "checker/mvcc/request.h"
#include "checker/mvcc/response.h"
#include "network/etcd/messages.pb.h"

// Between the requests and responses of a history (checker/history/FORMAT.md) and the messages of
// etcd.
namespace plumbline::scenarios {

// "/etcdserverpb.KV/Range"
std::string method_of(const checker::mvcc::KvRequest& request);
std::string to_wire(const checker::mvcc::KvRequest& request);

checker::Value to_value(const etcdserverpb::KeyValue& message);

struct KvAnswer {
  std::int64_t revision = 0;  // of the header
  checker::Value response;
};
// An empty value counts as none, as in a response without values. Nothing when the bytes are no
// response to a request of that kind.
std::optional<KvAnswer> from_wire(checker::mvcc::RequestKind kind, const std::string& response);

}  // namespace plumbline::scenarios
