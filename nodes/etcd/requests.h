#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "network/http2/status.h"
#include "nodes/base/bytes.h"
#include "nodes/etcd/mvcc/store.h"
#include "nodes/machine/answer.h"

// Requests to etcd's services KV and Lease, from the bytes of a client to those of its answer.
namespace plumbline::etcd {

// The numbers stand in the log and never change.
enum class Method : std::uint8_t {
  kRange = 1,
  kPut = 2,
  kDeleteRange = 3,
  kTxn = 4,
  kCompact = 5,
  // Not of etcd: a command of the map (nodes/replica/codec.h), and a key whose value is read.
  kMapCommand = 6,
  kMapRead = 7,
  kPublish = 8,  // a Member about itself
  kLeaseGrant = 9,
  kLeaseRevoke = 10,
  kLeaseTimeToLive = 11,
  kLeaseLeases = 12,
  kLeaseExpire = 13,  // not of etcd: the leader revokes leases that have expired
  // Not of etcd, each with a Member: its fields that are not empty replace those of the record; it
  // becomes the record if there is none.
  kUpdateMember = 14,
  kIntroduceMember = 15,
  kLeaseCheckpoint = 16,  // from protocol 2 on: the leader records the time that leases have left
  kAlarm = 20,
  // Not of etcd: see maintenance_requests.h.
  kSweep = 21,
  kCompare = 22,
  kRestored = 23,

  // 29 and 30 begin an origin (origin.h).
  kAccounts = 31,  // account_requests.h
};

// What a client has sent. It stands in the log as it is, because etcd only adds to its messages.
struct Request {
  Method method = Method::kRange;
  BytesView message;
  BytesView origin = {};  // encoded (origin.h); empty: the request is anonymous, or a member's
};

// Returns nothing if the request has no message of this type.
template <class Message>
std::optional<Message> message_in(const Request& request) {
  Message message;
  const auto size = static_cast<int>(request.message.size());
  if (!message.ParseFromArray(request.message.data(), size)) return std::nullopt;
  return message;
}

// As a command or a read of a state machine.
Bytes encode(const Request& request);
// Nothing for bytes that encode() has not made, for example the command of a map.
std::optional<Request> decode(BytesView bytes);

struct Review {
  // Why no state could execute the request. It must then not enter the log (R-raft-23).
  std::optional<http2::GrpcStatus> refusal;
  bool read_only = false;       // it needs no place in the log
  bool serializable = false;    // any member may answer it from what it has
  std::uint64_t keys_max = 0;   // stored keys that it may return or copy
  bool names_revision = false;  // it is a range at a given revision
};
// The limit is that of the member which a client has asked. A request in the log has none.
Review review(const Request& request, std::size_t txn_operations_max = SIZE_MAX);

// The value of the answer is the response without its header. The revision is that of the header.
// With the outcome kInvalid, the present state allows no such request; status_of() says why.
// Nothing when review() has a refusal.
std::optional<machine::Answer> execute(mvcc::Store& store, const Request& request);
// The same, but a write whose keys need more than `bytes_max` gets an outline (outline.h).
std::optional<machine::Answer> execute(mvcc::Store& store, const Request& request,
                                       std::uint64_t bytes_max);
// The outline of the response to a request that only reads. REQUIRES: review() has no refusal.
mvcc::Answer<Bytes> outline_read(mvcc::Store& store, const Request& request);
// As mvcc::Store::measure(). REQUIRES: review() has no refusal.
mvcc::Cost measure(const mvcc::Store& store, const Request& request, std::uint64_t bytes_max);
http2::GrpcStatus status_of(const machine::Answer& answer);
// Of a range, a put, a delete or a transaction. REQUIRES: review() has no refusal.
std::optional<mvcc::Operation> operation_of(const Request& request);
// The key of a put.
std::optional<Bytes> key_put_by(const Request& request);
// Nothing unless the encoded request is a range of one key at the present revision.
std::optional<Bytes> present_key_read_by(BytesView request);

machine::Answer refused(const mvcc::Store& store, mvcc::Refusal refusal);
http2::GrpcStatus grpc_status(mvcc::Refusal refusal);

}  // namespace plumbline::etcd
