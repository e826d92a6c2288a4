#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "nodes/partition/options.h"
#include "nodes/world/notice.h"
#include "real/asio/loop.h"

namespace plumbline::partition {

class Node;

struct ServerOptions {
  struct Member {
    // The node listens at these addresses, and others reach it there. No port may be 0.
    Address peers;
    Address data;
    Address control;
    // Zero for the nodes that create the store. A later node has the replica number that
    // `plumbctl members add` prints.
    std::uint32_t joins_as = 0;
  };

  std::uint32_t node = 0;
  std::string data;           // the data directory, which is created if it is missing
  std::uint64_t cluster = 1;  // nodes of different clusters refuse each other
  // All nodes by their numbers, from 1. Each node needs the same list.
  std::map<std::uint32_t, Member> nodes;
  // The node has no TLS, so it listens only on loopback addresses unless this is set.
  bool insecure = false;
  Options store;
  // Receives the messages for the operator, in the thread of run().
  TakeNotice notice = [](const Notice&) {};
};

// A node of a partitioned store inside a program.
class Server {
 public:
  explicit Server(ServerOptions options);

  // Runs the node in the calling thread until stop(). Returns an error if the node cannot start or
  // cannot go on. REQUIRES: it is called once, and returns before the server is destroyed.
  Status run();
  // Makes run() hand over leadership and return. Any thread may call it, also before run().
  void stop();

 private:
  const ServerOptions options_;
  real::EventLoop loop_;
  Node* node_ = nullptr;  // while the loop runs
  bool stops_ = false;
};

}  // namespace plumbline::partition
