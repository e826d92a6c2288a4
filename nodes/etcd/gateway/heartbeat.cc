#include "nodes/etcd/gateway/heartbeat.h"

#include <utility>

#include "network/http1/head.h"
#include "nodes/base/marks.h"
#include "nodes/fiber/sync.h"

namespace plumbline::gateway {

// With its defaults, nginx adds no header, but uses HTTP/1.0.
bool comes_through_proxy(const http1::Request& request) {
  const auto has = [&](BytesView name) { return http1::has_header(request.headers, name); };
  return !request.takes_chunks || has("via") || has("forwarded") || has("x-forwarded-for");
}

std::optional<Bytes> Heartbeats::read_or_rest(Yield& yield, http2::ClientCall& call,
                                              http1::WriteBody& write) {
  constexpr Duration kSilenceMax = seconds(20);
  if (std::exchange(due_, Instant::never()) <= clock_.now() && !write(" ")) call.cancel();
  std::optional<Bytes> message = call.read_or_rest(yield);
  if (!yield.rests()) return message;
  due_ = clock_.now() + marks::limit("gateway.early_heartbeat", kSilenceMax, milliseconds(200));
  alarm_.rest_until(yield, due_);
  return message;
}

}  // namespace plumbline::gateway
