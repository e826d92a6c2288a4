#include "nodes/etcd/responder.h"

#include <algorithm>
#include <utility>

#include "network/etcd/admin.pb.h"
#include "nodes/base/marks.h"
#include "nodes/etcd/convert.h"
#include "nodes/etcd/field_writer.h"
#include "nodes/etcd/range_response.h"
#include "nodes/etcd/response.h"
#include "nodes/fiber/read_in_room.h"

namespace plumbline::etcd {
namespace {

// With its header, such a response may use the reserve of the budget.
constexpr std::uint64_t kShortResponseBytes = MemoryBudget::kSmallBytes - kAfterKeysBytes;
constexpr std::uint64_t kStreamPageBytes = 256 << 10;

Executor::Answer ask_in_room(Yield& yield, World& world, BytesView message,
                             const Responder::Ask& ask) {
  Room room;
  Executor::Answer answer = read_in_room(
      yield, world, room, [&] { return ask(message); },
      [](const Executor::Answer& read) { return read.response.size() + kAfterKeysBytes; });
  answer.room = std::move(room);
  return answer;
}

// While a large budget is mostly free, one attempt suffices for most ranges. Otherwise null.
Room take_ample_room(MemoryBudget& budget) {
  const std::size_t share = budget.share(MemoryUse::kAnswer);
  const std::size_t bytes = share / 128;
  const bool is_ample =
      budget.limit() != 0 && bytes > kShortResponseBytes && budget.held() < share / 4;
  return is_ample ? budget.try_take(MemoryUse::kAnswer, bytes) : nullptr;
}

bool exceeds_limit(const Executor::Answer& answer) {
  return !answer.status.ok() && answer.status == grpc_status(mvcc::Refusal::kResponseTooLarge);
}

}  // namespace

Responder::Responder(World& world, replica::Group& group, std::uint64_t bytes)
    : world_(world), group_(group), long_(world, group, bytes) {}

http2::GrpcStatus Responder::respond(Yield& yield, http2::ServerCall& call, const Request& request,
                                     const Ask& ask) {
  const bool is_limited = request.method == Method::kRange ||
                          (request.method == Method::kTxn && review(request).read_only);
  Executor::Answer answer = is_limited ? read_short(yield, request.message, ask)
                            : request.method == Method::kLeaseLeases
                                ? ask_in_room(yield, world_, request.message, ask)
                                : ask(request.message);
  if (is_limited ? exceeds_limit(answer) : static_cast<bool>(answer.index))
    return long_.send(yield, call, request, std::move(answer), /*is_stream=*/false);
  if (!answer.status.ok()) return answer.status;
  // The order of fields does not matter, and this one needs no copy of the others.
  answer.response += header_at(group_, answer.revision);
  call.write(yield, std::move(answer.response), std::move(answer.room));
  return {};
}

Executor::Answer Responder::read_short(Yield& yield, BytesView message, const Ask& ask) {
  Room room = take_ample_room(*memory_of(world_));
  const std::uint64_t bytes =
      std::min<std::uint64_t>(room ? room->bytes() : kShortResponseBytes, long_.whole_bytes_max());
  const Bytes limited = with_read_limit(message, marks::limit("etcd.short_read_limit", bytes, 1),
                                        /*ends_early=*/false);
  if (!room) return ask_in_room(yield, world_, limited, ask);
  Executor::Answer answer = ask(limited);
  if (answer.status.ok()) answer.room = std::move(room);
  return answer;
}

// A page has at least one key, so it may exceed its limit.
Executor::Answer Responder::read_page(Yield& yield, http2::Call& call, BytesView message,
                                      const Ask& ask) {
  const std::uint64_t bytes = std::min(
      marks::unusual("etcd.short_range_page") ? 1 : kStreamPageBytes, long_.whole_bytes_max());
  marks::may_stall(yield, "etcd.range_page");
  call.wait_until_writable(yield);
  return ask_in_room(yield, world_, with_read_limit(message, bytes, /*ends_early=*/true), ask);
}

// Merged, the parts are the response of KV.Range. Only the last has the header, `more` and `count`.
http2::GrpcStatus Responder::stream(Yield& yield, http2::ServerCall& call, const Request& request,
                                    const Ask& ask) {
  const BytesView message = request.message;
  etcdserverpb::RangeRequest rest;
  if (!rest.ParseFromArray(message.data(), static_cast<int>(message.size()))) {
    return http2::malformed_request();
  }
  const bool has_pages = from_wire(etcdserverpb::RangeRequest(rest)).in_order_of_keys();
  Revision revision;  // of the store at the first page
  std::int64_t count = 0;
  for (bool is_last = false; !is_last;) {
    Executor::Answer answer = has_pages ? read_page(yield, call, rest.SerializeAsString(), ask)
                                        : read_short(yield, message, ask);
    if (exceeds_limit(answer))
      return long_.send(yield, call, request, std::move(answer), /*is_stream=*/true);
    if (!answer.status.ok()) return answer.status;
    etcdserverpb::RangeStreamResponse part;
    etcdserverpb::RangeResponse& page = *part.mutable_range_response();
    PLUMB_ASSERT(page.ParseFromString(std::exchange(answer.response, {})));
    if (!revision) {
      revision = answer.revision;
      count = page.count();
      if (rest.revision() <= 0) rest.set_revision(mvcc::number_of(revision));
      rest.set_serializable(true);  // this member has that revision now
    }
    is_last = !has_pages || !page.more() || page.kvs_size() == rest.limit();
    page.set_count(is_last ? count : 0);
    if (is_last) {
      PLUMB_ASSERT(page.MergeFromString(header_at(group_, revision)));
    } else {
      page.clear_more();
      rest.set_key(page.kvs(page.kvs_size() - 1).key() + '\0');
      if (rest.limit() > 0) rest.set_limit(rest.limit() - page.kvs_size());
    }
    Bytes bytes = std::exchange(part, {}).SerializeAsString();
    if (!call.write(yield, std::move(bytes), std::move(answer.room))) break;
  }
  return {};
}

}  // namespace plumbline::etcd
