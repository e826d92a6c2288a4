// A gRPC server on loopback, for clients that are not ours. It prints its port. After SIGTERM it
// ends when its last connection has.

#include <signal.h>

#include <cstdio>

#include "network/http2/server.h"
#include "real/asio/address.h"
#include "real/asio/asio_world.h"
#include "real/asio/loop.h"

namespace plumbline::http2 {
namespace {

void add_methods(Server& server) {
  server.add("/test.Test/Echo", [](Yield& yield, ServerCall call) -> GrpcStatus {
    if (const std::string* const token = find(call.metadata(), "token")) {
      return {GrpcCode::kUnauthenticated, "token was " + *token};
    }
    while (std::optional<Bytes> message = call.read(yield)) {
      call.write(yield, std::move(*message));
    }
    return {};
  });
  server.add("/test.Test/Refuse", [](Yield& yield, ServerCall call) -> GrpcStatus {
    const std::optional<Bytes> text = call.read(yield);
    return {GrpcCode::kOutOfRange, text.value_or("")};
  });
  server.add("/test.Test/Wait", [](Yield& yield, ServerCall call) -> GrpcStatus {
    call.wait_until_over(yield);
    std::printf("over\n");
    std::fflush(stdout);
    return {};
  });
  // A hundred messages of as many bytes as the request asks for.
  server.add("/test.Test/Pour", [](Yield& yield, ServerCall call) -> GrpcStatus {
    const std::optional<Bytes> size = call.read(yield);
    for (int i = 0; i < 100; ++i) call.write(yield, Bytes(std::stoul(size.value_or("0")), 'x'));
    return {};
  });
}

class ServerNode : public Node {
 public:
  explicit ServerNode(World& world) : server_(world) {
    add_methods(server_);
    world.tasks.spawn("accept", [this, &world](Yield& yield) {
      const std::unique_ptr<Listener> listener = std::move(*world.streams.listen({"127.0.0.1", 0}));
      std::printf("%d\n", real::local_address(*listener).port);
      std::fflush(stdout);
      while (Result<std::unique_ptr<Stream>> stream = listener->accept(yield)) {
        server_.serve(std::move(*stream));
      }
    });
  }
  void shut_down() { server_.shut_down(); }
  bool closed() const { return server_.connections() == 0; }

 private:
  Server server_;
};

int run() {
  real::EventLoop loop;
  trace::NullSink sink;
  const auto world = std::move(*real::AsioWorld::open(loop, {.self = NodeId(1)}, sink));
  world->start([](World& ports) { return std::make_unique<ServerNode>(ports); });
  auto& node = dynamic_cast<ServerNode&>(*world->node());
  bool stopping = false;
  loop.on_signals({SIGTERM}, [&](int) {
    stopping = true;
    node.shut_down();
  });
  const bool ended = loop.run_until([&] { return stopping && node.closed(); }, seconds(600));
  world->stop();
  return ended ? 0 : 1;
}

}  // namespace
}  // namespace plumbline::http2

int main() { return plumbline::http2::run(); }
