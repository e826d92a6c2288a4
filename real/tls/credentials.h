#pragma once

#include <openssl/ssl.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "real/tls/context.h"
#include "real/tls/owned.h"

namespace plumbline::tls {

using Ssl = Owned<SSL, SSL_free>;

// The files of one Context, as they were when they were read.
class Credentials {
 public:
  // Errors: kInvalid, with a line that names the flag and the file.
  static Result<std::shared_ptr<Credentials>> read(const Context::Setup& setup);
  explicit Credentials(const Context::Setup& setup);
  Credentials(const Credentials&) = delete;
  Credentials& operator=(const Credentials&) = delete;

  // The result must not outlive this.
  Ssl accept() const;
  Ssl connect(const std::string& host);
  bool names_users() const { return settings_.client_cert_auth; }
  // version_of_files() from before they were read, so that a change meanwhile is noticed.
  const std::string& version() const { return version_; }

  // Lets `ssl`, which comes from other credentials, use these if its other end is a node too.
  // REQUIRES: these require certificates, and outlive `ssl`.
  void offer_to_nodes(SSL* ssl);
  // Whether a listener with these credentials would accept their certificate from a caller.
  bool accepts_itself() const;
  bool is_revoked(X509* certificate) const;

  // Refuses another certificate that has a flaw which that of `former` has not.
  Status check_renewal_of(const Credentials& former) const;
  // Until the certificate and the authorities expire, by the flag of their file; then 0.
  std::map<std::string, std::uint64_t> seconds_left() const;
  // For the operator: the dates that make handshakes fail, now or soon.
  std::vector<std::string> warnings() const;

 private:
  enum class Flaw : std::uint8_t { kDates, kChainDates, kUsage, kAuthority };
  std::map<Flaw, std::string> find_flaws() const;
  X509* certificate() const { return SSL_CTX_get0_certificate(context_.get()); }
  STACK_OF(X509) * issuers() const;
  // The certificate, followed by its issuers. Empty if there is none.
  std::vector<X509*> own_chain() const;

  Status read_certificate(const Context::Flags& flags);
  Status read_authorities(const std::string& flag);
  Status read_revocations(const std::string& flag);
  static int verify(X509_STORE_CTX* chain, void* self);
  static int read_hello(SSL* ssl, int* alert, void* unused);
  bool take_over(SSL* ssl) const;
  // Each returns X509_V_OK or an error of that family.
  int check_chain(X509_STORE_CTX* chain) const;
  int check(X509* leaf, STACK_OF(X509) * untrusted, int purpose) const;
  int check_node(X509_STORE_CTX* chain, const Credentials& nodes) const;
  bool has_allowed_name(X509* certificate) const;

  const Settings settings_;
  const Context::Flags flags_;
  const bool needs_server_auth_;
  const bool needs_client_auth_;
  const bool accepts_only_servers_;
  const std::string version_;
  const bool verifies_servers_;
  const Owned<SSL_CTX, SSL_CTX_free> context_;
  std::vector<Owned<X509_CRL, X509_CRL_free>> revocations_;
  bool has_authorities_ = false;
};

// Whether both ends have agreed on the credentials of their peer ports.
bool is_between_nodes(const SSL* ssl);
// Continues "the certificate ...", for an error X509_V_ERR_...
std::string problem_of_certificate(long code);
// A text that changes when one of the files does.
std::string version_of_files(const Settings& settings);
// The last one, if the subject has several. Empty if it has none.
std::string common_name_of(const X509* certificate);

}  // namespace plumbline::tls
