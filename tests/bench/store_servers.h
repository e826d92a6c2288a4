#pragma once

#include <sys/types.h>

#include <memory>
#include <string>
#include <vector>

#include "nodes/world/address.h"
#include "real/asio/reserved_port.h"
#include "scenarios/processes/launch/child_process.h"

namespace plumbline::bench {

enum class Product {
  kEtcd,
  kPlumbd,
  kRedis,
  kController,
  kMap,
  kRing,
  kRedisCluster,
  kPartitions,
  kFormerPlumbd,
  kFloor
};

// The variables ETCD and PLUMBD name other programs than Debian's and that of this build.
// FORMER_PLUMBD names one to compare with; without it, the result for kFormerPlumbd is empty.
std::string program_of(Product product);

// A store of one or more processes of this machine, each with its default settings. Redis has one
// process, and is set to sync each write as the others do.
class StoreServers {
 public:
  // The processes keep their data and their messages in `directory`, which must exist. With `tls`,
  // etcd and the MVCC store use mutual TLS on all connections.
  StoreServers(Product product, const std::string& directory, std::uint32_t nodes,
               bool tls = false);

  // Instead of program_of().
  void use_program(std::string program) { program_ = std::move(program); }
  // Starts those that do not run. A server may need some time until it answers.
  void start(const std::vector<std::string>& more_flags = {});
  // Ends all processes as an operator would, and waits until they have ended.
  void stop();
  void signal(std::size_t node, int number) { nodes_[node]->process->signal(number); }
  // Kills one process, and starts it without its data.
  void start_empty(std::size_t node);

  // Where clients reach each server.
  std::vector<Address> addresses() const;
  Address peers_address(std::size_t node) const { return nodes_[node]->peers.address(); }
  // Of all processes since their start.
  double processor_seconds() const;
  // The same for their main threads, on which plumbd has its event loop.
  double loop_seconds() const;
  double connection_seconds() const;
  // Memory of all processes. Pages of files do not count: the kernel can drop them.
  double memory_mib() const;
  double disk_mib() const;
  // The sum of a line of /proc/PROCESS/io, such as "wchar".
  double io_bytes(const std::string& line_name) const;

 private:
  struct Node {
    real::ReservedPort peers;
    real::ReservedPort clients;
    real::ReservedPort control;
    std::string directory;
    std::unique_ptr<harness::ChildProcess> process;
  };

  void start(std::size_t node, const std::vector<std::string>& more_flags = {});
  harness::ChildOptions command_of(std::size_t node) const;
  std::vector<std::string> flags_of_redis(std::size_t node) const;
  std::vector<std::string> flags_of_etcd(std::size_t node) const;
  std::vector<std::string> flags_of_plumbd(std::size_t node) const;

  const Product product_;
  const bool tls_;
  std::string program_ = program_of(product_);
  std::vector<std::unique_ptr<Node>> nodes_;
};

}  // namespace plumbline::bench
