#include "real/tls/self_signed.h"

#include <fcntl.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <set>
#include <system_error>

#include "nodes/base/hex.h"
#include "real/asio/address.h"
#include "real/asio/posix_error.h"

namespace plumbline::tls {
namespace {

// No operator renews such a certificate.
constexpr int kValidDays = 100 * 365;

std::string alternative_names(const std::vector<std::string>& hosts) {
  std::set<std::string> all{"localhost", "127.0.0.1", "::1"};
  for (const std::string& host : hosts) all.insert(host.substr(0, host.find('%')));
  std::string names;
  for (const std::string& host : all) {
    names += names.empty() ? "" : ",";
    names += real::has_name({host, 0}) ? "DNS:" : "IP:";
    names += host;
  }
  return names;
}

bool add_extension(X509* certificate, int kind, const std::string& value) {
  const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
      X509V3_EXT_conf_nid(nullptr, nullptr, kind, value.c_str()));
  return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
}

// The subject is unique, so that a client can trust several such certificates. It is valid from
// yesterday, because clocks differ.
bool fill_and_sign(X509* certificate, EVP_PKEY* key, const std::vector<std::string>& hosts) {
  std::uint64_t serial = 0;
  if (RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof serial) != 1) return false;
  const std::string name = "plumbd " + hex16(serial);
  X509_NAME* const subject = X509_get_subject_name(certificate);
  return X509_set_version(certificate, X509_VERSION_3) == 1 &&
         ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial) == 1 &&
         X509_NAME_add_entry_by_NID(subject, NID_commonName, MBSTRING_ASC,
                                    reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1,
                                    0) == 1 &&
         X509_set_issuer_name(certificate, subject) == 1 &&
         X509_time_adj_ex(X509_getm_notBefore(certificate), -1, 0, nullptr) != nullptr &&
         X509_time_adj_ex(X509_getm_notAfter(certificate), kValidDays, 0, nullptr) != nullptr &&
         X509_set_pubkey(certificate, key) == 1 &&
         add_extension(certificate, NID_basic_constraints, "CA:FALSE") &&
         add_extension(certificate, NID_ext_key_usage, "serverAuth") &&
         add_extension(certificate, NID_subject_alt_name, alternative_names(hosts)) &&
         X509_sign(certificate, key, EVP_sha256()) > 0;
}

template <class Write>
Status write_file(const std::string& path, mode_t mode, const Write& write) {
  std::error_code ignored;  // open() reports it
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), ignored);
  ::unlink(path.c_str());  // it may have another mode
  const int descriptor = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  if (descriptor < 0) return real::disk_error("create " + path, errno);
  const Owned<BIO, BIO_free> file(BIO_new_fd(descriptor, BIO_CLOSE));
  if (file && write(file.get()) == 1 && ::fsync(descriptor) == 0) return {};
  return real::disk_error("write " + path, errno);
}

}  // namespace

Result<SelfSigned> make_self_signed(const std::vector<std::string>& hosts) {
  SelfSigned made;
  made.key.reset(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  made.certificate.reset(X509_new());
  if (made.key && made.certificate &&
      fill_and_sign(made.certificate.get(), made.key.get(), hosts)) {
    return made;
  }
  return Error{Errc::kInvalid, "cannot make a certificate for " + alternative_names(hosts)};
}

Status write_self_signed(const std::string& cert_file, const std::string& key_file,
                         const std::vector<std::string>& hosts) {
  const Result<SelfSigned> made = make_self_signed(hosts);
  if (!made) return made.error();
  Status written = write_file(key_file, 0600, [&](BIO* file) {
    return PEM_write_bio_PrivateKey(file, made->key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  });
  if (!written) return written;
  return write_file(cert_file, 0644,
                    [&](BIO* file) { return PEM_write_bio_X509(file, made->certificate.get()); });
}

}  // namespace plumbline::tls
