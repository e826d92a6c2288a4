#include "nodes/etcd/gateway/heartbeat.h"

#include <utility>

#include "network/http1/head.h"
#include "nodes/fiber/sync.h"

namespace plumbline::gateway {

// With its defaults, nginx adds no header, but uses HTTP/1.0.
bool comes_through_proxy(const http1::Request& request) {
  const auto has = [&](BytesView name) { return http1::has_header(request.headers, name); };
  return !request.takes_chunks || has("via") || has("forwarded") || has("x-forwarded-for");
}

std::optional<Bytes> read_with_heartbeats(Yield& yield, World& world,
                                          const std::shared_ptr<http2::ClientCall>& call,
                                          http1::WriteBody& write) {
  constexpr Duration kSilenceMax = seconds(20);
  struct Reading {
    std::optional<Bytes> message;
    fiber::Event done;
  };
  // Only the caller's fiber may write, and a read has no time limit.
  const auto reading = std::make_shared<Reading>();
  world.tasks.spawn("gateway.read", [call, reading](Yield& own) {
    reading->message = call->read(own);
    reading->done.set();
  });
  while (!reading->done.wait_until(yield, world.tasks, world.clock.now() + kSilenceMax)) {
    if (!write(" ")) call->cancel();
  }
  return std::move(reading->message);
}

}  // namespace plumbline::gateway
