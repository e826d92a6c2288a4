#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "network/http2/client.h"
#include "real/asio/asio_world.h"
#include "real/asio/loop.h"
#include "tests/bench/measure.h"

namespace plumbline::bench {

// Clients of a store that speaks etcd's API. All run in this thread.
class StoreClients {
 public:
  StoreClients();
  ~StoreClients();

  // One call, for example of "/etcdserverpb.KV/Range", while nothing else happens.
  http2::Reply call(const Address& server, const std::string& method, Bytes request);
  // Runs the clients of loads.
  void pass(double seconds);
  World& world() { return world_->world(); }

 private:
  friend class Load;

  real::EventLoop loop_;
  trace::NullSink silent_;
  std::unique_ptr<real::AsioWorld> world_;
};

// Clients that call the same method again and again. Each has a connection of its own, and sends a
// request when the previous one was answered. It repeats a call that fails, because the server may
// have too much to do or elect a leader. After a minute without success, the program ends.
class Load {
 public:
  // Makes the next request of any client; nothing when there are no more.
  using Next = std::function<std::optional<Bytes>()>;

  // Client i uses the server i modulo the number of servers.
  Load(StoreClients& clients, const std::vector<Address>& servers, std::uint32_t count,
       std::string method, Next next);
  // Waits until the last calls have ended.
  ~Load();

  // Returns when so many calls have ended since the last take().
  void finish_calls(std::uint64_t count);
  // Milliseconds of each call that has ended since the last take(), in ascending order.
  std::vector<double> take();

 private:
  void run(Yield& yield, const Address& server);

  StoreClients& clients_;
  const std::string method_;
  const Next next_;
  std::vector<double> latencies_;
  std::uint32_t running_ = 0;
  bool stop_ = false;
};

}  // namespace plumbline::bench
