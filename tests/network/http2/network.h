#pragma once

#include <functional>
#include <memory>
#include <string>

#include "network/http2/client.h"
#include "network/http2/server.h"
#include "sim/world.h"

namespace plumbline::http2::test {

inline constexpr NodeId kServer(1);
inline constexpr NodeId kClient(2);
// A connection moves to a connection thread only after an answer. So if the nodes have such
// threads, each client first calls this method.
inline constexpr char kGreeting[] = "/Greet";

// A simulated server and, on another node, tasks that call it.
class Network {
 public:
  using Task = std::function<void(Yield&, World&, Client&)>;
  using AddMethods = std::function<void(World&, Server&)>;

  explicit Network(AddMethods add_methods, sim::Options options = {}, ServerOptions server = {});

  // Once: runs each of the tasks with a client of its own until all have ended. False when that
  // takes longer than a simulated hour.
  bool run(std::vector<Task> tasks);
  bool run(Task task) { return run(std::vector<Task>{std::move(task)}); }

  Server& server();
  std::size_t connections_on_threads();

 private:
  std::vector<Task> tasks_;
  std::size_t running_ = 0;

 public:
  sim::Simulation simulation;
};

// Answers each message with the same, in capitals where there are letters.
GrpcStatus shout(Yield& yield, ServerCall call);

}  // namespace plumbline::http2::test
