#include "real/plumbd/stores/etcd/dkv_variables.h"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/lower_case.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/typed_text.h"
#include "real/asio/address.h"
#include "real/command_line/parse.h"
#include "real/plumbd/log_flags.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/stores/etcd/kind.h"
#include "real/plumbd/tls_flags.h"

namespace plumbline::process {
namespace {

// Nodes connect to each other on a port that is higher by this than the one for gRPC.
constexpr std::uint16_t kPeerPortDistance = 10'000;
constexpr std::uint16_t kRpcPortMax = UINT16_MAX - kPeerPortDistance;

struct DkvNode {
  std::string id;
  Address rpc;
};

Result<std::string> read(const std::string& name, const std::string& example) {
  const char* const value = std::getenv(name.c_str());
  if (value != nullptr && !trimmed(value).empty()) return std::string(trimmed(value));
  return invalid(name + " is not set; for example " + name + "=" + example);
}

Result<std::uint16_t> read_port(const std::string& name, const std::string& example) {
  const Result<std::string> text = read(name, example);
  if (!text) return text.error();
  if (const auto port = parse_number<std::uint16_t>(*text); port && *port != 0) return *port;
  return invalid(name + " " + *text + " is no port; use a number from 1 to 65535");
}

Result<DkvNode> parse_node(const std::string& text) {
  const std::string where = "DKV_CLUSTER " + text;
  const std::size_t at = text.find('@');
  if (at == std::string::npos || at == 0) return invalid(where + ": write it as ID@host:port");
  const Result<Address> address = parse_address(text.substr(at + 1));
  if (!address) return invalid(where + ": " + address.error().detail);
  if (address->port == 0 || address->port > kRpcPortMax) {
    return invalid(where + ": use a port from 1 to " + std::to_string(kRpcPortMax) +
                   ", because nodes connect to each other " + std::to_string(kPeerPortDistance) +
                   " ports above it");
  }
  return DkvNode{text.substr(0, at), *address};
}

Result<std::vector<DkvNode>> read_cluster() {
  const auto text = read("DKV_CLUSTER", "a@127.0.0.1:7070,b@127.0.0.1:8080,c@127.0.0.1:9090");
  if (!text) return text.error();
  std::vector<DkvNode> nodes;
  for (std::size_t begin = 0; begin <= text->size();) {
    const std::size_t end = std::min(text->find(',', begin), text->size());
    Result<DkvNode> node = parse_node(text->substr(begin, end - begin));
    if (!node) return node.error();
    for (const DkvNode& other : nodes) {
      if (other.id == node->id)
        return invalid("DKV_CLUSTER: node " + node->id + " is listed twice");
      if (other.rpc == node->rpc) {
        return invalid("DKV_CLUSTER: nodes " + other.id + " and " + node->id +
                       " have the same address, " + text_of(node->rpc));
      }
    }
    nodes.push_back(std::move(*node));
    begin = end + 1;
  }
  return nodes;
}

// Sets the level of the log. Returns whether each event is printed too.
Result<bool> apply_log_level() {
  const Result<std::string> level = read("DKV_LOG_LEVEL", "info");
  if (!level) return false;
  const std::string word = lower_case(*level);
  if (word == "debug" || word == "info" || word == "warn" || word == "warning" || word == "error") {
    set_log_level(word);
    return word == "debug";
  }
  return invalid("DKV_LOG_LEVEL " + *level + " is unknown; use debug, info, warn or error");
}

Status read_switch(const std::string& name, bool& on) {
  const Result<std::string> text = read(name, "true");
  if (!text) return {};
  const std::string word = lower_case(*text);
  on = word == "true" || word == "1";
  if (on || word == "false" || word == "0") return {};
  return invalid(name + " " + *text + " is unknown; use true or false");
}

// Each flag of plumbd for TLS has a variable: DKV_CERT_FILE for --cert-file.
Status read_protection(ReplicaFlags& flags) {
  CLI::App variables;
  add_tls_flags(variables, flags.tls);
  for (CLI::Option* const option : variables.get_options()) {
    const std::string own = option->get_envname();
    if (own.empty()) continue;
    option->envname("DKV" + own.substr(own.find('_')));
    bool on = false;
    if (option->get_expected() != 0) continue;
    if (Status known = read_switch(option->get_envname(), on); !known) return known;
  }
  const char* const program = "dkv";
  if (const auto error = parse_arguments(variables, 1, &program)) {
    return invalid(std::string("a variable for TLS is wrong: ") + error->what());
  }
  return read_switch("DKV_INSECURE", flags.insecure);
}

std::uint16_t peer_port(const DkvNode& node) {
  return static_cast<std::uint16_t>(node.rpc.port + kPeerPortDistance);
}

Status check_own(const DkvNode& self, std::uint16_t rpc_port, std::uint16_t rest_port,
                 bool may_be_public) {
  if (self.rpc.port != rpc_port) {
    return invalid("DKV_RPC_PORT " + std::to_string(rpc_port) + " is not the port of node " +
                   self.id + " in DKV_CLUSTER, " + std::to_string(self.rpc.port));
  }
  if (rest_port == rpc_port || rest_port == peer_port(self)) {
    return invalid("DKV_REST_PORT " + std::to_string(rest_port) + " is taken by " +
                   (rest_port == rpc_port ? "DKV_RPC_PORT" : "the connections of nodes") +
                   "; choose another port");
  }
  const Result<bool> loopback = real::is_loopback(self.rpc);
  if (!loopback) return Error{Errc::kInvalid, "DKV_CLUSTER: " + loopback.error().detail, true};
  if (*loopback || may_be_public) return {};
  return invalid("DKV_CLUSTER " + self.id + "@" + text_of(self.rpc) +
                 " is not a loopback address: every machine that reaches it could read and write;"
                 " protect it with TLS, or set DKV_INSECURE=true to allow that");
}

}  // namespace

Result<ReplicaSettings> read_dkv_variables() {
  const Result<std::string> id = read("DKV_NODE_ID", "a");
  if (!id) return id.error();
  const Result<std::uint16_t> rpc_port = read_port("DKV_RPC_PORT", "7070");
  if (!rpc_port) return rpc_port.error();
  const Result<std::uint16_t> rest_port = read_port("DKV_REST_PORT", "7071");
  if (!rest_port) return rest_port.error();
  const Result<std::string> data = read("DKV_DB_PATH", "a.db");
  if (!data) return data.error();
  const Result<std::vector<DkvNode>> nodes = read_cluster();
  if (!nodes) return nodes.error();
  const Result<bool> trace = apply_log_level();
  if (!trace) return trace.error();
  const auto self = std::find_if(nodes->begin(), nodes->end(),
                                 [&](const DkvNode& node) { return node.id == *id; });
  if (self == nodes->end()) return invalid("DKV_NODE_ID " + *id + " is not in DKV_CLUSTER");
  ReplicaFlags flags;
  Status good = read_protection(flags);
  if (good) good = check_own(*self, *rpc_port, *rest_port, flags.may_be_public());
  if (!good) return good.error();

  flags.data = *data;
  flags.store = kMvccKind.name;
  flags.trace = *trace;
  flags.listen = text_of(self->rpc);
  flags.node = static_cast<std::uint32_t>(self - nodes->begin()) + 1;
  for (const DkvNode& node : *nodes) {
    Address peer = node.rpc;
    peer.port = peer_port(node);
    flags.peers.push_back(std::to_string(flags.peers.size() + 1) + "=" + text_of(peer));
  }
  Result<ReplicaSettings> settings = understand(flags);
  if (!settings) return settings;
  settings->options.name = *id;
  settings->options.other_client_addresses.push_back({self->rpc.host, *rest_port});
  return settings;
}

}  // namespace plumbline::process
