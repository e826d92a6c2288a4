#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "nodes/controller/options.h"
#include "nodes/etcd/members/url.h"
#include "nodes/etcd/options.h"
#include "nodes/machine/machine.h"
#include "nodes/partition/options.h"
#include "nodes/replica/replica.h"
#include "nodes/world/streams.h"
#include "real/console/options.h"
#include "real/plumbd/bootstrap_flags.h"
#include "real/plumbd/joining.h"
#include "real/plumbd/stores/etcd/named_member.h"
#include "real/tls/options.h"

namespace plumbline::process {

inline constexpr const char* kDefaultStore = "map";

// The flags of a member of a Raft store, understood and checked. Some fields belong to one store.
struct ReplicaSettings {
  std::string data;
  std::uint64_t cluster = 1;
  std::string store = kDefaultStore;
  Address listen_peers;
  std::map<NodeId, Address> book;  // of all known nodes, this one included
  std::string peers_file;          // is in the book; empty: none
  bool allow_local_locks = false;
  bool trace = false;
  replica::ReplicaOptions options;
  etcd::Options mvcc;
  std::vector<etcd::Url> metrics_urls;
  partition::Options partition;
  controller::Options controller;
  console::Options console;
  std::shared_ptr<machine::Snapshot> backup;  // from which a new store starts, if any
  std::function<void()> release_backup;       // called when the store no longer needs it
  std::string discovery_api_key;
  std::optional<Naming> naming;             // of a member that etcd's flags describe
  std::vector<std::string> without_effect;  // flags that were given
  // More groups of the same node; plumbd has one.
  std::vector<replica::ReplicaOptions> other_groups;
  tls::Options tls;
  // Client addresses without TLS, although the node has a certificate for clients.
  std::vector<Address> plain_client_addresses;
  bool insecure = false;
  std::optional<std::uint64_t> memory_mib_max = {};  // absent: it follows the machine
  std::optional<Joining> joining = {};
  BootstrapFlags bootstrap = {};
  std::size_t connection_threads = 0;

  // Of --allow-origin, for each kind of store.
  std::vector<std::string>& origins() { return controller.origins; }
  const std::vector<std::string>& origins() const { return controller.origins; }
};

}  // namespace plumbline::process
