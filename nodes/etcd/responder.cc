#include "nodes/etcd/responder.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "network/etcd/admin.pb.h"
#include "nodes/etcd/convert.h"
#include "nodes/etcd/range_response.h"
#include "nodes/etcd/response.h"

namespace plumbline::etcd {
namespace {

// Responses up to this size need no share: the limits of connections bound them.
constexpr std::uint64_t kShortResponseBytes = 64 << 10;
constexpr std::uint64_t kShareGrowth = 16;
constexpr std::uint64_t kStreamPageBytes = 256 << 10;
constexpr Duration kShareWithin = seconds(7);
constexpr Duration kLookForShareEvery = milliseconds(10);

Executor::Answer no_share() { return {.status = failure_of({.how = replica::Ended::kOverloaded})}; }

}  // namespace

// The memory of one response.
class Responder::Share {
 public:
  Share(const Responder& owner, const http2::Call& call)
      : world_(owner.world_), call_(call), all_(owner.bytes_), used_(owner.used_) {}
  ~Share() { resize(0); }
  Share(const Share&) = delete;
  Share& operator=(const Share&) = delete;

  // It holds nothing while it waits, so two shares never wait for each other. False: the others
  // have not left this much in time.
  bool take(Yield& yield, std::uint64_t bytes) {
    resize(0);
    const Instant limit = world_.clock.now() + kShareWithin;
    while (all_ != 0 && *used_ + bytes > all_) {
      if (call_.over() || world_.clock.now() >= limit) return false;
      world_.tasks.sleep_until(yield, world_.clock.now() + kLookForShareEvery);
    }
    resize(bytes);
    return true;
  }
  void resize(std::uint64_t bytes) { *used_ = *used_ - std::exchange(bytes_, bytes) + bytes; }

  // Sends the response, and keeps its memory until the client has taken it.
  bool send(Yield& yield, http2::Call& call, Bytes response) {
    if (bytes_ != 0) resize(response.size());
    const bool sent = call.write(yield, std::move(response));
    if (bytes_ != 0) call.wait_until_writable(yield);
    return sent;
  }

 private:
  World& world_;
  const http2::Call& call_;
  const std::uint64_t all_;
  std::shared_ptr<std::uint64_t> used_;
  std::uint64_t bytes_ = 0;
};

Responder::Responder(World& world, const replica::Group& group, std::uint64_t bytes)
    : world_(world), group_(group), bytes_(bytes) {}

http2::GrpcStatus Responder::respond(Yield& yield, http2::ServerCall& call, const Request& request,
                                     const Ask& ask) {
  const bool is_limited =
      request.method == Method::kRange ||
      (bytes_ != 0 && request.method == Method::kTxn && review(request).read_only);
  Share share(*this, call);
  Executor::Answer answer =
      is_limited ? read_whole(yield, share, request.message, ask) : ask(request.message);
  if (!answer.status.ok()) return answer.status;
  // The order of fields does not matter, and this one needs no copy of the others.
  answer.response += header_at(group_, answer.revision);
  share.send(yield, call, std::move(answer.response));
  return {};
}

Executor::Answer Responder::read_whole(Yield& yield, Share& share, BytesView message,
                                       const Ask& ask) {
  if (bytes_ == 0) return ask(message);
  const std::uint64_t most = std::min(bytes_ / 2, kResponseBytesMax);
  for (std::uint64_t bytes = std::min(kShortResponseBytes, most);;) {
    Executor::Answer answer = ask(with_read_limit(message, bytes, /*ends_early=*/false));
    if (answer.status.ok() || answer.status != grpc_status(mvcc::Refusal::kResponseTooLarge)) {
      return answer;
    }
    if (bytes == most) {
      answer.status.message += ": it needs more than the " + std::to_string(most >> 10) +
                               " KiB that --memory-mib-max allows for one; read the keys in pages"
                               " with a limit, or with RangeStream";
      return answer;
    }
    bytes = std::min(kShareGrowth * bytes, most);
    if (!share.take(yield, bytes)) return no_share();
  }
}

Executor::Answer Responder::read_page(Yield& yield, Share& share, BytesView message,
                                      const Ask& ask) {
  const std::uint64_t bytes = std::min(kStreamPageBytes, bytes_ == 0 ? UINT64_MAX : bytes_ / 2);
  if (!share.take(yield, bytes)) return no_share();
  return ask(with_read_limit(message, bytes, /*ends_early=*/true));
}

// Merged, the parts are the response of KV.Range. Only the last has the header, `more` and `count`.
http2::GrpcStatus Responder::stream(Yield& yield, http2::ServerCall& call, BytesView message,
                                    const Ask& ask) {
  etcdserverpb::RangeRequest rest;
  if (!rest.ParseFromArray(message.data(), static_cast<int>(message.size()))) {
    return {http2::GrpcCode::kInternal, "the request is no message of its method"};
  }
  const bool has_pages = from_wire(etcdserverpb::RangeRequest(rest)).in_order_of_keys();
  Share share(*this, call);
  Revision revision;  // of the store at the first page
  std::int64_t count = 0;
  for (bool is_last = false; !is_last;) {
    Executor::Answer answer = has_pages ? read_page(yield, share, rest.SerializeAsString(), ask)
                                        : read_whole(yield, share, message, ask);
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
    if (!share.send(yield, call, std::move(bytes))) break;
  }
  return {};
}

}  // namespace plumbline::etcd
