#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "nodes/replica/replica.h"
#include "nodes/service/directory/listed_nodes.h"
#include "nodes/service/directory/start.h"
#include "nodes/service/startup/introductions.h"

namespace plumbline::startup {

// What the command of a node says. A start completes it with what the cluster has decided, so the
// same plan serves again when the node restarts within its process.
struct Plan {
  replica::ReplicaOptions& options;
  Book& book;             // of the peers, and of this node
  std::string directory;  // its name, for messages
  JoinRequest join = {};  // a start sets `has_data`, `peers` and `route`
  machine::Snapshot* backup = nullptr;
  bool forces_new_cluster = false;
  Joined joined = {};
  bool is_restart = false;
};

// The machine of a member: plumbd, a program with an embedded node, or the simulator. Errors are a
// line for the operator. The functions with a default are called only if the plan needs them.
class Host {
 public:
  // The network of a node that has no number or directory yet.
  struct Outside {
    World& caller;
    World& listener;
    Route route;
  };
  struct Ports {
    World& world;
    PeerLinks& links;
    Book& book;         // a copy of the plan's, which changes with the links
    ReplicaId replica;  // that the directory records
  };
  enum class Purpose : bool { kAsk, kJoin };

  virtual ~Host() = default;

  // Nothing while another process has the directory.
  virtual std::optional<directory::Contents> read_directory() { return std::nullopt; }
  // Runs `task` to its end. It keeps `kept` until it has ended all tasks that `task` has spawned.
  using Task = std::function<Status(Yield&, const Outside&, std::shared_ptr<void>& kept)>;
  virtual Status run_outside(Purpose /*purpose*/, const Task& /*task*/) {
    return Errc::kUnsupported;
  }
  // The node has no number yet.
  virtual void report_waiting(const std::string& /*line*/) {}
  // From a node that waits on its directory, to a `plumbd init` that runs there meanwhile.
  virtual void leave_status(const wire::Status& /*status*/) {}
  virtual std::optional<wire::Status> read_waiting_status() { return std::nullopt; }

  // Opens the directory and the port for peers, as the plan has them now.
  virtual Result<Ports> open() = 0;
  // Runs `task` to its end, in the world of open().
  virtual void run(const std::function<void(Yield&)>& /*task*/) {}
  // Returns the transport to use, for a store that has messages of its own.
  virtual Result<Transport*> open_store(PeerFinder& /*finder*/, Transport& plain) { return &plain; }
  virtual Status restore() { return Errc::kUnsupported; }
  virtual Status force_new_cluster() { return Errc::kUnsupported; }
  // The host owns the node, and ends it before the Member.
  virtual Result<replica::Replica*> make_node(World& world, replica::ReplicaOptions options) = 0;
};

// One start of a member of a Raft store.
//
// 1. An empty node that must not create a cluster joins one, or waits for it.
// 2. The directory and the port for peers open.
// 3. --restore and --force-new-cluster act, unless they have done so before.
// 4. The node recovers. When it listens for clients, it introduces itself to its peers.
class Member {
 public:
  // Both outlive this.
  Member(Plan& plan, Host& host) : plan_(plan), host_(host) {}

  Status start();
  // The host calls this when the node listens for clients.
  void begin(const Address& address, bool has_tls, Introductions::CountPing count_ping = {});
  // For the hellos between nodes. The identity is zero until it is known.
  std::uint64_t store() const;
  void note_hello(NodeId peer, bool has_store) { finder_->note_hello(peer, has_store); }

  // From Host::make_node() on.
  PeerFinder& finder() { return *finder_; }

 private:
  Result<wire::OriginFile> prepare(const Host::Ports& ports);
  Status check_is_no_clone(PeerLinks& links, const std::string& former, const std::string& present);
  replica::ReplicaOptions complete_options(ReplicaId recorded);

  Plan& plan_;
  Host& host_;
  std::uint64_t recorded_store_ = 0;
  std::unique_ptr<PeerFinder> finder_;
  std::unique_ptr<Introductions> introductions_;
  std::unique_ptr<World> world_;
  replica::Group* group_ = nullptr;
};

// The nodes of --join-to, or those of --peer and the peers file if they are more.
directory::ListedNodes listed_by(const Plan& plan);

// Step 1 alone. It returns at once for a node that may create a cluster.
Status find_cluster(Plan& plan, Host& host);

// `plumbd init`: writes a new cluster into the empty directory, with the plan's backup, if any. If
// the other nodes are to join, this node is its only member. Returns its identity. After an error,
// the directory is as before. If a node waits on the directory, its number and what it has found
// count too. REQUIRES: with a backup, the plan has no other first members.
Result<std::uint64_t> create_cluster(Plan& plan, Host& host);

}  // namespace plumbline::startup
