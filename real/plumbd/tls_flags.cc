#include "real/plumbd/tls_flags.h"

#include <cctype>
#include <cstdlib>
#include <string>
#include <string_view>

namespace plumbline::process {
namespace {

constexpr std::string_view kOwnPrefix = "PLUMBLINE_";

CLI::Option* as_tls_flag(CLI::Option* option) {
  std::string variable = std::string(kOwnPrefix) + option->get_lnames().front();
  for (char& c : variable) c = c == '-' ? '_' : static_cast<char>(std::toupper(c));
  return option->envname(variable)->group(kTlsGroup);
}

void add_tls_file(CLI::App& command, const std::string& name, std::string& path,
                  const std::string& what) {
  as_tls_flag(command.add_option(name, path, what))->type_name("FILE");
}

// The flags that are alike for clients and for nodes.
void add_tls_settings(CLI::App& command, const std::string& prefix, const std::string& others,
                      tls::Settings& settings) {
  add_tls_file(command, prefix + "cert-file", settings.cert_file,
               "certificate that " + others + " see, in PEM; turns TLS on for them");
  add_tls_file(command, prefix + "key-file", settings.key_file, "its private key");
  as_tls_flag(command.add_flag(prefix + "auto-tls", settings.automatic,
                               "TLS for " + others + " with a self-signed certificate"));
  add_tls_file(command, prefix + "trusted-ca-file", settings.trusted_ca_file,
               others + " need a certificate from one of these authorities");
}

}  // namespace

void add_tls_flags(CLI::App& command, tls::Options& options) {
  const auto add_name = [&](const char* name, std::string& value, const char* what) {
    as_tls_flag(command.add_option(name, value, what))->type_name("NAME");
  };
  add_tls_settings(command, "--", "clients", options.clients);
  as_tls_flag(command.add_flag("--client-cert-auth", options.clients.client_cert_auth,
                               "clients need a certificate, whose common name is their user"));
  add_tls_file(command, "--client-crl-file", options.clients.crl_file,
               "revoked certificates of clients");
  add_name("--client-cert-allowed-hostname", options.clients.allowed_hostname,
           "a client's certificate must be valid for this host");
  add_tls_settings(command, "--peer-", "other nodes", options.peers);
  as_tls_flag(command.add_flag("--peer-client-cert-auth", options.peers.client_cert_auth,
                               "other nodes need a certificate"));
  add_tls_file(command, "--peer-crl-file", options.peers.crl_file, "revoked certificates of nodes");
  add_name("--peer-cert-allowed-cn", options.peers.allowed_cn,
           "a node's certificate must have one of these common names");
  add_name("--peer-cert-allowed-hostname", options.peers.allowed_hostname,
           "a node's certificate must be valid for this host");
  as_tls_flag(
      command.add_option("--cipher-suites", options.cipher_suites,
                         "NAME,...: the only suites for all connections, as IANA names them"))
      ->delimiter(',');
  add_name("--tls-min-version", options.versions.min, "TLS1.2 (default) or TLS1.3");
  add_name("--tls-max-version", options.versions.max, "TLS1.2 or TLS1.3 (default)");
  add_tls_file(
      command, "--server-ca-file", options.server_ca_file,
      "authorities for --join-to and calls to https:// addresses (default: --trusted-ca-file)");
  add_tls_file(command, "--client-cert-file", options.client_cert_file,
               "certificate for --join-to and calls to https:// addresses (default: --cert-file)");
  add_tls_file(command, "--client-key-file", options.client_key_file, "its private key");
}

// An option has only one variable.
void accept_etcd_tls_variables(CLI::App& command) {
  for (CLI::Option* const option : command.get_options()) {
    if (option->get_group() != kTlsGroup) continue;
    const std::string own = option->get_envname();
    const std::string of_etcd = "ETCD_" + own.substr(kOwnPrefix.size());
    // Release 0.4.0 had these two only as options of etcd, so the help keeps those variables.
    const bool is_of_etcd =
        option->check_name("--client-cert-file") || option->check_name("--client-key-file");
    if (std::getenv(own.c_str()) == nullptr &&
        (is_of_etcd || std::getenv(of_etcd.c_str()) != nullptr)) {
      option->envname(of_etcd);
    }
  }
}

}  // namespace plumbline::process
