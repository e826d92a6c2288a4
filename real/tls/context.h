#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "nodes/world/notice.h"
#include "real/asio/cipher.h"
#include "real/tls/options.h"

namespace plumbline::tls {

class Credentials;
class OpenPeers;

// Makes the ciphers of one kind of connection.
class Context final : public real::Ciphers {
 public:
  // The flags from which the files come, for messages.
  struct Flags {
    std::string cert;
    std::string key;
    std::string trusted_ca;
    std::string crl;
  };

  struct Setup {
    Settings settings;
    Flags flags;
    std::vector<std::string> cipher_suites;
    bool verifies_servers = true;
    // By ALPN, when it connects. etcd needs that for gRPC; plumbd does not.
    bool offers_http2 = false;
    bool counts_failures = true;  // in its notices
    std::string accepts;          // for messages: "client" or "node"
    TakeNotice notice;            // may be absent
    Versions versions = {};
    // The key usages that the certificate of this end needs.
    bool needs_server_auth = false;
    bool needs_client_auth = false;
    // The context of the peer port, if that requires certificates. Its credentials are used for a
    // connection whose two ends both have this.
    std::shared_ptr<Context> nodes = {};
    std::string advice = {};  // ends each notice of a failure
    // A caller's certificate needs serverAuth too. One CA may sign those of nodes and of clients.
    bool accepts_only_servers = false;
  };

  explicit Context(Setup setup);

  // Reads the files, and changes nothing. Errors: kInvalid, with a line for the operator.
  Result<std::shared_ptr<Credentials>> read() const;
  // The same, but it also refuses a certificate that would fail where the present one works.
  // REQUIRES: it has credentials.
  Result<std::shared_ptr<Credentials>> read_renewed() const;
  // For all later connections. Open ones end if their certificates are revoked now.
  void use(std::shared_ptr<Credentials> credentials);
  // Both.
  Status load();
  // Where read() finds the certificate from now on.
  void set_certificate(std::string cert_file, std::string key_file);

  // Each first reads the files again if they have changed, unless one of them is bad.
  // REQUIRES: it has credentials.
  std::unique_ptr<real::Cipher> accept() override;
  std::unique_ptr<real::Cipher> connect(const std::string& host) override;
  void report(Side side, const Address& peer, const std::string& reason) override;
  // Reads changed files too. The result is valid until the next call of this context.
  const Credentials& current();

 private:
  struct Failures {
    std::uint64_t count = 0;
    std::chrono::steady_clock::time_point silent_until;
  };

  void follow_files();
  std::unique_ptr<real::Cipher> begin(Side side, const std::string& host);

  Setup setup_;
  std::shared_ptr<Credentials> credentials_;
  std::shared_ptr<OpenPeers> open_;           // null without a revocation list
  std::map<std::string, Failures> failures_;  // by reason
  std::string bad_version_;                   // of the files, when they last could not be used
  std::chrono::steady_clock::time_point retry_at_;
};

}  // namespace plumbline::tls
