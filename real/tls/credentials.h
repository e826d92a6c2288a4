#pragma once

#include <openssl/ssl.h>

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

 private:
  Status read_certificate(const Context::Flags& flags);
  Status read_authorities(const std::string& flag);
  Status read_revocations(const std::string& flag);
  static int verify(X509_STORE_CTX* chain, void* self);
  bool is_revoked(X509* certificate) const;
  bool has_allowed_name(X509* certificate) const;

  const Settings settings_;
  const std::string version_;
  const bool verifies_servers_;
  const Owned<SSL_CTX, SSL_CTX_free> context_;
  std::vector<Owned<X509_CRL, X509_CRL_free>> revocations_;
  bool has_authorities_ = false;
};

// A text that changes when one of the files does.
std::string version_of_files(const Settings& settings);
// The last one, if the subject has several. Empty if it has none.
std::string common_name_of(const X509* certificate);

}  // namespace plumbline::tls
