#pragma once

#include <string>
#include <vector>

namespace plumbline::tls {

// Of one kind of connection. Files are PEM; an empty name means none.
struct Settings {
  std::string cert_file;  // the certificate of this end, followed by its chain
  std::string key_file;
  // Without cert_file, the node makes a certificate by itself, and so cannot verify those of others
  // unless it has trusted_ca_file.
  bool automatic = false;
  // The authorities that sign the other end's certificate. As in etcd, a listener then requires
  // one. Servers are verified with the system's authorities if it is empty.
  std::string trusted_ca_file;
  // The common name in a client's certificate also names its user.
  bool client_cert_auth = false;
  std::string crl_file;  // revoked certificates; may be DER too
  // The other end's certificate must have this common name, or must be valid for this host. Each
  // may list several, with commas between them.
  std::string allowed_cn;
  std::string allowed_hostname;

  bool has_certificate() const { return automatic || !cert_file.empty(); }
  bool requires_certificates() const { return has_certificate() && !trusted_ca_file.empty(); }
};

// The versions of TLS: "TLS1.2", "TLS1.3", or empty for no further limit.
struct Versions {
  std::string min;
  std::string max;
};

// Of a node.
struct Options {
  Settings clients;
  Settings peers;
  // What the node shows when it calls a server. Empty: the certificate that its clients see.
  std::string client_cert_file;
  std::string client_key_file;
  // Names of IANA, for all connections. Empty: OpenSSL's choice.
  std::vector<std::string> cipher_suites;
  Versions versions = {};
  // The authorities of the servers that the node calls. Empty: those of its clients.
  std::string server_ca_file = {};

  bool listens_with_tls() const { return clients.has_certificate() || peers.has_certificate(); }
  bool has_files() const {
    return listens_with_tls() || !clients.trusted_ca_file.empty() || !client_cert_file.empty() ||
           !server_ca_file.empty();
  }
};

}  // namespace plumbline::tls
