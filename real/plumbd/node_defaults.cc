#include "real/plumbd/node_defaults.h"

#include <unistd.h>

#include <algorithm>
#include <array>

#include "nodes/base/host.h"
#include "nodes/log/owner.h"
#include "real/asio/address.h"
#include "real/asio/directory_view.h"
#include "real/asio/server_name.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/stores/table.h"

namespace plumbline::process {
namespace {

Result<std::optional<Joining>> joining_of(const ReplicaFlags& flags, NodeId wanted, bool has_data) {
  if (flags.join_to.empty() && !flags.bootstrap.waits()) return std::optional<Joining>();
  const auto contacts = parse_contacts(flags.join_to, flags.tls);
  if (!contacts) return contacts.error();
  Joining joining{.contacts = *contacts, .node = wanted, .has_data = has_data};
  if (flags.join_token_file) {
    const Result<std::string> token = read_secret("--join-token-file", *flags.join_token_file);
    if (!token) return token.error();
    joining.token = *token;
  }
  return std::optional(std::move(joining));
}

bool is_one_of_several(const ReplicaFlags& flags) {
  if (!flags.join_to.empty()) return false;
  if (flags.join || flags.peers.size() > 1 || !flags.members.empty()) return true;
  if (!flags.peers.empty()) return flags.node == 0;
  if (flags.bootstrap.waits()) return false;
  // A node that is given a number has probably lost its --peer, and must not begin a store alone.
  if (flags.node > (flags.has_default_peers ? 1U : 0U)) return true;
  return !flags.peers_file.empty() && !owner_of_directory(flags.data);
}

}  // namespace

void add_join_flag(CLI::App& command, std::vector<std::string>& servers) {
  adder(command)("--join-to", servers,
                 "host:port,...: where a running store serves clients; this node becomes a member")
      ->delimiter(',');
}

std::string check_node_number(const std::string& text) {
  return text == "0" ? "0 is no node; nodes are numbered from 1" : "";
}

Status refuse_missing(const std::vector<std::pair<const char*, bool>>& flags) {
  std::string names;
  int count = 0;
  for (const auto& [name, is_missing] : flags) {
    if (is_missing) names.append(count++ == 0 ? "" : ", ").append(name);
  }
  if (count == 0) return {};
  return invalid(names + (count == 1 ? " is" : " are") +
                 " required for one of several first members; to add a node to a running store, "
                 "use --join-to");
}

std::optional<directory::Owner> owner_of_directory(const std::string& path) {
  if (path.empty()) return std::nullopt;
  const auto view = real::DirectoryView::open(path, log::read_owner);
  const auto found = view ? directory::read_contents(view->place()) : view.error();
  return found && found->owner().node ? std::optional(found->owner()) : std::nullopt;
}

Address reachable_address(Address listens) {
  std::array<char, 256> name{};
  if (is_any_host(listens.host) && ::gethostname(name.data(), name.size() - 1) == 0)
    listens.host = name.data();
  return listens;
}

Status refuse_wildcard(const char* flag, const Address& given, const Address& own,
                       const std::vector<std::string>& join_to, const char* remedy) {
  const auto has_name = [&](const std::string& text) {
    const Result<real::ServerName> server = real::parse_server(text);
    return server && server->address.host == own.host && !is_any_host(own.host);
  };
  if (!is_any_host(given.host) || std::ranges::any_of(join_to, has_name)) return {};
  return invalid(
      std::string(flag) + " has the wildcard " + text_of(given) +
      ", but the other nodes need an address at which they reach this one; give it with " + remedy);
}

Result<std::optional<Joining>> add_defaults(ReplicaFlags& flags) {
  if (flags.has_default_peers) flags.peers.clear();
  if (is_one_of_several(flags)) {
    const Status complete = refuse_missing({{"--node", flags.node == 0},
                                            {"--data", flags.data.empty()},
                                            {"--peer", flags.peers.empty()},
                                            {"--listen", flags.listen.empty()}});
    if (!complete) return complete.error();
    return joining_of(flags, NodeId(flags.node), owner_of_directory(flags.data).has_value());
  }
  if (flags.data.empty()) flags.data = "plumbd-" + flags.store;
  if (flags.listen.empty()) flags.listen = kind_named(flags.store).default_listen;
  const std::optional<directory::Owner> owner = owner_of_directory(flags.data);
  const NodeId wanted(flags.has_default_node ? 0 : flags.node);
  // A node that joins gets its number later.
  if (!wanted) flags.node = owner ? owner->node.value : 1;
  if (owner && (!flags.join_to.empty() || (flags.peers.empty() && flags.node != 1))) {
    flags.join = true;
    flags.replica = owner->replica ? owner->replica.value : flags.node;
    flags.cluster = owner->cluster;
  }
  if (flags.peers.empty()) {
    const std::string listens = flags.listen_peers.empty() ? "127.0.0.1:0" : flags.listen_peers;
    const Result<Address> address = parse_address(listens);
    if (!address) return invalid("--listen-peers " + listens + ": " + address.error().detail);
    flags.peers = {std::to_string(flags.node) + "=" + text_of(reachable_address(*address))};
  }
  return joining_of(flags, wanted, owner.has_value());
}

}  // namespace plumbline::process
