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

// With its tag and length.
std::size_t write_key_field(Bytes* into, int field, BytesView key, const mvcc::KeyScan& scan,
                            bool keys_only) {
  FieldWriter measured;
  write_key_value(measured, key, scan, keys_only);
  FieldWriter out{into};
  out.length(field, measured.size);
  if (into == nullptr) return out.size + measured.size;
  write_key_value(out, key, scan, keys_only);
  return out.size;
}

}  // namespace

// Walks through a request and its outlined response together. It counts their changes, so each
// operation reads the state that it met when it was applied.
class ResponsePlanner {
 public:
  // With `sorts_at_once`, each sorted range must fit into the memory of the limits.
  ResponsePlanner(const mvcc::Backend& backend, std::int64_t compacted, FillLimits limits,
                  bool sorts_at_once)
      : backend_(backend), compacted_(compacted), limits_(limits), sorts_at_once_(sorts_at_once) {}

  mvcc::Answer<OutlinedResponse> run(BytesView outline) {
    if (outline.size() < kOutlineRequestAt) return mvcc::Refusal::kCompacted;
    const BytesView request =
        outline.substr(kOutlineRequestAt, number_at<std::uint32_t>(outline, kOutlineLengthAt));
    const BytesView response = outline.substr(kOutlineRequestAt + request.size());
    before_ = Revision(number_at<std::uint64_t>(outline, kOutlineRevisionAt));
    switch (static_cast<Method>(outline[kOutlineMethodAt])) {
      case Method::kRange: return run<pb::RangeRequest, pb::RangeResponse>(request, response);
      case Method::kPut: return run<pb::PutRequest, pb::PutResponse>(request, response);
      case Method::kTxn: return run<pb::TxnRequest, pb::TxnResponse>(request, response);
      case Method::kDeleteRange:
        return run<pb::DeleteRangeRequest, pb::DeleteRangeResponse>(request, response);
      default: return mvcc::Refusal::kCompacted;
    }
  }

 private:
  template <class Asked, class Outlined>
  mvcc::Answer<OutlinedResponse> run(BytesView request, BytesView response) {
    Asked asked;
    Outlined outlined;
    if (!asked.ParseFromArray(request.data(), static_cast<int>(request.size())) ||
        !outlined.ParseFromArray(response.data(), static_cast<int>(response.size()))) {
      return mvcc::Refusal::kCompacted;
    }
    planned_.parts_.emplace_back();
    fill(asked, outlined);
    if (!has_room()) return *refusal_;
    return std::move(planned_);
  }

  bool has_room() {
    if (!refusal_ && planned_.size_ > limits_.response_bytes) {
      refusal_ = mvcc::Refusal::kResponseTooLarge;
    }
    return !refusal_;
  }

  // The last part has no keys yet, so these bytes follow all others.
  void add_bytes(BytesView bytes) {
    planned_.parts_.back().before += bytes;
    planned_.size_ += bytes.size();
  }
  void add_number(int field, std::uint64_t number) {
    Bytes bytes;
    FieldWriter{&bytes}.number(field, number);
    add_bytes(bytes);
  }

  mvcc::Selection select(const mvcc::RangeRequest& range) {
    const Revision at = range.revision > 0 ? Revision(range.revision) : before_;
    if (mvcc::number_of(at) < compacted_) refusal_ = mvcc::Refusal::kCompacted;
    if (range.revision > 0 || changes_ == 0) return {range, at};
    return {range, before_.next(), changes_ - 1};
  }

  // Returns whether the limit of the range has cut off keys.
  bool add_keys(int field, const mvcc::RangeRequest& range) {
    mvcc::Selection keys = select(range);
    if (!range.in_order_of_keys()) add_sorting(keys);
    mvcc::Selection measured = keys.in_any_order();
    measured.visit(backend_, limits_.memory_bytes, [&](BytesView key, const mvcc::KeyScan& scan) {
      const std::uint64_t bytes = write_key_field(nullptr, field, key, scan, range.keys_only);
      planned_.size_ += bytes;
      planned_.longest_key_ = std::max(planned_.longest_key_, bytes);
      return has_room();
    });
    planned_.parts_.back().keys = std::move(keys);
    planned_.parts_.back().field = field;
    planned_.parts_.emplace_back();
    return measured.has_more();
  }

  void add_sorting(const mvcc::Selection& keys) {
    planned_.sorts_ = true;
    if (!sorts_at_once_) return;
    const std::uint64_t left =
        limits_.memory_bytes - std::min(limits_.memory_bytes, planned_.size_);
    mvcc::RangeResponse sorted;
    if (read_sorted(keys.range(), keys.scan_of(backend_, keys.range().keys), left, sorted) > left)
      refusal_ = mvcc::Refusal::kResponseTooLarge;
  }

  void fill(const pb::RangeRequest& request, const pb::RangeResponse& response) {
    const mvcc::RangeRequest range = etcd::from_wire(pb::RangeRequest(request));
    const bool more = !range.count_only && add_keys(pb::RangeResponse::kKvsFieldNumber, range);
    add_number(pb::RangeResponse::kMoreFieldNumber, more ? 1 : 0);
    add_number(pb::RangeResponse::kCountFieldNumber, response.count());
  }
  void fill(const pb::PutRequest& request, const pb::PutResponse& /*response*/) {
    if (request.prev_kv()) {
      add_keys(pb::PutResponse::kPrevKvFieldNumber, {.keys = {request.key(), {}}});
    }
    ++changes_;
  }
  void fill(const pb::DeleteRangeRequest& request, const pb::DeleteRangeResponse& response) {
    add_number(pb::DeleteRangeResponse::kDeletedFieldNumber, response.deleted());
    if (request.prev_kv()) {
      add_keys(pb::DeleteRangeResponse::kPrevKvsFieldNumber,
               {.keys = {request.key(), request.range_end()}});
    }
    changes_ += static_cast<std::uint32_t>(response.deleted());
  }
  void fill(const pb::TxnRequest& request, const pb::TxnResponse& response) {
    add_number(pb::TxnResponse::kSucceededFieldNumber, response.succeeded() ? 1 : 0);
    const auto& operations = response.succeeded() ? request.success() : request.failure();
    for (int i = 0; i < std::min(operations.size(), response.responses_size()) && has_room(); ++i) {
      const pb::RequestOp& asked = operations[i];
      const pb::ResponseOp& done = response.responses(i);
      const std::size_t part = planned_.parts_.size();
      const std::uint64_t begin = planned_.size_;
      planned_.parts_.emplace_back();
      if (done.has_response_range()) fill_nested(asked.request_range(), done.response_range());
      if (done.has_response_put()) fill_nested(asked.request_put(), done.response_put());
      if (done.has_response_txn()) fill_nested(asked.request_txn(), done.response_txn());
      if (done.has_response_delete_range()) {
        fill_nested(asked.request_delete_range(), done.response_delete_range());
      }
      enclose(done.response_case(), part, begin);
      enclose(pb::TxnResponse::kResponsesFieldNumber, part, begin);
    }
  }
  template <class Asked, class Outlined>
  void fill_nested(const Asked& request, const Outlined& response) {
    Bytes header;
    gateway::append_bytes(header, Outlined::kHeaderFieldNumber,
                          response.header().SerializeAsString());
    add_bytes(header);
    fill(request, response);
  }

  // Makes a field of all from this part on, which is at the position `begin`.
  void enclose(int field, std::size_t part, std::uint64_t begin) {
    Bytes head;
    FieldWriter{&head}.length(field, planned_.size_ - begin);
    planned_.parts_[part].before.insert(0, head);
    planned_.size_ += head.size();
  }

  const mvcc::Backend& backend_;
  const std::int64_t compacted_;
  const FillLimits limits_;
  const bool sorts_at_once_;
  Revision before_;
  std::uint32_t changes_ = 0;
  OutlinedResponse planned_;
  std::optional<mvcc::Refusal> refusal_;
};

mvcc::Answer<OutlinedResponse> OutlinedResponse::plan(const mvcc::Backend& backend,
                                                      std::int64_t compacted, BytesView outline,
                                                      std::uint64_t bytes_max,
                                                      std::uint64_t sort_bytes) {
  return ResponsePlanner(backend, compacted, {bytes_max, sort_bytes}, false).run(outline);
}

Bytes OutlinedResponse::read(const mvcc::Backend& backend, std::uint64_t bytes,
                             std::uint64_t sort_bytes) {
  Bytes piece;
  // Room that is never written takes no memory.
  piece.reserve(std::min(size_, std::max(bytes, longest_key_)) + kAfterKeysBytes);
  for (bool has_key = false; !is_done(); ++next_) {
    Part& part = parts_[next_];
    piece += std::exchange(part.before, {});
    if (!part.keys) continue;
    const bool keys_only = part.keys->range().keys_only;
    part.keys->visit(backend, sort_bytes, [&](BytesView key, const mvcc::KeyScan& scan) {
      const std::size_t size = write_key_field(nullptr, part.field, key, scan, keys_only);
      if (std::exchange(has_key, true) && piece.size() + size > bytes) return false;
      write_key_field(&piece, part.field, key, scan, keys_only);
      return true;
    });
    if (!part.keys->is_done()) break;
  }
  return piece;
}

std::uint64_t OutlinedResponse::run_bytes() const {
  return is_done() || !parts_[next_].keys ? 0 : parts_[next_].keys->run_bytes();
}

void OutlinedResponse::forget_run() {
  if (!is_done() && parts_[next_].keys) parts_[next_].keys->forget_run();
}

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
  auto planned = ResponsePlanner(backend, compacted, limits, true).run(outline);
  if (const auto* const refusal = std::get_if<mvcc::Refusal>(&planned)) return *refusal;
  auto& response = std::get<OutlinedResponse>(planned);
  return response.read(backend, response.size(), limits.memory_bytes);
}

}  // namespace plumbline::etcd
