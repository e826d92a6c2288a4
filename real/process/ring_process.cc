#include "real/process/ring_process.h"

#include <signal.h>

#include <algorithm>
#include <cstdio>
#include <optional>

#include "real/asio/address.h"
#include "real/embed/client.h"
#include "real/process/descriptors.h"
#include "real/process/log_line.h"
#include "real/process/node_flags.h"
#include "real/process/signals.h"
#include "real/process/trace_log.h"

namespace plumbline::process {
namespace {

// Each client takes memory, however many descriptors the system allows.
constexpr std::uint64_t kRingClientsMax = 10'000;

// Errors: kInvalid, with one line for the operator.
Result<embed::Options> understand_ring(const RingFlags& flags) {
  const NodeId self(flags.node);
  const auto peers = parse_peers(flags.peers, self);
  if (!peers) return peers.error();
  const auto listen_peers = parse_listen_peers(flags.listen_peers, *peers, self, flags.insecure);
  if (!listen_peers) return listen_peers.error();
  const auto listen = parse_listen("--listen", flags.listen, flags.insecure);
  if (!listen) return listen.error();
  if (const Status selected = select_plant(flags.plant); !selected) return selected.error();
  warn_of_hidden_names(*peers, self, {*listen_peers, *listen});
  embed::Options options{.node = flags.node,
                         .data = flags.data,
                         .listen_peers = text_of(*listen_peers),
                         .listen = flags.listen,
                         .api_key = flags.api_key,
                         .copies = flags.copies,
                         .read_quorum = flags.read_quorum,
                         .write_quorum = flags.write_quorum,
                         .cluster = flags.cluster,
                         .allow_local_locks = flags.allow_local_locks,
                         .stop_signals = {SIGTERM, SIGINT}};
  for (const auto& [member, address] : *peers) {
    const std::string number = std::to_string(member.value);
    options.members.push_back({member.value, "n" + number, text_of(address)});
  }
  return options;
}

}  // namespace

void add_flags(CLI::App& command, RingFlags& flags) {
  const auto add = adder(command);
  const CLI::Range copies(1, 100);
  add("--node", flags.node, "number of this node, from 1")->required();
  add("--data", flags.data, "data directory of this node; created if missing")->required();
  add("--cluster-id", flags.cluster, "number of the cluster; nodes of other clusters are refused")
      ->capture_default_str();
  add("--peer", flags.peers,
      "N=host:port,...: all members of the ring, and where nodes reach them; this stays the "
      "same for the life of the data")
      ->required()
      ->delimiter(',');
  add("--listen-peers", flags.listen_peers,
      "host:port where this node listens for other nodes (default: its --peer)");
  add("--listen", flags.listen, "host:port where this node listens for clients")
      ->capture_default_str();
  add("--api-key", flags.api_key, "clients must send it in the header X-Api-Key (default: none)");
  add("--copies", flags.copies, "nodes that keep each key")->check(copies)->capture_default_str();
  add("--read-quorum", flags.read_quorum, "copies that a request asks for")
      ->check(copies)
      ->capture_default_str();
  add("--write-quorum", flags.write_quorum, "copies on disk before a write is confirmed")
      ->check(copies)
      ->capture_default_str();
  command.add_flag("--insecure", flags.insecure,
                   "listen on addresses that other machines can reach, without any protection");
  add_local_locks(command, flags.allow_local_locks);
  command.add_flag("--trace", flags.trace, "print every event on standard error");
  add("--plant", flags.plant,
      "switch a plant on, a bug compiled in on purpose (plants build only)");
}

Exit run_ring(const RingFlags& flags) {
  auto options = understand_ring(flags);
  if (!options) {
    std::fprintf(stderr, "plumbd: %s\n", options.error().detail.c_str());
    return exit_of(options.error());
  }
  TraceLog trace;
  if (flags.trace) options->trace = &trace;
  const NodeId self(flags.node);
  options->clients_max = std::min(kRingClientsMax, descriptors_for_clients());
  options->ready = [self](const std::string& address) {
    std::printf("ready: node %u serves clients on %s\n", self.value, address.c_str());
    std::fflush(stdout);
    log_notice(self, {Notice::Level::kInfo, "runs version " PLUMBLINE_VERSION});
  };
  options->notice = [self](const Notice& notice) { log_notice(self, notice); };
  options->stopping = [self](int signal) { begin_to_stop(self, signal); };
  ::signal(SIGPIPE, SIG_IGN);
  let_hang_up();
  embed::Client node(std::move(*options));
  const Status ended = node.start();
  if (ended) return Exit::kStopped;
  const Error& error = ended.error();
  if (error.code == Errc::kCrashed) {
    log_line("error", "node " + std::to_string(flags.node) + " halts: " + error.detail);
    return Exit::kHalted;
  }
  log_line("error", error.detail.empty() ? error.message() : error.detail);
  return exit_of(error);
}

}  // namespace plumbline::process
