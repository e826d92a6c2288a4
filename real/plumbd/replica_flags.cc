#include "real/plumbd/replica_flags.h"

#include <algorithm>
#include <map>

#include "nodes/replica/defaults.h"
#include "nodes/service/startup/peer_links.h"
#include "real/asio/address.h"
#include "real/asio/typed_file.h"
#include "real/plumbd/node_defaults.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/stores/table.h"
#include "real/plumbd/tls_flags.h"

namespace plumbline::process {
namespace {

// Only whole segments are ever removed: a log that is bounded needs so many.
constexpr std::uint64_t kSegmentsInLog = 16;

// The file stands over --peer: a node may have moved since the flags were written.
Status add_listed(std::map<NodeId, Address>& book, const std::string& peers_file) {
  if (peers_file.empty()) return {};
  const auto listed = read_peers(peers_file);
  if (!listed) return listed.error();
  for (const auto& [node, address] : *listed) book[node] = address;
  return {};
}

Status check_numbers(const ReplicaFlags& flags) {
  if (flags.heartbeat_ms >= flags.election_timeout_ms) {
    return invalid("--heartbeat-ms " + std::to_string(flags.heartbeat_ms) +
                   " is not less than --election-timeout-ms " +
                   std::to_string(flags.election_timeout_ms));
  }
  if (flags.silence_timeout_ms != 0 && flags.silence_timeout_ms < flags.election_timeout_ms) {
    return invalid("--silence-timeout-ms " + std::to_string(flags.silence_timeout_ms) +
                   " is less than --election-timeout-ms " +
                   std::to_string(flags.election_timeout_ms) + "; raise it, or leave it out");
  }
  const std::uint64_t segment_kib_max = flags.log_mib_max * 1024 / kSegmentsInLog;
  if (flags.log_mib_max != 0 && flags.segment_kib > segment_kib_max) {
    return invalid("--log-mib-max " + std::to_string(flags.log_mib_max) + " holds fewer than " +
                   std::to_string(kSegmentsInLog) + " segments of --segment-kib " +
                   std::to_string(flags.segment_kib));
  }
  return {};
}

// The nodes of the first configuration, each under the replica number that is its own.
Result<std::vector<replica::Member>> parse_members(const ReplicaFlags& flags,
                                                   const std::map<NodeId, Address>& peers) {
  std::vector<std::uint32_t> numbers = flags.members;
  for (const std::string& text : flags.peers) {
    if (flags.members.empty()) numbers.push_back(parse_peer(text)->first.value);
  }
  std::vector<replica::Member> members;
  for (const std::uint32_t number : numbers) {
    const std::string which = "--members " + std::to_string(number);
    if (peers.count(NodeId(number)) == 0) {
      return invalid(which + " has no address; add --peer " + std::to_string(number) +
                     "=host:port");
    }
    for (const replica::Member& other : members) {
      if (other.node == NodeId(number)) return invalid(which + " is listed twice");
    }
    members.push_back({ReplicaId(number), NodeId(number)});
  }
  return members;
}

Status check_membership(const ReplicaFlags& flags, const std::vector<replica::Member>& members) {
  const bool is_member = std::any_of(members.begin(), members.end(), [&](const auto& member) {
    return member.node == NodeId(flags.node);
  });
  const std::string node = "node " + std::to_string(flags.node);
  if (flags.join) {
    if (flags.replica == 0)
      return invalid("--join needs --replica, the number that was added for this node");
    return {};
  }
  if (!is_member && flags.join_to.empty() && !flags.bootstrap.waits()) {
    return invalid(node + " is not in --members; pass --join if it was added to the store later");
  }
  if (flags.replica != 0 && flags.replica != flags.node) {
    return invalid("--replica " + std::to_string(flags.replica) +
                   ": a first member has the number" + " of its node, " +
                   std::to_string(flags.node) + "; pass --join if it was added to the store later");
  }
  return {};
}

Duration silence_timeout(const ReplicaFlags& flags) {
  if (flags.silence_timeout_ms != 0) return milliseconds(flags.silence_timeout_ms);
  return flags.has_election_timeout ? milliseconds(flags.election_timeout_ms)
                                    : ReplicaFlags::defaults().raft.silence_timeout;
}

replica::ReplicaOptions to_options(const ReplicaFlags& flags,
                                   const std::vector<replica::Member>& members,
                                   const Address& listen) {
  replica::ReplicaOptions options = ReplicaFlags::defaults();
  options.self = ReplicaId(flags.replica == 0 ? flags.node : flags.replica);
  options.members = members;
  options.join = flags.join;
  options.client_address = listen;
  options.raft.election_timeout = milliseconds(flags.election_timeout_ms);
  options.raft.silence_timeout = silence_timeout(flags);
  options.raft.heartbeat_interval = milliseconds(flags.heartbeat_ms);
  options.raft.entries_per_append_max = flags.entries_per_append;
  options.raft.inflight_appends_max = flags.inflight_appends;
  options.raft.bytes_per_append_max = flags.append_kib * 1024;
  options.raft.inflight_bytes_max = flags.inflight_kib * 1024;
  options.raft.uncommitted_bytes_max = flags.uncommitted_kib * 1024;
  options.log.segment_bytes = flags.segment_kib * 1024;
  options.log.identity = {.cluster = flags.cluster, .node = NodeId(flags.node)};
  options.apply_batch = flags.apply_batch;
  options.apply_pause = microseconds(flags.apply_pause_us);
  options.session_idle_entries = flags.session_idle_entries;
  options.snapshot_log_bytes = flags.snapshot_log_kib * 1024;
  options.snapshot_log_entries = flags.snapshot_log_entries;
  options.snapshot_send.bytes_per_second = flags.snapshot_kib_per_second * 1024;
  options.raft.trailing_entries = flags.trailing_entries;
  options.raft.trailing_bytes_max = flags.trailing_kib * 1024;
  options.raft.catch_up_bytes_max = flags.catch_up_mib << 20;
  options.raft.catch_up_entries = flags.catch_up_mib * 1024;  // as if each took a KiB
  options.log_bytes_max = flags.log_mib_max << 20;
  options.raft.lease_reads = flags.lease_reads;
  options.raft.clock_drift_max_ppm = flags.clock_drift_ppm;
  return options;
}

// A node with data stays at the address that its cluster has for it.
Status check_new_address(const ReplicaFlags& given, const std::optional<Joining>& joining,
                         const std::map<NodeId, Address>& book, const Address& own,
                         const Address& listens) {
  if (!joining || joining->has_data || (given.join_to.empty() && book.size() == 1)) return {};
  if (!given.peers.empty() && !given.has_default_peers)
    return refuse_wildcard("--peer", own, own, {},
                           "--peer N=HOST:PORT, and keep the wildcard in --listen-peers");
  return refuse_wildcard("--listen-peers", listens, own, given.join_to,
                         "--listen-peers HOST:PORT, or add --node N --peer N=HOST:PORT");
}

void add_store_flag(CLI::App& command, std::string& store) {
  std::vector<std::string> names;
  std::string help = "kind of store: ";
  std::size_t last = 0;
  for (const StoreKind* const kind : store_kinds()) {
    if (kind->store_flag_help == nullptr) continue;
    if (!names.empty()) help += ", ";
    last = help.size();
    help += kind->store_flag_help;
    names.emplace_back(kind->name);
  }
  help.insert(last, "or ").append("; a data directory keeps the kind that it has");
  adder(command)("--store", store, help.c_str())
      ->check(CLI::IsMember(names))
      ->capture_default_str();
}

void add_founder_flags(CLI::App& command, ReplicaFlags& flags) {
  const auto add = adder(command);
  add("--members", flags.members,
      "nodes that were members when the store was created; the first of them leads first (default:"
      " all of --peer)")
      ->delimiter(',');
  command
      .add_flag("--join", flags.join,
                "this member was added to the store later, or replaces one; on an empty disk it"
                " waits for data from the leader")
      ->envname("PLUMBLINE_JOIN");
  add("--replica", flags.replica,
      "with --join: the number that `plumbctl members add` gave to this member");
  command.add_flag("--require-all-founders")
      ->description("has no effect, because that is the default")
      ->envname("PLUMBLINE_REQUIRE_ALL_FOUNDERS");
}

void add_snapshot_flags(CLI::App& command, ReplicaFlags& flags) {
  const auto add = adder(command);
  const CLI::Range count(0, 1 << 30);
  add("--snapshot-log-kib", flags.snapshot_log_kib,
      "take a snapshot after this much of the log was applied; 0: no limit")
      ->check(count)
      ->capture_default_str();
  add("--snapshot-log-entries", flags.snapshot_log_entries,
      "take a snapshot after this many entries were applied; 0: no limit")
      ->check(count)
      ->capture_default_str();
  add("--trailing-entries", flags.trailing_entries,
      "entries before a snapshot that stay in the log, for followers that lag")
      ->check(count)
      ->capture_default_str();
  add("--trailing-kib", flags.trailing_kib, "maximum payload of these entries")
      ->check(count)
      ->capture_default_str();
  add("--catch-up-mib", flags.catch_up_mib,
      "log that a leader keeps for a follower that still needs it; at most 1024 entries for each"
      " MiB, and a quarter of --log-mib-max")
      ->check(CLI::Range(0, 1 << 20))
      ->capture_default_str();
  add("--log-mib-max", flags.log_mib_max,
      "maximum size of the log on disk; a leader takes snapshots to stay below it, and refuses"
      " writes when they are too slow; 0: no limit")
      ->check(CLI::Range(0, 1 << 20))
      ->capture_default_str();
  add("--snapshot-kib-per-second", flags.snapshot_kib_per_second,
      "maximum speed of writing and sending a snapshot; 0: no limit")
      ->check(count)
      ->capture_default_str();
  add("--session-idle-entries", flags.session_idle_entries,
      "forget a client's session after this many entries without a command of it; 0: never")
      ->check(count)
      ->capture_default_str();
  command
      .add_flag("--lease-reads", flags.lease_reads,
                "a leader answers reads without asking the others; linearizable only while clocks"
                " drift apart by at most --clock-drift-ppm and no machine is suspended")
      ->envname("PLUMBLINE_LEASE_READS");
  add("--clock-drift-ppm", flags.clock_drift_ppm,
      "maximum drift for --lease-reads, in parts per million")
      ->check(CLI::Range(0, 400'000))
      ->capture_default_str();
}

void add_window_flags(CLI::App& command, ReplicaFlags& flags) {
  const auto add = adder(command);
  const CLI::Range count(1, 1 << 30);
  // A message fits into a frame, and what is under way into the transport's queue.
  const CLI::Range kib(1, 8 * 1024);
  add("--entries-per-append", flags.entries_per_append, "maximum number of entries in a message")
      ->check(count)
      ->capture_default_str();
  add("--append-kib", flags.append_kib, "maximum payload of a message, unless it has one entry")
      ->check(kib)
      ->capture_default_str();
  add("--inflight-appends", flags.inflight_appends,
      "maximum number of unanswered messages to a follower")
      ->check(count)
      ->capture_default_str();
  add("--inflight-kib", flags.inflight_kib, "maximum payload of these messages, unless it is one")
      ->check(kib)
      ->capture_default_str();
  add("--uncommitted-kib", flags.uncommitted_kib,
      "maximum payload that waits to be committed; a leader refuses more")
      ->check(count)
      ->capture_default_str();
}

}  // namespace

const replica::ReplicaOptions& ReplicaFlags::defaults() {
  static const replica::ReplicaOptions kDefaults = replica::store_defaults();
  return kDefaults;
}

void add_flags(CLI::App& command, ReplicaFlags& flags) {
  const auto add = adder(command);
  add("--node", flags.node, "number of this node (default: that of its data, or the next free one)")
      ->check(CLI::Validator(check_node_number, ""))
      ->each([&flags](const std::string&) { flags.has_default_node = false; });
  add("--data", flags.data,
      "data directory of this node; created if missing (default: plumbd-STORE)");
  add_join_flag(command, flags.join_to);
  add_flags(command, flags.bootstrap);
  add_file_flag(
      command, "--join-token-file", flags.join_token_file,
      "has the token for --join-to (default: the secret that this node has as administrator)");
  add("--cluster-id", flags.cluster, "number of the cluster; nodes of other clusters are refused")
      ->capture_default_str();
  add_store_flag(command, flags.store);
  add("--peer", flags.peers,
      "N=host:port,...: where nodes reach node N; all of them are first members, unless --members"
      " is given")
      ->each([&flags](const std::string&) { flags.has_default_peers = false; })
      ->delimiter(',');
  add("--peers-file", flags.peers_file,
      "file with lines N=host:port and comments after #; it overrides --peer, and SIGHUP makes the"
      " node read it again");
  add_founder_flags(command, flags);
  add("--listen-peers", flags.listen_peers,
      "host:port where this node listens for other nodes (default: its --peer, or any port on "
      "loopback)");
  add("--listen", flags.listen, "host:port where this node listens for clients");
  const CLI::Range positive(1, 1 << 30);
  add("--election-timeout-ms", flags.election_timeout_ms,
      "time without a leader after which a node starts an election")
      ->check(positive)
      ->each([&flags](const std::string&) { flags.has_election_timeout = true; })
      ->capture_default_str();
  add("--silence-timeout-ms", flags.silence_timeout_ms,
      "time after which a silent leader is replaced although its connection is open (default: 1000,"
      " or the election timeout if that is set)")
      ->check(positive);
  add("--heartbeat-ms", flags.heartbeat_ms, "time between two heartbeats of a leader")
      ->check(positive)
      ->capture_default_str();
  add("--segment-kib", flags.segment_kib, "size of a segment file of the log")
      ->check(CLI::Range(4, 1 << 20))
      ->capture_default_str();
  add_window_flags(command, flags);
  add("--apply-batch", flags.apply_batch, "entries to apply before the node does something else")
      ->check(positive)
      ->capture_default_str();
  add("--apply-pause-us", flags.apply_pause_us, "pause after each such batch")
      ->check(CLI::Range(0, 1 << 30))
      ->capture_default_str();
  add_snapshot_flags(command, flags);
  add_memory_flag(command, flags.memory_mib_max);
  add_clients_flag(command, flags.clients_max);
  add_threads_flag(command, flags.connection_threads);
  add_tls_flags(command, flags.tls);
  command.add_flag("--insecure", flags.insecure,
                   "listen on addresses that other machines can reach, without any protection");
  add_local_locks(command, flags.allow_local_locks);
  command.add_flag("--trace", flags.trace, "print every event on standard error");
  add("--plant", flags.plant, "switch on an injected bug (only in the build `plants`)");
}

void add_flags_of_kind(CLI::App& command, ReplicaFlags& flags, const char* store) {
  flags.store = store;
  add_flags(command, flags);
  command.remove_option(command.get_option("--store"));
  command.get_option("--listen")->capture_default_str();
  flags.has_default_node = flags.node != 0;
  flags.has_default_peers = !flags.peers.empty();
}

Result<ReplicaSettings> understand(const ReplicaFlags& given) {
  ReplicaFlags flags = given;
  const Result<std::optional<Joining>> joining = add_defaults(flags);
  if (!joining) return joining.error();
  if (Status good = check_numbers(flags); !good) return good.error();
  const auto peers = parse_peers(flags.peers, NodeId(flags.node));
  if (!peers) return peers.error();
  const auto members = parse_members(flags, *peers);
  if (!members) return members.error();
  if (Status fits = check_membership(flags, *members); !fits) return fits.error();
  std::map<NodeId, Address> book = *peers;
  if (Status listed = add_listed(book, flags.peers_file); !listed) return listed.error();
  const auto listen_peers =
      parse_listen_peers(flags.listen_peers, book, NodeId(flags.node), flags.may_be_public());
  if (!listen_peers) return listen_peers.error();
  const Status reachable =
      check_new_address(given, *joining, book, book.at(NodeId(flags.node)), *listen_peers);
  if (!reachable) return reachable.error();
  const auto listen = parse_listen("--listen", flags.listen, flags.may_be_public());
  if (!listen) return listen.error();
  if (Status woven = select_plant(flags.plant); !woven) return woven.error();
  replica::ReplicaOptions options = to_options(flags, *members, *listen);
  // No member of an earlier store can know a port that the kernel chooses.
  if (listen_peers->port != 0) options.listen_first = startup::kListenFirst;
  // With an address for peers, the store may have grown. Without a list, the node cannot ask.
  options.needs_confirmation =
      listen_peers->port != 0 && (given.peers.empty() || given.has_default_peers);
  options.clients_max = flags.clients_max.value_or(default_clients_max(flags.memory_mib_max));
  return ReplicaSettings{
      .data = flags.data,
      .cluster = flags.cluster,
      .store = flags.store,
      .listen_peers = *listen_peers,
      .book = std::move(book),
      .peers_file = flags.peers_file,
      .allow_local_locks = flags.allow_local_locks,
      .trace = flags.trace,
      .options = std::move(options),
      .tls = flags.tls,
      .insecure = flags.insecure,
      .memory_mib_max = flags.memory_mib_max,
      .joining = *joining,
      .bootstrap = flags.bootstrap,
      .connection_threads = flags.connection_threads.value_or(default_connection_threads())};
}

Result<std::map<NodeId, Address>> read_peers(const std::string& path) {
  const auto lines = real::read_typed_file(path);
  if (!lines) return invalid("--peers-file " + lines.error().detail);
  std::map<NodeId, Address> peers;
  for (std::size_t number = 1; number <= lines->size(); ++number) {
    const std::string text = setting_in((*lines)[number - 1]);
    if (text.empty()) continue;
    const Status added = add_peer(peers, text, path + ":" + std::to_string(number));
    if (!added) return added.error();
  }
  return peers;
}

}  // namespace plumbline::process
