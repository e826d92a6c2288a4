#pragma once

#include <openssl/ssl.h>

#include <atomic>
#include <cstddef>
#include <memory>
#include <vector>

#include "nodes/base/unique_function.h"
#include "real/tls/credentials.h"
#include "real/tls/owned.h"

namespace plumbline::tls {

// The other end of one connection. A connection thread may read `is_revoked`; all else belongs to
// the node's loop.
struct OpenPeer {
  // Takes the certificate and its issuers. REQUIRES: the handshake is complete.
  void remember_chain(const SSL* ssl);

  std::vector<Owned<X509, X509_free>> chain;
  std::atomic<bool> is_revoked = false;
  UniqueFunction<void()> on_revoked;  // may be absent
};

// The open connections of one Context, so that a new revocation list also applies to them.
//
// Invariant: each peer that the present list names has `is_revoked`.
class OpenPeers {
 public:
  // The list may have changed during the handshake. This does not call `on_revoked`.
  void add(const std::shared_ptr<OpenPeer>& peer);
  void check_with(std::shared_ptr<const Credentials> credentials);

 private:
  bool is_listed(const OpenPeer& peer) const;

  std::shared_ptr<const Credentials> credentials_;
  std::vector<std::weak_ptr<OpenPeer>> peers_;
  std::size_t prune_at_ = 0;  // a size of `peers_`
};

}  // namespace plumbline::tls
