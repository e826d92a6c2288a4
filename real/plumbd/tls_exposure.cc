#include "real/plumbd/tls_exposure.h"

#include <algorithm>
#include <string>
#include <vector>

#include "real/asio/address.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/stores/table.h"

namespace plumbline::process {
namespace {

bool is_public(const Address& address) {
  const Result<bool> loopback = real::is_loopback(address);
  return !loopback || !*loopback;
}

Error refuse_public(const Address& address, const std::string& remedy) {
  return invalid(
      text_of(address) +
      " is not a loopback address: every machine that reaches it could read and write; " + remedy +
      ", or pass --insecure to allow that");
}

Status guard_client_address(ReplicaSettings& settings, const Address& address) {
  if (!is_public(address)) return {};
  const tls::Settings& clients = settings.tls.clients;
  if (!clients.has_certificate() ||
      std::ranges::count(settings.plain_client_addresses, address) > 0) {
    return refuse_public(address, "serve it with TLS and --client-cert-auth");
  }
  if (clients.requires_certificates()) return {};
  const auto protect = kind_named(settings.store).protect_clients;
  const auto remedy = protect == nullptr ? "add --client-cert-auth" : protect(settings);
  return remedy ? refuse_public(address, *remedy) : Status();
}

}  // namespace

Status guard_public_addresses(ReplicaSettings& settings) {
  if (settings.insecure || !settings.tls.listens_with_tls()) return {};
  if (!settings.tls.peers.requires_certificates() && is_public(settings.listen_peers)) {
    return refuse_public(settings.listen_peers, "serve it with TLS and --peer-client-cert-auth");
  }
  std::vector<Address> addresses = settings.options.other_client_addresses;
  addresses.insert(addresses.begin(), settings.options.client_address);
  for (const Address& address : addresses) {
    if (Status guarded = guard_client_address(settings, address); !guarded) return guarded;
  }
  return {};
}

}  // namespace plumbline::process
