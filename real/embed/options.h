#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "nodes/machine/machine.h"
#include "nodes/ring/hash_ring/hash_ring.h"
#include "nodes/ring/parts.h"
#include "nodes/ring/quorum/merger.h"
#include "nodes/world/notice.h"
#include "real/tls/options.h"

namespace plumbline::service {
class Front;
}
namespace plumbline::real {
class Meters;
}

namespace plumbline::embed {

using hash_ring::HashFunc;
using Hashring = hash_ring::HashRing;
using quorum::check_merger;
using quorum::CounterMerger;
using quorum::LastTsMerger;
using quorum::Merger;
using quorum::PairView;
using ring::Carrier;
using ring::Controller;
using ring::Discovery;
using ring::Metrics;
using ring::Storage;

struct Member {
  std::uint32_t node = 0;  // its number, from 1
  std::string name;        // decides which keys it has
  std::string address;     // host:port, where other nodes reach it
  std::uint32_t weight = 1;
};

// A file with a line `N=HOST:PORT [NAME [WEIGHT]]` for each member, and comments after #. The name
// is nN unless it is given. Errors: kInvalid, with file and line.
Result<std::vector<Member>> read_members(const std::string& path);

// Makes a part of the node, in its thread and at each of its starts. Absent: the default.
template <class Part>
using Make = std::function<std::unique_ptr<Part>(World&)>;

// R-ring-17
struct Options {
  std::uint32_t node = 0;  // this one
  std::string data;        // its directory
  // Without a discovery: all members, the same on each node and for the life of the data. With one,
  // this node is enough.
  std::vector<Member> members;
  // Those of `members` with which the ring begins, if it does not exist yet. Empty: all.
  std::vector<std::uint32_t> founders;
  // host:port of each member of `plumbd discovery`; https://host:port if they have TLS.
  std::vector<std::string> discovery;
  std::string service = "ring";  // the name of the ring there
  std::string discovery_api_key;
  std::uint32_t replaces = 0;  // a member that leaves when this node joins

  std::string listen_peers;               // host:port; empty: the member's own address
  std::string listen = "127.0.0.1:7000";  // for clients by HTTP
  std::string api_key;                    // which they must send; empty: none

  // Equal on all nodes.
  std::uint32_t copies = 3;  // the holder and two replicas
  std::uint32_t read_quorum = 2;
  std::uint32_t write_quorum = 2;
  std::uint32_t points = Hashring::kPointsPerWeight;
  HashFunc hash = hash_ring::position_of;
  std::shared_ptr<const Merger> merger = std::make_shared<LastTsMerger>();
  // Nodes reach each other at their controllers: a member's address is then that of its `listen`.
  bool peers_by_http = false;
  std::uint64_t cluster = 1;  // nodes of other clusters are refused

  // After this time without a quorum, a call ends as kNoQuorum or kUnknown.
  Duration revert_timeout = seconds(10);
  Duration tombstone_ttl = seconds(24 * 3600);
  Make<Storage> make_storage;  // of the LocalKVRepo; see ring::make_memory_storage()
  Make<Carrier> make_carrier;  // of the RemoteKVRepo
  Make<Controller> make_controller;
  Make<Discovery> make_discovery;

  // Connections of clients at a time; 0: no limit. Each takes a file descriptor, of which most
  // systems allow a process 1,024.
  std::uint64_t clients_max = 500;
  // The directory may be on a shared file system that does not show locks to other machines.
  bool allow_local_locks = false;
  std::vector<int> stop_signals;  // that end start()
  // Called in the thread of start() when one of them arrives.
  std::function<void(int signal)> stopping;
  // The logger: called in that thread with what an operator must know. May be absent.
  TakeNotice notice;
  // Called once in that thread, with the address for clients.
  std::function<void(const std::string& address)> ready;
  trace::Sink* trace = nullptr;

  // See docs/operating/tls.md. start() reads the files. With peers_by_http, nodes are clients of
  // each other.
  tls::Options tls;
  std::vector<int> reload_signals;  // that make the node read these files again

  // Tables on the disk that keep a file descriptor. Further ones are opened for each read.
  std::uint64_t open_tables_max = 256;
  // The budget for requests and answers; 0: no limit. Absent: a quarter of the usable memory.
  std::optional<std::uint64_t> memory_mib_max = {};
  // On loopback, the node refuses other names in the header Host than those of these URLs.
  std::vector<std::string> origins = {};
  // A file of `plumbctl backup`, for the first start of each first member of a new ring.
  std::shared_ptr<machine::Snapshot> backup = nullptr;
  // Adds routes to the default controller, at each start of the node. May be absent.
  std::function<void(service::Front&, ring::Node&, real::Meters&)> extend = {};
  // With an empty directory, the node creates no ring. It waits for one that create_ring() has
  // begun.
  bool no_bootstrap = false;
  std::uint64_t expected_ring = 0;  // the same, and it enters only the ring with this identity
  // host:port for clients of the nodes that are to join. A ring that create_ring() has begun here
  // serves no key until a majority of them has joined.
  std::vector<std::string> listed = {};
  // They serve the clients' connections while the node is busy. Handlers always run on its loop.
  std::optional<std::size_t> connection_threads = {};
};

// As `plumbd init`: begins a ring in the empty directory of a stopped node, with its `backup` if it
// has one. Returns the identity. Errors: a line for the operator.
Result<std::uint64_t> create_ring(const Options& options);

}  // namespace plumbline::embed
