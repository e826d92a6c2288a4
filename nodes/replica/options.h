#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/advice.h"
#include "nodes/log/record.h"
#include "nodes/raft/types.h"
#include "nodes/replica/codec.h"
#include "nodes/replica/connection.h"
#include "nodes/replica/map_machine.h"
#include "nodes/replica/snapshot_sender.h"
#include "nodes/world/notice.h"
#include "nodes/world/streams.h"

namespace plumbline::replica {

struct Member {
  ReplicaId replica;
  NodeId node;
};

// Each as host:port; empty when it is not known.
struct NodeAddresses {
  std::string for_nodes;
  std::string for_clients;
};

// The latest protocol of this program (docs/operating/upgrading.md).
inline constexpr std::uint32_t kLatestProtocol = 2;

// What a request in a frame is about.
enum class Subject { kKeys, kMembers };

// One member of one group. Options marked "Node" belong to the whole node: when it holds several
// groups, those of the first count.
struct ReplicaOptions {
  GroupId group{1};
  ReplicaId self;
  // The group's first configuration, and the nodes of its members. The first member stands for
  // election before the others do (R-raft-10). A later configuration in the log replaces it.
  std::vector<Member> members;
  // This replica is not in the first configuration: it starts empty and waits until a leader that
  // has added it sends a message. A node whose disk was wiped joins too, under a new replica id.
  bool join = false;
  // Node: an empty disk was never used. Otherwise only the first start may find an empty disk; a
  // later one finds a disk that was wiped, and the node halts. For worlds that count starts per
  // disk.
  bool empty_disk_is_new = false;
  // Node. The addresses at which it serves clients. It tells the first one to other nodes.
  Address client_address;
  std::vector<Address> other_client_addresses;
  // Node: its name for people and clients. Empty: "n" and its number.
  std::string name;
  // Node: client connections at a time; further ones are refused. Zero: no limit. Each takes a file
  // descriptor, which the log may need.
  std::uint64_t clients_max = 10'000;
  raft::Options raft;
  // Node.
  log::Options log;
  // A session is dropped after this many log entries without use; zero: never for that reason. The
  // leader's setting counts, for sessions that are opened while it leads.
  std::uint64_t session_idle_entries = 1 << 20;
  // Commands that were proposed and not yet applied; further ones are refused with OVERLOADED.
  std::uint32_t open_proposals_max = 4096;
  // Entries applied before other work of the node may run, and a pause after them: a throttle for
  // long backlogs.
  std::uint32_t apply_batch = 64;
  Duration apply_pause;
  // A snapshot is taken when this much was applied since the last one; zero: never for that reason.
  std::uint64_t snapshot_log_bytes = 16 << 20;
  std::uint64_t snapshot_log_entries = 1 << 20;
  // Node: maximum size of the log on disk; zero: no limit. Snapshots are taken earlier for it, and
  // fewer entries before them are kept. When that is not enough, a leader refuses commands with
  // OVERLOADED; a follower accepts what its leader sends. REQUIRES: at least sixteen times
  // log.segment_bytes.
  std::uint64_t log_bytes_max = 0;
  // Node: the log entries of all hosted groups in memory. Above half of this, leaders keep no
  // entries for followers that lag. Above it, a group accepts a command only if it has applied its
  // log. With hosted groups this is the limit that refuses commands, and log_bytes_max is not.
  std::uint64_t entry_bytes_max = 128 << 20;
  // Node: the fibers that apply the entries of all hosted groups.
  std::uint32_t appliers = 1;
  SnapshotSendOptions snapshot_send;
  // Node: called with what an operator must know without asking, as the rest of a sentence about
  // this node: what its disk has lost and when that is repaired; that it takes no writes, and when
  // it does again. Absent: nobody is told.
  TakeNotice notice;
  // Node: the nodes that this one knows, itself included, for the status. Absent: the status has
  // none.
  std::function<std::map<NodeId, NodeAddresses>()> nodes;
  // The kind of store, for the status.
  std::string store = "map";
  // Makes the state machine that gives the commands in the log their meaning, empty
  // (nodes/machine/machine.h). All members of a group have the same kind.
  MakeMachine make_machine = make_map;
  // The commands and keys that clients send in frames (network/wire), as that machine takes them.
  std::function<Blob(Command)> encode_command = [](Command command) {
    return encode(std::move(command));
  };
  std::function<Bytes(Bytes key)> encode_read = [](Bytes key) { return key; };
  // Node: decides on each request in a frame, except for the status. An error refuses the request
  // with its detail. Otherwise the bytes, which may name the caller, precede the command or read.
  std::function<Result<Bytes>(const Stream& client, BytesView token, Subject)> authorize;
  // Why the machine has answered such a command or read with Outcome::kInvalid, for the client.
  std::function<std::string(const machine::Answer&)> reason_of;
  // Node: serves a client that speaks HTTP. `received` are the first four bytes of its connection,
  // which counts as open until `place` is gone. Absent: the node closes such connections.
  using ServeHttp =
      std::function<void(std::unique_ptr<Stream>, Bytes received, Connection::Place place)>;
  ServeHttp serve_http;
  // Node: the same for clients that come to one of the other addresses. Absent: serve_http.
  ServeHttp serve_other_http;
  // Node: the latest protocol that it announces. The simulator lowers it to test upgrades.
  std::uint32_t protocol = kLatestProtocol;
  // Node: when its replica has forgotten something, it returns as a new replica. Otherwise it
  // halts.
  bool heals = true;
  // Node: the folders in which the state machines may keep their files.
  std::vector<std::string> state_folders;
  // The machine frees space by writing its files again, at most this much at a time. The node
  // reserves the space for that.
  std::uint64_t rewritten_bytes_max = 0;
  // False for a client's write that may add data. A leader accepts all other commands even on
  // a full disk, while some of its reserve is left. Absent: those that delete keys of a map.
  std::function<bool(BytesView command)> frees_space;
  // Node, with serve_http: a new connection may stay silent for any time. Otherwise it has 10 s.
  bool clients_connect_early = true;
  // Node: with an empty disk, a first member listens this long for a store that has it already.
  Duration listen_first = {};
  // Node: its store may have other members than `members`, which it could not ask. So with an empty
  // disk, it founds a store only if the operator confirms that.
  bool needs_confirmation = false;
  // Node: the peers that it reaches, or that have named a store in their hello. It founds nothing
  // while one of them has not answered. Zero stands for a peer that fails the handshake.
  // Absent: its environment has no connections.
  std::function<std::set<NodeId>()> greeted = {};
  // Node: the store that it has asked to join. While its disk is empty, it ignores all others.
  raft::GroupIdentity joined_store = {};
  // Node: how its store has begun. Absent: that is not known.
  std::function<wire::Origin()> origin = {};
  // Node: called with the advice that a notice or a halt ends with. May be absent.
  TakeAdvice advised = {};
  // Node: why it serves no client now, if that is so. May be absent.
  std::function<std::optional<std::string>()> refusal = {};
  // Node: adds to its status. May be absent.
  std::function<void(wire::Status&)> describe = {};
  // Node: as `refusal`, but the node counts as ready, and its members can be changed.
  std::function<std::optional<std::string>()> hold = {};
};

// What `log_bytes_max` asks of the core.
ReplicaOptions with_bounded_log(ReplicaOptions options);

}  // namespace plumbline::replica
