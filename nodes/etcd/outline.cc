#include "nodes/etcd/outline.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "nodes/base/little_endian.h"
#include "nodes/etcd/convert.h"
#include "nodes/etcd/field_writer.h"
#include "nodes/etcd/mvcc/range.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;

// No Protobuf message begins with this byte. FORMAT.md has the rest.
constexpr char kOutlineMark = '\0';
constexpr std::size_t kOutlineMethodAt = 1;
constexpr std::size_t kOutlineRevisionAt = 2;
constexpr std::size_t kOutlineLengthAt = 10;
constexpr std::size_t kOutlineRequestAt = 14;

// Walks through a request and its outlined response together. It counts their changes, so each
// operation reads the state that it met when it was applied.
class Filler {
 public:
  Filler(const mvcc::Backend& backend, std::int64_t compacted, Revision before, FillLimits limits)
      : backend_(backend), compacted_(compacted), before_(before), limits_(limits) {}

  template <class Asked, class Outlined>
  mvcc::Answer<Bytes> run(BytesView request, BytesView response) {
    Asked asked;
    Outlined outlined;
    if (!asked.ParseFromArray(request.data(), static_cast<int>(request.size())) ||
        !outlined.ParseFromArray(response.data(), static_cast<int>(response.size()))) {
      return mvcc::Refusal::kCompacted;
    }
    // Room that is never written takes no memory.
    bytes_.reserve(limits_.response_bytes + kAfterKeysBytes);
    fill(asked, outlined);
    if (!has_room(0)) return *refusal_;
    return std::move(bytes_);
  }

 private:
  bool has_room(std::size_t bytes) {
    if (!refusal_ && bytes_.size() + bytes > limits_.response_bytes) {
      refusal_ = mvcc::Refusal::kResponseTooLarge;
    }
    return !refusal_;
  }

  mvcc::KeyScan scan_of(const mvcc::RangeRequest& range) {
    const Revision at = range.revision > 0 ? Revision(range.revision) : before_;
    if (mvcc::number_of(at) < compacted_) refusal_ = mvcc::Refusal::kCompacted;
    if (range.revision > 0 || changes_ == 0) return {backend_, range.keys, at};
    return mvcc::KeyScan::after(backend_, range.keys, {before_.next(), changes_ - 1});
  }

  // These two return whether the limit of the range has cut off keys.
  bool write_in_order(int field, const mvcc::RangeRequest& range) {
    std::size_t returned = 0;
    for (mvcc::KeyScan scan = scan_of(range); scan.next();) {
      if (!passes(range, scan)) continue;
      if (returned++ == limit_of(range)) return true;
      const Bytes key = scan.key();
      FieldWriter measured;
      write_key_value(measured, key, scan, range.keys_only);
      if (!has_room(measured.size)) break;
      out_.length(field, measured.size);
      write_key_value(out_, key, scan, range.keys_only);
    }
    return false;
  }
  bool write_sorted(int field, const mvcc::RangeRequest& range) {
    const std::uint64_t left =
        limits_.memory_bytes - std::min<std::uint64_t>(limits_.memory_bytes, bytes_.size());
    mvcc::RangeResponse sorted;
    if (read_sorted(range, scan_of(range), left, sorted) > left) {
      refusal_ = mvcc::Refusal::kResponseTooLarge;
    }
    for (mvcc::KeyValue& kv : sorted.kvs) {
      pb::KeyValue message;
      etcd::to_wire(std::move(kv), message);
      if (has_room(message.ByteSizeLong())) out_.bytes(field, message.SerializeAsString());
    }
    return sorted.more;
  }

  void fill(const pb::RangeRequest& request, const pb::RangeResponse& response) {
    constexpr int kField = pb::RangeResponse::kKvsFieldNumber;
    const mvcc::RangeRequest range = etcd::from_wire(pb::RangeRequest(request));
    const bool more = !range.count_only && (range.in_order_of_keys() ? write_in_order(kField, range)
                                                                     : write_sorted(kField, range));
    out_.number(pb::RangeResponse::kMoreFieldNumber, more ? 1 : 0);
    out_.number(pb::RangeResponse::kCountFieldNumber, response.count());
  }
  void fill(const pb::PutRequest& request, const pb::PutResponse& /*response*/) {
    if (request.prev_kv()) {
      write_in_order(pb::PutResponse::kPrevKvFieldNumber, {.keys = {request.key(), {}}});
    }
    ++changes_;
  }
  void fill(const pb::DeleteRangeRequest& request, const pb::DeleteRangeResponse& response) {
    out_.number(pb::DeleteRangeResponse::kDeletedFieldNumber, response.deleted());
    if (request.prev_kv()) {
      write_in_order(pb::DeleteRangeResponse::kPrevKvsFieldNumber,
                     {.keys = {request.key(), request.range_end()}});
    }
    changes_ += static_cast<std::uint32_t>(response.deleted());
  }
  void fill(const pb::TxnRequest& request, const pb::TxnResponse& response) {
    out_.number(pb::TxnResponse::kSucceededFieldNumber, response.succeeded() ? 1 : 0);
    const auto& operations = response.succeeded() ? request.success() : request.failure();
    for (int i = 0; i < std::min(operations.size(), response.responses_size()) && has_room(0);
         ++i) {
      const pb::RequestOp& asked = operations[i];
      const pb::ResponseOp& done = response.responses(i);
      const std::size_t begin = bytes_.size();
      if (done.has_response_range()) fill_nested(asked.request_range(), done.response_range());
      if (done.has_response_put()) fill_nested(asked.request_put(), done.response_put());
      if (done.has_response_txn()) fill_nested(asked.request_txn(), done.response_txn());
      if (done.has_response_delete_range()) {
        fill_nested(asked.request_delete_range(), done.response_delete_range());
      }
      enclose(done.response_case(), begin);
      enclose(pb::TxnResponse::kResponsesFieldNumber, begin);
    }
  }
  template <class Asked, class Outlined>
  void fill_nested(const Asked& request, const Outlined& response) {
    out_.length(Outlined::kHeaderFieldNumber, response.header().ByteSizeLong());
    bytes_ += response.header().SerializeAsString();
    fill(request, response);
  }

  // Makes a field of all bytes from `begin` on.
  void enclose(int field, std::size_t begin) {
    Bytes head;
    FieldWriter{&head}.length(field, bytes_.size() - begin);
    if (has_room(head.size())) bytes_.insert(begin, head);
  }

  const mvcc::Backend& backend_;
  const std::int64_t compacted_;
  const Revision before_;
  const FillLimits limits_;
  std::uint32_t changes_ = 0;
  Bytes bytes_;
  FieldWriter out_{&bytes_};
  std::optional<mvcc::Refusal> refusal_;
};

}  // namespace

// The outline has its own copy of the request. A retry may bring another request under the same
// sequence number, whose permissions no member has checked.
Bytes encode_outline(const Request& request, Revision before, BytesView response) {
  Bytes outline{kOutlineMark, static_cast<char>(request.method)};
  append_number(outline, before.value);
  append_number(outline, static_cast<std::uint32_t>(request.message.size()));
  outline.append(request.message).append(response);
  return outline;
}

bool is_outline(const machine::Answer& answer) {
  return answer.outcome == machine::Outcome::kOk && answer.value &&
         answer.value->starts_with(kOutlineMark);
}

mvcc::Answer<Bytes> fill_outline(const mvcc::Backend& backend, std::int64_t compacted,
                                 BytesView outline, FillLimits limits) {
  if (outline.size() < kOutlineRequestAt) return mvcc::Refusal::kCompacted;
  const BytesView request =
      outline.substr(kOutlineRequestAt, number_at<std::uint32_t>(outline, kOutlineLengthAt));
  const BytesView response = outline.substr(kOutlineRequestAt + request.size());
  const Revision before(number_at<std::uint64_t>(outline, kOutlineRevisionAt));
  Filler filler(backend, compacted, before, limits);
  switch (static_cast<Method>(outline[kOutlineMethodAt])) {
    case Method::kPut: return filler.run<pb::PutRequest, pb::PutResponse>(request, response);
    case Method::kTxn: return filler.run<pb::TxnRequest, pb::TxnResponse>(request, response);
    case Method::kDeleteRange:
      return filler.run<pb::DeleteRangeRequest, pb::DeleteRangeResponse>(request, response);
    default: return mvcc::Refusal::kCompacted;
  }
}

}  // namespace plumbline::etcd
