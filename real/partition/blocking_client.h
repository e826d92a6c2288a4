#pragma once

#include <functional>
#include <memory>
#include <thread>
#include <type_traits>

#include "nodes/partition/client/client.h"
#include "real/asio/loop.h"

namespace plumbline::real {
class AsioWorld;
}

namespace plumbline::partition {

// A Client for code that does not run in a fiber. It keeps its connections in a thread of its own,
// and several threads may call it at a time.
class BlockingClient {
 public:
  // `timeout` limits each call with all its retries. REQUIRES: there is a server.
  explicit BlockingClient(Client::Options options, Duration timeout = seconds(5));
  // REQUIRES: all calls have returned.
  ~BlockingClient();

  // Calls a method of Client, and supplies its first and last argument:
  //
  //   const Outcome outcome = client.call(&Client::get, "shape");
  template <class Method, class... Arguments>
  auto call(Method method, const Arguments&... arguments) {
    std::invoke_result_t<Method, Client&, Yield&, const Arguments&..., Instant> result;
    run([&](Yield& yield, Instant deadline) {
      result = (client_.*method)(yield, arguments..., deadline);
    });
    return result;
  }

 private:
  void run(const std::function<void(Yield&, Instant deadline)>& task);

  const Duration timeout_;
  trace::NullSink silent_;
  real::EventLoop loop_;
  std::unique_ptr<real::AsioWorld> asio_;
  Client client_;
  std::jthread thread_;
};

}  // namespace plumbline::partition
