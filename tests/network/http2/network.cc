#include "tests/network/http2/network.h"

#include "nodes/base/assert.h"
#include "nodes/fiber/lendable_stream.h"

namespace plumbline::http2::test {
namespace {

const Address kAddress{"n1", 2379};

class ServerNode : public Node {
 public:
  ServerNode(World& world, const ServerOptions& options, const Network::AddMethods& add_methods)
      : server(world, options), threads(world.connection_threads) {
    server.add(kGreeting, shout);
    add_methods(world, server);
    const auto clients = std::make_shared<Clients>(Clients::Limits(), TakeNotice());
    world.tasks.spawn("accept", [this, &world, clients](Yield& yield) {
      const std::unique_ptr<Listener> listener = std::move(*world.streams.listen(kAddress));
      while (Result<std::unique_ptr<Stream>> stream = listener->accept(yield)) {
        server.serve(LendableStream::wrap(world, std::move(*stream)), {}, clients->admit());
      }
    });
  }

  Server server;
  const ConnectionThreads* threads;
};

class ClientNode : public Node {
 public:
  ClientNode(World& world, std::vector<Network::Task> tasks, std::size_t& running) {
    for (Network::Task& task : tasks) {
      world.tasks.spawn("client", [&world, &running, task = std::move(task)](Yield& yield) {
        Client client(world, kAddress);
        if (world.connection_threads != nullptr) client.call(yield, kGreeting, "");
        task(yield, world, client);
        --running;
      });
    }
  }
};

}  // namespace

Network::Network(AddMethods add_methods, sim::Options options, ServerOptions server)
    : simulation(std::move(options)) {
  simulation.add_node(kServer, "n1", [=](World& world) {
    return std::make_unique<ServerNode>(world, server, add_methods);
  });
  simulation.start(kServer);
  simulation.add_node(kClient, "n2", [this](World& world) {
    return std::make_unique<ClientNode>(world, tasks_, running_);
  });
}

bool Network::run(std::vector<Task> tasks) {
  running_ = tasks.size();
  tasks_ = std::move(tasks);
  simulation.start(kClient);
  simulation.run_until([&] { return running_ == 0; }, simulation.now() + seconds(3'600));
  return running_ == 0;
}

Server& Network::server() { return dynamic_cast<ServerNode&>(*simulation.node(kServer)).server; }

std::size_t Network::connections_on_threads() {
  const ConnectionThreads* const threads =
      dynamic_cast<ServerNode&>(*simulation.node(kServer)).threads;
  std::size_t connections = 0;
  for (ThreadNumber thread = 1; threads != nullptr && thread <= threads->count(); ++thread)
    connections += threads->connections_of(thread);
  return connections;
}

GrpcStatus shout(Yield& yield, ServerCall call) {
  while (std::optional<Bytes> message = call.read(yield)) {
    for (char& c : *message) {
      if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
    }
    call.write(yield, std::move(*message));
  }
  return {};
}

}  // namespace plumbline::http2::test
