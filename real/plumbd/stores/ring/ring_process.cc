#include "real/plumbd/stores/ring/ring_process.h"

#include <signal.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <optional>

#include "real/asio/address.h"
#include "real/console/logbook.h"
#include "real/console/ring.h"
#include "real/embed/client.h"
#include "real/plumbd/backup_file.h"
#include "real/plumbd/console_flags.h"
#include "real/plumbd/descriptors.h"
#include "real/plumbd/log_line.h"
#include "real/plumbd/node_defaults.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/signals.h"
#include "real/plumbd/stores/ring/ring_joining.h"
#include "real/plumbd/supervisor.h"
#include "real/plumbd/tls_flags.h"
#include "real/plumbd/trace_log.h"

namespace plumbline::process {
namespace {

constexpr const char* kDefaultRingPeer = "127.0.0.1:7100";

// Errors: a line for the operator.
Status complete_ring_flags(RingFlags& flags) {
  embed::Options& options = flags.options;
  if (!flags.peers.empty() || !flags.members_file.empty())
    return refuse_missing({{"--node", options.node == 0}, {"--data", options.data.empty()}});
  if (options.data.empty()) options.data = "plumbd-ring";
  if (options.listen_peers.empty()) options.listen_peers = kDefaultRingPeer;
  const auto listens = parse_listen("--listen-peers", options.listen_peers,
                                    flags.insecure || options.tls.peers.requires_certificates());
  if (!listens) return listens.error();
  const Address own = reachable_address(*listens);
  const std::uint32_t given = options.node;
  const bool joins = !flags.join_to.empty() || options.node > 1;
  if (joins && !owner_of_directory(options.data)) {
    Status reachable = refuse_wildcard(
        "--listen-peers", *listens, own, flags.join_to,
        "--listen-peers HOST:PORT, or with --node N --peer N=HOST:PORT in place of --join-to");
    if (!reachable) return reachable;
  }
  if (Status joined = join_ring(flags, own); !joined) return joined;
  // The first node of a ring keeps its --node when it gets a --join-to. A restore renumbers nodes.
  if (given != 0 && given != options.node) {
    log_line("warning", "ignores --node " + std::to_string(given) +
                            ", because its ring has it as node " + std::to_string(options.node));
  }
  // At a discovery that has a ring, a second node 1 would take the place of the first.
  const bool has_discovery = !options.discovery.empty();
  if (options.node == 0 && has_discovery) {
    return invalid(
        "--discovery needs --node: 1 for the first node of a ring; start the others "
        "with --join-to");
  }
  if (options.node > 1 && !has_discovery) return refuse_missing({{"--peer", true}});
  options.node = std::max(options.node, 1U);
  flags.peers = {std::to_string(options.node) + "=" + text_of(own)};
  return {};
}

Result<std::vector<embed::Member>> ring_members(const RingFlags& flags) {
  if (!flags.members_file.empty()) return embed::read_members(flags.members_file);
  const NodeId self(flags.options.node);
  const auto peers = parse_peers(flags.peers, self);
  if (!peers) return peers.error();
  std::vector<embed::Member> members;
  for (const auto& [node, address] : *peers) {
    members.push_back({node.value, "n" + std::to_string(node.value), text_of(address),
                       node == self ? flags.weight : 1});
  }
  return members;
}

// Errors: kInvalid, with one line for the operator.
Result<embed::Options> understand_ring(RingFlags& flags) {
  if (flags.restore && !flags.join_to.empty() && !flags.bootstrap.is_init)
    return invalid("--restore excludes --join-to; restore with `plumbd init`");
  // If the discovery has no ring, it may have lost it. Without a list, the node cannot ask.
  const bool is_unlisted =
      !flags.options.discovery.empty() && flags.peers.empty() && flags.members_file.empty();
  if (const Status completed = complete_ring_flags(flags); !completed) return completed.error();
  if (flags.weight != 1 && flags.options.discovery.empty())
    return invalid("--weight requires --discovery");
  embed::Options options = flags.options;
  const NodeId self(options.node);
  const auto members = ring_members(flags);
  if (!members) return members.error();
  std::map<NodeId, Address> peers;
  for (const embed::Member& member : *members)
    peers[NodeId(member.node)] = *parse_address(member.address);
  if (!peers.contains(self)) {
    return invalid("--node " + std::to_string(self.value) + " has no line in " +
                   flags.members_file);
  }
  const auto listen_peers =
      parse_listen_peers(options.listen_peers, peers, self,
                         flags.insecure || options.tls.peers.requires_certificates());
  if (!listen_peers) return listen_peers.error();
  const auto listen = parse_listen("--listen", options.listen,
                                   flags.insecure || options.tls.clients.requires_certificates());
  if (!listen) return listen.error();
  if (const Status selected = select_plant(flags.plant); !selected) return selected.error();
  warn_of_hidden_names(peers, self, {*listen_peers, *listen});
  const Status allowed =
      check_bootstrap(flags.bootstrap, flags.restore.has_value(), members->size() > 1);
  if (!allowed) return allowed.error();
  options.no_bootstrap = flags.bootstrap.no_bootstrap || !flags.join_to.empty() || is_unlisted;
  options.expected_ring = flags.bootstrap.expected;
  options.members = *members;
  if (const auto contacts = parse_contacts(flags.join_to, options.tls)) {
    for (const Address& one : contacts->servers) options.listed.push_back(text_of(one));
  }
  if (options.discovery_api_key.empty()) options.discovery_api_key = options.api_key;
  if (flags.merger == "counter") options.merger = std::make_shared<embed::CounterMerger>();
  options.revert_timeout = milliseconds(flags.timeout_ms);
  options.tombstone_ttl = milliseconds(flags.tombstone_ttl_ms);
  options.stop_signals = {SIGTERM, SIGINT};
  if (options.tls.has_files()) options.reload_signals = {SIGHUP};
  if (!flags.restore || is_left_over(*flags.restore, options.data)) return options;
  const auto backup = open_backup(*flags.restore, "the backup");
  if (!backup) return backup.error();
  options.backup = *backup;
  return options;
}

// Adds the console, the requests of plumbctl and the route for --join-to. `flags` outlive the node.
Status add_operator_routes(embed::Options& options, RingFlags& flags) {
  flags.console.origins = options.origins;
  Result<console::Options> page = understand(flags.console);
  if (!page) return page.error();
  const auto logbook = page->logbook = std::make_shared<console::Logbook>();
  const NodeId self(options.node);
  options.notice = [self, logbook](const Notice& notice) {
    log_notice(self, notice);
    logbook->note(notice);
  };
  options.ready = [self, notice = options.notice](const std::string& address) {
    announce_ready(self, address);
    notice({Notice::Level::kInfo, "runs version " PLUMBLINE_VERSION});
  };
  options.extend = [&flags, page = *page](service::Front& front, ring::Node& node,
                                          real::Meters& meters) {
    console::serve_ring(
        {front, node, meters, *parse_address(flags.options.listen), flags.options.api_key}, page);
    add_join_route(front.http(), node, flags);
  };
  return {};
}

Exit init_ring(const RingFlags& flags, const embed::Options& options) {
  const Status alone = rule_out_ring(flags, options);
  const Result<std::uint64_t> identity = alone ? embed::create_ring(options) : alone.error();
  if (!identity) {
    log_line("error", identity.error().sentence());
    return exit_of(identity.error());
  }
  announce_cluster(*identity, options.data);
  return Exit::kStopped;
}

void add_ring_member_flags(CLI::App& command, RingFlags& flags) {
  const auto add = adder(command);
  embed::Options& options = flags.options;
  add("--peer", flags.peers,
      "N=host:port,...: where nodes reach each other. With --discovery this node is enough; "
      "without,"
      " name all members, which stay the same for the life of the data")
      ->delimiter(',');
  add("--members-file", flags.members_file, "the same as lines N=host:port [NAME [WEIGHT]]")
      ->excludes("--peer");
  add("--discovery", options.discovery,
      "[https://]host:port,...: the members of `plumbd discovery`")
      ->delimiter(',');
  add("--service", options.service, "name of the ring at the discovery")->capture_default_str();
  add("--discovery-api-key", options.discovery_api_key, "of the discovery (default: --api-key)");
  add("--members", options.founders, "nodes with which a new ring begins (default: all peers)")
      ->delimiter(',');
  add("--weight", flags.weight, "this node's share of the keys; another weight moves keys")
      ->excludes("--members-file")
      ->capture_default_str();
  add("--replaces", options.replaces, "a member that leaves when this node joins");
}

void add_ring_setting_flags(CLI::App& command, RingFlags& flags) {
  const auto add = [&](const char* name, auto& value, const CLI::Validator& check,
                       const char* what) {
    adder(command)(name, value, what)->check(check)->capture_default_str();
  };
  const CLI::Range copies(1, 100);
  const CLI::Range time(std::int64_t{1}, std::int64_t{1'000'000'000'000});
  embed::Options& options = flags.options;
  add("--copies", options.copies, copies, "nodes that keep each key");
  add("--read-quorum", options.read_quorum, copies, "copies that a request asks for");
  add("--write-quorum", options.write_quorum, copies, "copies on disk before a write is confirmed");
  add("--points", options.points, CLI::Range(1, 4096), "on the ring for each unit of weight");
  add("--merger", flags.merger, CLI::IsMember({"last-ts", "counter"}), "joins two values of a key");
  add("--timeout-ms", flags.timeout_ms, time, "until a request without a quorum ends");
  add("--tombstone-ttl-ms", flags.tombstone_ttl_ms, time, "least time for which a delete is kept");
}

}  // namespace

void add_flags(CLI::App& command, RingFlags& flags) {
  const auto add = adder(command);
  add("--node", flags.options.node, "number of this node, from 1")
      ->check(CLI::Validator(check_node_number, ""));
  add("--data", flags.options.data,
      "data directory of this node; created if missing (default: plumbd-ring)");
  add("--cluster-id", flags.options.cluster,
      "number of the cluster; nodes of other clusters are refused")
      ->capture_default_str();
  add_ring_member_flags(command, flags);
  add_restore_flag(command, flags.restore);
  add_join_flag(command, flags.join_to);
  command.get_option("--join-to")->excludes("--peer", "--members-file");
  add_flags(command, flags.bootstrap);
  add("--listen-peers", flags.options.listen_peers,
      "host:port where this node listens for other nodes (default: its --peer, or 127.0.0.1:7100)");
  add("--listen", flags.options.listen, "host:port where this node listens for clients")
      ->capture_default_str();
  add("--api-key", flags.options.api_key,
      "clients must send it in the header X-Api-Key (default: none)");
  add_host_flag(command, flags.options.origins);
  add_ring_setting_flags(command, flags);
  add_memory_flag(command, flags.options.memory_mib_max);
  add_clients_flag(command, flags.clients_max);
  add_threads_flag(command, flags.options.connection_threads);
  add_tls_flags(command, flags.options.tls);
  command.add_flag("--insecure", flags.insecure,
                   "listen on addresses that other machines can reach, without any protection");
  add_local_locks(command, flags.options.allow_local_locks);
  command.add_flag("--trace", flags.trace, "print every event on standard error");
  add("--plant", flags.plant, "switch on an injected bug (only in the build `plants`)");
}

Exit run_ring(const RingFlags& given) {
  RingFlags flags = given;
  auto options = understand_ring(flags);
  if (const Status good = options ? add_operator_routes(*options, flags) : options.error(); !good) {
    log_refusal(good.error().detail);
    return exit_of(good.error());
  }
  if (flags.bootstrap.is_init) return init_ring(flags, *options);
  TraceLog trace;
  if (flags.trace) options->trace = &trace;
  const NodeId self(flags.options.node);
  options->clients_max = flags.clients_max.value_or(default_clients_max(options->memory_mib_max));
  if (!options->connection_threads) options->connection_threads = default_connection_threads();
  options->open_tables_max = descriptors_for_tables(options->clients_max);
  options->stopping = [self](int signal) { begin_to_stop(self, signal); };
  ::signal(SIGPIPE, SIG_IGN);
  // Until the node takes the signal. It reads its files after that.
  if (!options->reload_signals.empty()) ::signal(SIGHUP, SIG_IGN);
  let_hang_up();
  embed::Client node(std::move(*options));
  const Status ended = node.start();
  if (ended) return Exit::kStopped;
  const Error& error = ended.error();
  if (error.code == Errc::kCrashed) {
    log_line("error", "node " + std::to_string(flags.options.node) + " halts: " + error.detail);
    return Exit::kHalted;
  }
  log_line("error", error.sentence());
  return exit_of(error);
}

}  // namespace plumbline::process
