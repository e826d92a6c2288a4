#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "nodes/etcd/mvcc/request.h"
#include "nodes/etcd/mvcc/response.h"

namespace plumbline::mvcc::testing {

// The reference implementation of Store: it keeps the whole state of each revision.
class Model {
 public:
  // REQUIRES: validate() has refused nothing.
  Answer<OperationResponse> apply(const Operation& operation);
  Answer<Revision> compact(std::int64_t revision);
  Answer<Revision> grant(LeaseId lease, std::int64_t ttl);
  Answer<Revision> revoke(LeaseId lease);

  using State = std::map<Bytes, KeyValue>;

  Revision revision() const { return Revision(states_.size() - 1); }
  const State& state_at(Revision revision) const { return states_.at(revision.value); }
  std::int64_t compacted() const { return compacted_; }
  const std::map<LeaseId, std::int64_t>& leases() const { return leases_; }

 private:
  bool holds(const Compare& compare) const;
  std::optional<Refusal> refusal_of(const Operation& operation) const;
  const std::vector<Operation>& branch_of(const TxnRequest& txn) const;
  OperationResponse execute(const Operation& operation);
  RangeResponse execute(const RangeRequest& range);
  PutResponse execute(const PutRequest& put);
  DeleteResponse execute(const DeleteRequest& erase);
  TxnResponse execute(const TxnRequest& txn);

  std::vector<State> states_ = {{}, {}};  // by revision
  State next_;                            // the present, with the changes of the request so far
  std::map<LeaseId, std::int64_t> leases_;
  bool changed_ = false;
  std::int64_t compacted_ = -1;
};

}  // namespace plumbline::mvcc::testing
