#pragma once

#include <functional>
#include <memory>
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
  // With `tls` they accept any certificate.
  explicit StoreClients(bool tls = false);
  ~StoreClients();

  // One call, for example of "/etcdserverpb.KV/Range", while nothing else happens.
  http2::Reply call(const Address& server, const std::string& method, Bytes request);
  // Runs the clients of loads.
  void pass(double seconds);
  World& world() { return tls_ ? world_->tls_world() : world_->world(); }

 private:
  friend class Load;

  const bool tls_;
  real::EventLoop loop_;
  trace::NullSink silent_;
  std::unique_ptr<real::AsioWorld> world_;
};

// Clients that do one operation after the other. Each has a connection of its own. It repeats a
// call that fails, because the server may have too much to do or elect a leader. After a minute
// without success, the program ends.
class Load {
 public:
  // Returns the response.
  using Call = std::function<Bytes(const char* method, const Bytes& request)>;
  // Does the next operation of any client; false when there are no more.
  using Operation = std::function<bool(const Call&)>;

  // Client i uses the server i modulo the number of servers.
  Load(StoreClients& clients, const std::vector<Address>& servers, std::uint32_t count,
       Operation operation);
  // Waits until the last operations have ended.
  ~Load();

  // Returns when each client has done an operation, and so is connected.
  void wait_until_all_have_begun();
  // Returns when this number of operations has ended since the last take().
  void finish(std::uint64_t count);
  // Milliseconds of each operation that has ended since the last take(), in ascending order.
  std::vector<double> take();

 private:
  void run(Yield& yield, const Address& server);

  StoreClients& clients_;
  const Operation operation_;
  std::vector<double> latencies_;
  std::uint32_t running_ = 0;
  std::uint32_t begun_ = 0;
  bool stop_ = false;
};

}  // namespace plumbline::bench
