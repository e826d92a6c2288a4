#pragma once

#include <memory>
#include <optional>

#include "network/http1/message.h"
#include "network/http2/client.h"
#include "nodes/world/world.h"

// A proxy ends a stream that is silent, as nginx does after 60 s. JSON permits spaces before the
// next response, so those keep it open. Clients without a proxy get only the bytes that etcd sends.
namespace plumbline::gateway {

bool comes_through_proxy(const http1::Request& request);

class Heartbeats {
 public:
  explicit Heartbeats(World& world) : clock_(world.clock), alarm_(world.tasks) {}

  // As call.read_or_rest(), but writes a space after every 20 s. Cancels the call if that fails.
  std::optional<Bytes> read_or_rest(Yield& yield, http2::ClientCall& call, http1::WriteBody& write);

 private:
  const Clock& clock_;
  fiber::Alarm alarm_;
  Instant due_ = Instant::never();
};

}  // namespace plumbline::gateway
