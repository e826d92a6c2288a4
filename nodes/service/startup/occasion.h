#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "nodes/machine/machine.h"
#include "nodes/replica/options.h"
#include "nodes/service/directory/listed_nodes.h"
#include "nodes/world/world.h"

// Flags for one occasion: --restore and --force-new-cluster. They act once, however long they stay
// in the command, and never beside a store that has a quorum and counts the node as its member.
namespace plumbline::startup {

// What the calls of other nodes show.
struct Callers {
  bool count_this_node = false;
  bool have_quorum = false;  // without this node, which they count
  std::uint64_t backup = 0;  // see wire::Origin
};

// Takes the receiver of the world's transport, so it comes before the node starts. With
// `options.joined_store`, only the nodes of that store count.
Callers listen_for_callers(Yield& yield, World& world, const replica::ReplicaOptions& options);

struct Occasion {
  std::function<Callers()> listen;  // runs listen_for_callers()
  machine::Snapshot* backup = nullptr;
  std::function<Status()> restore = {};            // with `backup`
  std::function<Status()> force_new_cluster = {};  // absent without that flag
  std::string address = {};  // of the node, for peers; empty if the kernel chooses its port
  wire::Origin joined = {};  // of the store that the node has just joined
  directory::ListedNodes listed = {};  // by its command
};

// The new cluster is to wait for these nodes, if there are any.
void await_listed(wire::Origin& origin, const directory::ListedNodes& listed);

// Whether `plumbd init` or a restore has begun in this store, and has not written the log.
bool is_unfinished(Disk& store);

// Comes before each start of a node, and blocks the thread for the disk. Returns what the file
// `origin` has now. Errors: a line for the operator.
Result<wire::OriginFile> prepare_start(World& world, const replica::ReplicaOptions& options,
                                       const Occasion& occasion);

}  // namespace plumbline::startup
