#include "real/plumbd/node_flags.h"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>

#include "nodes/base/lower_case.h"
#include "nodes/base/parse_number.h"
#include "nodes/service/access/rights.h"
#include "real/asio/address.h"
#include "real/asio/typed_file.h"
#include "real/command_line/refusal.h"
#include "real/plumbd/log_line.h"

#ifdef PLUMBLINE_PLANTS
#include "plumbline_plants.h"
#endif

namespace plumbline::process {
namespace {

// Port 0 is any free port, for tests.
Status check_addresses(const std::map<NodeId, Address>& book) {
  for (auto one = book.begin(); one != book.end(); ++one) {
    const auto same = std::find_if(std::next(one), book.end(), [&](const auto& other) {
      return other.second == one->second && one->second.port != 0;
    });
    if (same == book.end()) continue;
    return invalid("nodes " + std::to_string(one->first.value) + " and " +
                   std::to_string(same->first.value) + " have the same address, " +
                   text_of(one->second) + "; correct --peer or the peers file");
  }
  return {};
}

}  // namespace

Result<std::pair<NodeId, Address>> parse_peer(const std::string& text) {
  const std::size_t equals = text.find('=');
  const std::uint32_t number = parse_number<std::uint32_t>(text.substr(0, equals)).value_or(0);
  if (equals == std::string::npos || number == 0 || number == UINT32_MAX) {
    return invalid("write it as N=host:port, with N from 1 to 4294967294");
  }
  const Result<Address> address = parse_address(lower_case(text.substr(equals + 1)));
  if (!address) return address.error();
  return std::pair(NodeId(number), *address);
}

Status add_peer(std::map<NodeId, Address>& peers, const std::string& text,
                const std::string& where) {
  const auto peer = parse_peer(text);
  if (!peer) return invalid(where + ": " + peer.error().detail);
  if (peers.insert(*peer).second) return {};
  return invalid(where + ": node " + std::to_string(peer->first.value) + " is listed twice");
}

Result<std::map<NodeId, Address>> parse_peers(const std::vector<std::string>& texts, NodeId self) {
  std::map<NodeId, Address> peers;
  for (const std::string& text : texts) {
    if (const Status added = add_peer(peers, text, "--peer " + text); !added) return added.error();
  }
  if (peers.contains(self)) return peers;
  const std::string node = std::to_string(self.value);
  return invalid("--node " + node + " has no address; add --peer " + node + "=host:port");
}

Result<Address> parse_listen_peers(const std::string& text, const std::map<NodeId, Address>& book,
                                   NodeId self, bool insecure) {
  if (const Status good = check_addresses(book); !good) return good.error();
  if (text.empty()) return parse_listen("--peer", text_of(book.at(self)), insecure);
  return parse_listen("--listen-peers", text, insecure);
}

// Other machines must not reach an unprotected node by accident.
Result<Address> parse_listen(const char* flag, const std::string& text, bool insecure) {
  const Result<Address> address = parse_address(text);
  if (!address) return invalid(std::string(flag) + " " + text + ": " + address.error().detail);
  const auto loopback = real::is_loopback(*address);
  if (!loopback) {
    const std::string line = std::string(flag) + " " + text + ": " + loopback.error().detail;
    return Error{Errc::kInvalid, line, /*by_system=*/true};
  }
  if (!insecure && !*loopback) {
    return invalid(std::string(flag) + " " + text +
                   " is not a loopback address: every machine that reaches it could read and write;"
                   " require TLS certificates, or pass --insecure to allow that");
  }
  return *address;
}

void warn_of_hidden_names(const std::map<NodeId, Address>& book, NodeId self,
                          const std::vector<Address>& addresses) {
  const bool has_one_machine = std::all_of(book.begin(), book.end(), [&](const auto& node) {
    return node.second.host == book.at(self).host;
  });
  if (has_one_machine) return;
  for (const Address& address : addresses) {
    if (!real::has_name(address) || address.host == "localhost") continue;
    const Result<bool> loopback = real::is_loopback(address);
    if (!loopback || !*loopback) continue;
    log_notice(self, {.text = "cannot be reached from other machines at " + text_of(address) +
                              ": this name is a loopback address here; correct /etc/hosts, or"
                              " listen on an IP address"});
  }
}

void warn_of_unknown_variables(const CLI::App& app, const char* prefix) {
  for (const std::string& line : unknown_variables(app, prefix)) log_line("warning", line);
}

Result<std::string> read_secret(const std::string& flag, const std::string& path) {
  const auto lines = real::read_typed_file(path);
  if (!lines) return invalid(flag + " " + lines.error().detail);
  std::string text;
  for (const std::string& line : *lines) text += line + "\n";
  return std::string(trimmed(text));
}

Result<std::string> read_token(const std::string& path) {
  Result<std::string> text = read_secret("--admin-token-file", path);
  const auto problem = text ? access::problem_of_secret(*text) : std::nullopt;
  if (problem) return invalid("--admin-token-file " + path + ": " + *problem);
  return text;
}

Status select_plant(const std::string& id) {
#ifdef PLUMBLINE_PLANTS
  if (plants::select(id)) return {};
  return invalid("--plant " + id + ": this build has no such injected bug");
#else
  if (id.empty()) return {};
  return invalid("--plant " + id + ": this build has no injected bugs; use the plants build");
#endif
}

}  // namespace plumbline::process
