#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "nodes/ring/local_repo.h"
#include "nodes/ring/metrics.h"
#include "nodes/ring/options.h"
#include "nodes/ring/parts.h"
#include "nodes/ring/processor.h"
#include "nodes/ring/remote_repo.h"
#include "nodes/world/world.h"

namespace plumbline::ring {

class Hints;
class Membership;
class Owner;
class Peers;
class Repair;
class Scanner;

// A node of a hash ring: keeps copies, and serves clients and other nodes.
class Node final : public plumbline::Node {
 public:
  // `ready` is called when the node has recovered and its controller runs; from then on its parts
  // may be used. REQUIRES: there is no problem_of() the options.
  Node(World& world, Options options, Parts parts, std::function<void()> ready = [] {});
  ~Node() override;

  Processor& processor() { return processor_; }
  Scanner& scanner() { return *scanner_; }
  LocalKVRepo& local() { return local_; }
  const LocalKVRepo& local() const { return local_; }
  const RemoteKVRepo& remote() const { return remote_; }
  Membership& membership() { return *membership_; }
  const Membership& membership() const { return *membership_; }
  Repair& repair() { return *repair_; }
  const Repair& repair() const { return *repair_; }
  const Peers& peers() const { return *peers_; }
  const Options& options() const { return options_; }
  Metrics metrics() const;

  // A message that a Carrier has brought.
  void receive(NodeId from, BytesView payload);
  // Before the node stops in good order.
  void deregister(Yield& yield);

 private:
  Status start(Yield& yield);
  void dispatch(NodeId from, Message message);
  void announce_view();

  World& world_;
  const Options options_;
  Parts parts_;
  LocalKVRepo local_;
  RemoteKVRepo remote_;
  // The pointers are never null. They keep the headers of these classes out of the installation.
  std::unique_ptr<Owner> owner_;
  std::unique_ptr<Repair> repair_;
  std::unique_ptr<Hints> hints_;
  Processor processor_;
  std::unique_ptr<Scanner> scanner_;
  std::unique_ptr<Membership> membership_;
  std::unique_ptr<Peers> peers_;
  std::uint64_t announced_epoch_ = 0;
  std::uint32_t announced_protocol_ = 1;
};

}  // namespace plumbline::ring
