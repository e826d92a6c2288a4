#include "real/tls/credentials.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <sstream>
#include <string_view>
#include <system_error>

#include "nodes/base/assert.h"
#include "real/tls/names.h"
#include "real/tls/self_signed.h"

namespace plumbline::tls {
namespace {

// What a node that joins offers by ALPN. Proxies choose the second name.
constexpr std::string_view kOfferOfNodes = "\x0eplumbline-node\x08http/1.1";
constexpr std::string_view kProtocolOfNodes = kOfferOfNodes.substr(1, kOfferOfNodes[0]);

std::string_view view_of(const unsigned char* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

// See offer_to_nodes(). May be null.
const Credentials* nodes_of(const SSL* ssl) {
  return static_cast<const Credentials*>(SSL_get_app_data(ssl));
}

bool takes_as_node(const SSL* ssl, std::string_view offer) {
  return nodes_of(ssl) != nullptr && offer == kOfferOfNodes;
}

Error bad_file(const std::string& flag, const std::string& path, const std::string& problem) {
  return {Errc::kInvalid, flag + " " + path + " " + problem};
}

// A pipe would block the event loop when it is read again.
Status check_readable(const std::string& flag, const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0 || ::access(path.c_str(), R_OK) != 0) {
    return bad_file(flag, path, "cannot be read: " + std::generic_category().message(errno));
  }
  return S_ISREG(status.st_mode) ? Status() : bad_file(flag, path, "is no regular file");
}

// Servers here speak HTTP/2 only for gRPC, and HTTP/1.1 for everything, gRPC included. So a client
// that offers both, as curl and browsers do, gets HTTP/1.1.
int choose_protocol(SSL* ssl, const unsigned char** chosen, unsigned char* chosen_size,
                    const unsigned char* offered, unsigned int offered_size, void* /*unused*/) {
  const std::string_view best =
      takes_as_node(ssl, view_of(offered, offered_size)) ? kProtocolOfNodes : "http/1.1";
  for (const std::string_view wanted : {best, std::string_view("h2")}) {
    // OpenSSL has checked the list: each name follows its length.
    for (unsigned int at = 0; at < offered_size; at += offered[at] + 1U) {
      const unsigned char* const name = offered + at + 1;
      if (!std::equal(name, name + offered[at], wanted.begin(), wanted.end())) continue;
      *chosen = name;
      *chosen_size = offered[at];
      return SSL_TLSEXT_ERR_OK;
    }
  }
  return SSL_TLSEXT_ERR_NOACK;
}

// Until the node has a data directory for a certificate that lasts.
Status use_self_signed(SSL_CTX* context) {
  const Result<SelfSigned> made = make_self_signed({});
  if (!made) return made.error();
  if (SSL_CTX_use_cert_and_key(context, made->certificate.get(), made->key.get(), nullptr, 1) ==
      1) {
    return {};
  }
  return Error{Errc::kInvalid, "OpenSSL refuses the automatic certificate; use files instead"};
}

// As in etcd, a list without suites of TLS 1.3 leaves that version as it is.
Status set_cipher_suites(SSL_CTX* context, const std::vector<std::string>& names) {
  if (std::ranges::all_of(names, [](const std::string& name) { return name.empty(); })) return {};
  std::string of_tls12;
  std::string of_tls13;
  for (std::string name : names) {
    // Go knows these, so lists that were made for etcd have them. They are never safe.
    if (name.find("_3DES_") != std::string::npos || name.find("_RC4_") != std::string::npos)
      continue;
    if (name.ends_with("_CHACHA20_POLY1305")) name += "_SHA256";  // Go's former name
    const std::string known = OPENSSL_cipher_name(name.c_str());
    if (known == "(NONE)") {
      return Error{Errc::kInvalid, "--cipher-suites: there is no suite " + name +
                                       "; `openssl ciphers -stdname` lists the names"};
    }
    (known.starts_with("TLS_") ? of_tls13 : of_tls12) += known + ":";
  }
  if (of_tls12.empty()) SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  const bool is_set =
      !(of_tls12.empty() && of_tls13.empty()) &&
      (of_tls12.empty() || SSL_CTX_set_cipher_list(context, of_tls12.c_str()) == 1) &&
      (of_tls13.empty() || SSL_CTX_set_ciphersuites(context, of_tls13.c_str()) == 1);
  if (is_set) return {};
  return Error{Errc::kInvalid,
               "--cipher-suites has no safe suite; add one such as TLS_AES_128_GCM_SHA256"};
}

// It only narrows what the cipher suites allow.
Status limit_versions(SSL_CTX* context, const Versions& versions) {
  if (versions.min == "TLS1.3") SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  if (versions.max == "TLS1.2") SSL_CTX_set_max_proto_version(context, TLS1_2_VERSION);
  const auto max = SSL_CTX_get_max_proto_version(context);
  if (max == 0 || max >= SSL_CTX_get_min_proto_version(context)) return {};
  return Error{Errc::kInvalid,
               "--tls-min-version, --tls-max-version and --cipher-suites allow no version of TLS "
               "together; remove one of them"};
}

// Each suite of TLS 1.3 fits each key. The older ones name the kind of their key.
Status check_suites_fit_key(SSL_CTX* context) {
  const EVP_PKEY* const key = SSL_CTX_get0_privatekey(context);
  if (key == nullptr || SSL_CTX_get_max_proto_version(context) != TLS1_2_VERSION) return {};
  const bool is_rsa = EVP_PKEY_is_a(key, "RSA") == 1 || EVP_PKEY_is_a(key, "RSA-PSS") == 1;
  const STACK_OF(SSL_CIPHER)* const suites = SSL_CTX_get_ciphers(context);
  for (int i = 0; i < sk_SSL_CIPHER_num(suites); ++i) {
    const int kind = SSL_CIPHER_get_auth_nid(sk_SSL_CIPHER_value(suites, i));
    if (kind == (is_rsa ? NID_auth_rsa : NID_auth_ecdsa)) return {};
  }
  return Error{Errc::kInvalid, std::string("--cipher-suites has no suite for a key of the kind ") +
                                   (is_rsa ? "RSA" : "ECDSA") + "; add one, or allow TLS 1.3"};
}

// A common name may have a comma itself.
bool allows_one(const std::string& list, const auto& matches) {
  if (list.empty() || matches(list)) return true;
  std::istringstream items(list);
  for (std::string item; std::getline(items, item, ',');) {
    if (!item.empty() && matches(item)) return true;
  }
  return false;
}

}  // namespace

Credentials::Credentials(const Context::Setup& setup)
    : settings_(setup.settings),
      flags_(setup.flags),
      needs_server_auth_(setup.needs_server_auth),
      needs_client_auth_(setup.needs_client_auth),
      accepts_only_servers_(setup.accepts_only_servers),
      version_(version_of_files(settings_)),
      verifies_servers_(setup.verifies_servers),
      context_(SSL_CTX_new(TLS_method())) {
  SSL_CTX* const context = context_.get();
  PLUMB_ASSERT(context != nullptr, "OpenSSL cannot start; check its configuration");
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SSL_CTX_set_options(context,
                      SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_default_passwd_cb(context, [](char*, int, int, void*) { return -1; });
  SSL_CTX_set_client_hello_cb(context, read_hello, nullptr);
  SSL_CTX_set_alpn_select_cb(context, choose_protocol, nullptr);
  if (setup.offers_http2) {
    static constexpr unsigned char kHttp2[] = {2, 'h', '2'};
    SSL_CTX_set_alpn_protos(context, kHttp2, sizeof kHttp2);
  }
  SSL_CTX_set_cert_verify_callback(context, verify, this);
  // As in Go: each certificate in the file is trusted.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
}

Result<std::shared_ptr<Credentials>> Credentials::read(const Context::Setup& setup) {
  ERR_clear_error();
  auto made = std::make_shared<Credentials>(setup);
  Status done = set_cipher_suites(made->context_.get(), setup.cipher_suites);
  if (done) done = limit_versions(made->context_.get(), setup.versions);
  if (done) done = made->read_certificate(setup.flags);
  if (done) done = check_suites_fit_key(made->context_.get());
  if (done) done = made->read_authorities(setup.flags.trusted_ca);
  if (done) done = made->read_revocations(setup.flags.crl);
  ERR_clear_error();
  if (!done) return done.error();
  return made;
}

Status Credentials::read_certificate(const Context::Flags& flags) {
  const std::string& cert = settings_.cert_file;
  const std::string& key = settings_.key_file;
  if (cert.empty() && key.empty())
    return settings_.automatic ? use_self_signed(context_.get()) : Status();
  if (key.empty()) return bad_file(flags.cert, cert, "needs " + flags.key);
  if (cert.empty()) return bad_file(flags.key, key, "needs " + flags.cert);
  if (Status readable = check_readable(flags.cert, cert); !readable) return readable;
  if (Status readable = check_readable(flags.key, key); !readable) return readable;
  // In this order, a key that does not fit is dropped, and the last check reports it.
  if (SSL_CTX_use_PrivateKey_file(context_.get(), key.c_str(), SSL_FILETYPE_PEM) != 1) {
    return bad_file(flags.key, key, "has no private key in PEM without a password");
  }
  if (SSL_CTX_use_certificate_chain_file(context_.get(), cert.c_str()) != 1) {
    const unsigned long error = ERR_peek_error();
    const char* const reason = ERR_reason_error_string(error);
    const bool is_weak = ERR_GET_LIB(error) == ERR_LIB_SSL && reason != nullptr;
    return bad_file(flags.cert, cert,
                    is_weak ? std::string("is not safe: ") + reason : "has no certificate in PEM");
  }
  if (SSL_CTX_check_private_key(context_.get()) == 1) return {};
  return bad_file(flags.key, key, "is not the key of " + flags.cert + " " + cert);
}

Status Credentials::read_authorities(const std::string& flag) {
  const std::string& path = settings_.trusted_ca_file;
  if (path.empty()) return {};
  if (Status readable = check_readable(flag, path); !readable) return readable;
  // A client that has several certificates chooses by these names.
  STACK_OF(X509_NAME)* const names = SSL_load_client_CA_file(path.c_str());
  if (names != nullptr) SSL_CTX_set_client_CA_list(context_.get(), names);
  has_authorities_ =
      names != nullptr && SSL_CTX_load_verify_file(context_.get(), path.c_str()) == 1;
  return has_authorities_ ? Status() : bad_file(flag, path, "has no certificates in PEM");
}

// The operator has chosen the file, so neither its signature nor its age matters.
Status Credentials::read_revocations(const std::string& flag) {
  const std::string& path = settings_.crl_file;
  if (path.empty()) return {};
  if (Status readable = check_readable(flag, path); !readable) return readable;
  const Error bad = bad_file(flag, path, "has no revocation list in PEM or DER");
  const Owned<BIO, BIO_free> file(BIO_new_file(path.c_str(), "rb"));
  if (!file) return bad;
  while (X509_CRL* const list = PEM_read_bio_X509_CRL(
             file.get(), nullptr, SSL_CTX_get_default_passwd_cb(context_.get()), nullptr)) {
    revocations_.emplace_back(list);
  }
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) return bad;
  if (!revocations_.empty()) return {};
  if (BIO_reset(file.get()) != 0) return bad;
  return revocations_.emplace_back(d2i_X509_CRL_bio(file.get(), nullptr)) ? Status() : bad;
}

Ssl Credentials::accept() const {
  Ssl ssl(SSL_new(context_.get()));
  PLUMB_ASSERT(ssl != nullptr);
  SSL_set_accept_state(ssl.get());
  if (settings_.requires_certificates()) {
    SSL_set_verify(ssl.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  }
  return ssl;
}

Ssl Credentials::connect(const std::string& host) {
  // Not before they are needed, because it takes 50 ms.
  if (verifies_servers_ && !has_authorities_) {
    SSL_CTX_set_default_verify_paths(context_.get());
    has_authorities_ = true;
  }
  Ssl ssl(SSL_new(context_.get()));
  PLUMB_ASSERT(ssl != nullptr);
  SSL_set_connect_state(ssl.get());
  if (verifies_servers_) SSL_set_verify(ssl.get(), SSL_VERIFY_PEER, nullptr);
  X509_VERIFY_PARAM* const rules = SSL_get0_param(ssl.get());
  // Neither the zone of fe80::1%eth0 nor the last dot of a name is in a certificate.
  std::string name = host.substr(0, host.find('%'));
  if (name.ends_with('.')) name.pop_back();
  // Without a name verify() would accept any.
  if (name.empty() || X509_VERIFY_PARAM_set1_host(rules, name.data(), name.size()) != 1) {
    X509_VERIFY_PARAM_set1_host(rules, "invalid", 0);
  }
  if (!is_ip_address(name)) SSL_set_tlsext_host_name(ssl.get(), name.c_str());
  return ssl;
}

void Credentials::offer_to_nodes(SSL* ssl) {
  PLUMB_ASSERT(settings_.requires_certificates());
  SSL_set_app_data(ssl, this);
  if (SSL_is_server(ssl) == 1) return;
  SSL_set_alpn_protos(ssl, reinterpret_cast<const unsigned char*>(kOfferOfNodes.data()),
                      kOfferOfNodes.size());
}

// In TLS 1.2, choose_protocol() runs too late to change the certificate.
int Credentials::read_hello(SSL* ssl, int* /*alert*/, void* /*unused*/) {
  constexpr std::size_t kLengthBytes = 2;
  const unsigned char* offer = nullptr;
  std::size_t size = 0;
  SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_application_layer_protocol_negotiation, &offer, &size);
  const bool is_node =
      size > kLengthBytes && takes_as_node(ssl, view_of(offer, size).substr(kLengthBytes));
  return !is_node || nodes_of(ssl)->take_over(ssl) ? SSL_CLIENT_HELLO_SUCCESS
                                                   : SSL_CLIENT_HELLO_ERROR;
}

bool Credentials::take_over(SSL* ssl) const {
  SSL_set_verify(ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_certs_clear(ssl);
  return SSL_use_cert_and_key(ssl, certificate(), SSL_CTX_get0_privatekey(context_.get()),
                              issuers(), 1) == 1;
}

int Credentials::verify(X509_STORE_CTX* chain, void* self) {
  const auto& own = *static_cast<const Credentials*>(self);
  auto* const ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
  int result = X509_V_ERR_UNSPECIFIED;
  if (!is_between_nodes(ssl)) {
    result = own.check_chain(chain);
    if (result == X509_V_OK && own.accepts_only_servers_ && SSL_is_server(ssl) == 1) {
      result = own.check(X509_STORE_CTX_get0_cert(chain), X509_STORE_CTX_get0_untrusted(chain),
                         X509_PURPOSE_SSL_SERVER);
    }
  } else if (SSL_is_server(ssl) == 1 || nodes_of(ssl)->take_over(ssl)) {
    result = own.check_node(chain, *nodes_of(ssl));
  }
  X509_STORE_CTX_set_error(chain, result);
  return result == X509_V_OK ? 1 : 0;
}

int Credentials::check_chain(X509_STORE_CTX* chain) const {
  // OpenSSL has other rules for names, so it only carries the host here from connect().
  X509_VERIFY_PARAM* const rules = X509_STORE_CTX_get0_param(chain);
  const char* const wanted = X509_VERIFY_PARAM_get0_host(rules, 0);
  const bool has_host = wanted == nullptr || is_for_host(X509_STORE_CTX_get0_cert(chain), wanted);
  X509_VERIFY_PARAM_set1_host(rules, nullptr, 0);
  if (X509_verify_cert(chain) != 1) {
    const int error = X509_STORE_CTX_get_error(chain);
    return error == X509_V_OK ? X509_V_ERR_UNSPECIFIED : error;
  }
  if (!has_host) return X509_V_ERR_HOSTNAME_MISMATCH;
  STACK_OF(X509)* const certificates = X509_STORE_CTX_get0_chain(chain);
  for (int i = 0; i < sk_X509_num(certificates); ++i) {
    if (is_revoked(sk_X509_value(certificates, i))) return X509_V_ERR_CERT_REVOKED;
  }
  return has_allowed_name(X509_STORE_CTX_get0_cert(chain)) ? X509_V_OK
                                                           : X509_V_ERR_APPLICATION_VERIFICATION;
}

int Credentials::check(X509* leaf, STACK_OF(X509) * untrusted, int purpose) const {
  const Owned<X509_STORE_CTX, X509_STORE_CTX_free> chain(X509_STORE_CTX_new());
  X509_STORE* const trusted = SSL_CTX_get_cert_store(context_.get());
  if (!chain || X509_STORE_CTX_init(chain.get(), trusted, leaf, untrusted) != 1 ||
      X509_STORE_CTX_set_purpose(chain.get(), purpose) != 1) {
    return X509_V_ERR_UNSPECIFIED;
  }
  X509_STORE_CTX_set_flags(chain.get(), X509_V_FLAG_PARTIAL_CHAIN);
  X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(chain.get()),
                                   SSL_CTX_get_security_level(context_.get()));
  ERR_set_mark();  // an error that stays in the queue would end a good handshake
  const int result = check_chain(chain.get());
  ERR_pop_to_mark();
  return result;
}

// A peer certificate need not name the host for clients. Instead it must be one that the peer port
// accepts, whose holder may do everything anyway.
int Credentials::check_node(X509_STORE_CTX* chain, const Credentials& nodes) const {
  X509* const leaf = X509_STORE_CTX_get0_cert(chain);
  STACK_OF(X509)* const untrusted = X509_STORE_CTX_get0_untrusted(chain);
  for (const int purpose : {X509_PURPOSE_SSL_CLIENT, X509_PURPOSE_SSL_SERVER}) {
    if (const int result = nodes.check(leaf, untrusted, purpose); result != X509_V_OK)
      return result;
  }
  // If both ports have the same authority, a client that is shut out must not return as a node.
  const int as_client = check(leaf, untrusted, X509_PURPOSE_SSL_CLIENT);
  const bool is_shut_out =
      as_client == X509_V_ERR_CERT_REVOKED || as_client == X509_V_ERR_APPLICATION_VERIFICATION;
  return is_shut_out ? as_client : X509_V_OK;
}

bool Credentials::is_revoked(X509* certificate) const {
  return std::ranges::any_of(revocations_, [&](const auto& list) {
    X509_REVOKED* entry = nullptr;
    return X509_CRL_get0_by_cert(list.get(), &entry, certificate) == 1;
  });
}

bool Credentials::has_allowed_name(X509* certificate) const {
  const std::string own = common_name_of(certificate);
  return allows_one(settings_.allowed_cn, [&](const std::string& name) { return name == own; }) &&
         allows_one(settings_.allowed_hostname,
                    [&](const std::string& host) { return is_for_host(certificate, host); });
}

bool is_between_nodes(const SSL* ssl) {
  const unsigned char* name = nullptr;
  unsigned int size = 0;
  SSL_get0_alpn_selected(ssl, &name, &size);
  return nodes_of(ssl) != nullptr && view_of(name, size) == kProtocolOfNodes;
}

std::string problem_of_certificate(long code) {
  switch (code) {
    case X509_V_ERR_CERT_HAS_EXPIRED: return "has expired";
    case X509_V_ERR_CERT_NOT_YET_VALID: return "is not valid yet";
    case X509_V_ERR_CERT_REVOKED: return "is revoked";
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE: return "is not from a trusted authority";
    case X509_V_ERR_HOSTNAME_MISMATCH: return "is not for this host";
    case X509_V_ERR_INVALID_PURPOSE: return "lacks the key usage clientAuth or serverAuth";
    case X509_V_ERR_APPLICATION_VERIFICATION: return "does not have the allowed name";
    default: return std::string("is not valid: ") + X509_verify_cert_error_string(code);
  }
}

// stat() follows links, so it also notices a link that now leads to another folder.
std::string version_of_files(const Settings& settings) {
  std::string version;
  for (const std::string* const path :
       {&settings.cert_file, &settings.key_file, &settings.trusted_ca_file, &settings.crl_file}) {
    version += ";";
    struct stat file{};
    if (path->empty() || ::stat(path->c_str(), &file) != 0) continue;
    version += std::to_string(file.st_ino) + " " + std::to_string(file.st_size) + " " +
               std::to_string(file.st_ctim.tv_sec) + " " + std::to_string(file.st_ctim.tv_nsec);
  }
  return version;
}

std::string common_name_of(const X509* certificate) {
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  for (int i = X509_NAME_entry_count(subject) - 1; i >= 0; --i) {
    const X509_NAME_ENTRY* const entry = X509_NAME_get_entry(subject, i);
    if (OBJ_obj2nid(X509_NAME_ENTRY_get_object(entry)) != NID_commonName) continue;
    unsigned char* text = nullptr;
    const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(entry));
    std::string name(text, text + std::max(size, 0));
    OPENSSL_free(text);
    return name;
  }
  return {};
}

}  // namespace plumbline::tls
