#include "nodes/ring/discovery/table.h"

#include "network/etcd/messages.pb.h"
#include "nodes/base/marks.h"
#include "nodes/base/why.h"

namespace plumbline::discovery {
namespace {

namespace pb = etcdserverpb;

constexpr Duration kRequestTime = milliseconds(1500);
constexpr std::uint64_t kRevisionsPerCompaction = 64;  // no request reads the history

Error no_majority() {
  return {Errc::kReset,
          because(why::kLate, "a majority of the discovery's members has not answered in time")};
}

}  // namespace

etcd::Executor::Answer Table::run(Yield& yield, etcd::Method method, const Bytes& message) {
  return executor_.answer(yield, {method, message}, world_.clock.now() + kRequestTime);
}

Result<std::vector<Table::Row>> Table::read_range(Yield& yield, const Bytes& key,
                                                  const Bytes& end) {
  pb::RangeRequest request;
  request.set_key(key);
  request.set_range_end(end);
  const auto answer = run(yield, etcd::Method::kRange, request.SerializeAsString());
  pb::RangeResponse found;
  if (!answer.status.ok() || !found.ParseFromString(answer.response)) return no_majority();
  std::vector<Row> rows;
  for (const pb::KeyValue& one : found.kvs())
    rows.push_back({one.key(), one.value(), one.mod_revision()});
  return rows;
}

Result<Table::Row> Table::get(Yield& yield, const Bytes& key) {
  const auto rows = read_range(yield, key, "");
  if (!rows) return rows.error();
  return rows->empty() ? Row{key} : rows->front();
}

Result<std::vector<Table::Row>> Table::list(Yield& yield, const Bytes& prefix) {
  Bytes end = prefix;
  ++end.back();
  return read_range(yield, prefix, end);
}

Status Table::replace(Yield& yield, const Row& read, const std::optional<Bytes>& value) {
  pb::TxnRequest request;
  // Of two nodes that have read the same record and propose a successor, only one may succeed.
  pb::Compare& unchanged = *request.add_compare();
  unchanged.set_key(read.key);
  unchanged.set_target(pb::Compare::MOD);
  unchanged.set_mod_revision(read.revision);
  if (value) {
    pb::PutRequest& put = *request.add_success()->mutable_request_put();
    put.set_key(read.key);
    put.set_value(*value);
  } else {
    request.add_success()->mutable_request_delete_range()->set_key(read.key);
  }
  const auto answer = run(yield, etcd::Method::kTxn, request.SerializeAsString());
  pb::TxnResponse response;
  if (!answer.status.ok() || !response.ParseFromString(answer.response)) return no_majority();
  if (!response.succeeded()) return Error{Errc::kExists, "another request came first; try again"};
  if (answer.revision.value %
          marks::limit("discovery.early_compaction", kRevisionsPerCompaction, 1) ==
      0) {
    pb::CompactionRequest compaction;
    compaction.set_revision(static_cast<std::int64_t>(answer.revision.value));
    run(yield, etcd::Method::kCompact, compaction.SerializeAsString());
  }
  return {};
}

}  // namespace plumbline::discovery
