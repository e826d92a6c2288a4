#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "network/http2/client.h"
#include "real/asio/asio_world.h"
#include "real/asio/loop.h"
#include "tests/bench/measure.h"

namespace plumbline::bench {

inline constexpr Duration kCallMax = seconds(30);

// Another value at each call. Its second half repeats the first, which is random, so that it
// compresses to about half.
Bytes make_value(std::size_t size);

// The file of a certificate that all clients and servers present and trust. That of its key has
// the further suffix ".key".
const std::string& shared_certificate();

// The world of a benchmark's clients. They run in this thread, while one of the methods waits.
class StoreClients {
 public:
  // With `tls` they use shared_certificate().
  explicit StoreClients(bool tls = false);
  ~StoreClients();

  void pass(double seconds);
  // Ends the program if `what` is not done in time.
  void wait_until(const std::string& what, UniqueFunction<bool()> is_done,
                  Duration limit = seconds(1800));
  // Runs one task to its end.
  void run(const std::string& what, const std::function<void(Yield&)>& task);
  // Makes one gRPC call, for example of "/etcdserverpb.KV/Range".
  http2::Reply call(const Address& server, const std::string& method, Bytes request);

  // Repeats an attempt until it succeeds, because a server may be overloaded or elect a leader.
  // Returns false after `seconds_max` without success.
  template <class Attempt>
  [[nodiscard]] bool retry(Yield& yield, const Attempt& attempt, double seconds_max = 60) {
    for (const auto begun = Steady::now(); !attempt();) {
      if (seconds_since(begun) > seconds_max) return false;
      world().tasks.sleep_until(yield, world().clock.now() + milliseconds(10));
    }
    return true;
  }

  World& world() { return tls_ ? world_->tls_world() : world_->world(); }

 private:
  const bool tls_;
  real::EventLoop loop_;
  trace::NullSink silent_;
  std::unique_ptr<real::AsioWorld> world_;
};

// Clients that each do one operation after the other, and the latencies of these operations.
class Load {
 public:
  // Returns whether it has succeeded. The operations of all clients are numbered together, from 0.
  using Operation = std::function<bool(Yield&, std::uint64_t number)>;
  // Returns the operation of one client, which can own a connection.
  using MakeClient = std::function<Operation(std::size_t client)>;
  enum class OnFailure {
    kRetry,  // The latency includes all attempts. After a minute of them, the program ends.
    kSkip,   // The operation is not measured.
  };
  static constexpr std::uint64_t kEndless = UINT64_MAX;

  Load(StoreClients& clients, std::size_t count, std::uint64_t operations, const MakeClient& make,
       OnFailure on_failure = OnFailure::kRetry);
  // Each client has a copy of `operation`.
  Load(StoreClients& clients, std::size_t count, std::uint64_t operations,
       const Operation& operation);
  ~Load() { stop(); }

  // Returns when each client has done an operation, and so is connected.
  void wait_until_all_have_begun();
  // Returns when `count` operations have been measured since the last take().
  void wait_for(std::uint64_t count);
  // Waits for all operations. Returns the milliseconds since the constructor.
  double finish();
  // Waits only for the operations that have begun.
  void stop();

  // Milliseconds of each operation that has ended since the last take(), in ascending order.
  std::vector<double> take();
  std::uint64_t failures() const { return failures_; }

 private:
  void run_client(Yield& yield, const Operation& operation, OnFailure on_failure);

  StoreClients& clients_;
  const Steady::time_point begun_ = Steady::now();
  std::size_t running_;
  std::size_t connected_ = 0;
  std::uint64_t operations_;
  std::uint64_t next_ = 0;
  std::uint64_t failures_ = 0;
  std::vector<double> latencies_;
};

}  // namespace plumbline::bench
