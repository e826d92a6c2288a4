#include "real/tls/open_peers.h"

#include <algorithm>
#include <utility>

namespace plumbline::tls {

void OpenPeer::remember_chain(const SSL* ssl) {
  const auto keep = [this](X509* certificate) {
    if (certificate != nullptr && X509_up_ref(certificate) == 1) chain.emplace_back(certificate);
  };
  keep(SSL_get0_peer_certificate(ssl));
  // A connection between nodes has only the chain that was sent.
  for (STACK_OF(X509)* const issuers :
       {SSL_get0_verified_chain(ssl), SSL_get_peer_cert_chain(ssl)}) {
    for (int i = 0; i < sk_X509_num(issuers); ++i) keep(sk_X509_value(issuers, i));
  }
}

void OpenPeers::add(const std::shared_ptr<OpenPeer>& peer) {
  if (is_listed(*peer)) peer->is_revoked = true;
  if (peers_.size() >= prune_at_) {
    std::erase_if(peers_, [](const auto& one) { return one.expired(); });
    prune_at_ = 2 * peers_.size();
  }
  peers_.push_back(peer);
}

void OpenPeers::check_with(std::shared_ptr<const Credentials> credentials) {
  credentials_ = std::move(credentials);
  for (const std::weak_ptr<OpenPeer>& one : peers_) {
    const std::shared_ptr<OpenPeer> peer = one.lock();
    if (peer && is_listed(*peer) && !peer->is_revoked.exchange(true) && peer->on_revoked)
      peer->on_revoked();
  }
}

bool OpenPeers::is_listed(const OpenPeer& peer) const {
  return std::ranges::any_of(
      peer.chain, [this](const auto& one) { return credentials_->is_revoked(one.get()); });
}

}  // namespace plumbline::tls
