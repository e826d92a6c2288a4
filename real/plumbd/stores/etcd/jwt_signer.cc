#include "real/plumbd/stores/etcd/jwt_signer.h"

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include <fstream>
#include <memory>
#include <optional>

#include "nodes/service/access/secrets.h"

namespace plumbline::process {
namespace {

using JwtKey = std::shared_ptr<EVP_PKEY>;
template <class Type>
using Owned = std::unique_ptr<Type, void (*)(Type*)>;

struct JwtAlgorithm {
  std::string family;  // HS, RS, PS, ES or Ed
  const EVP_MD* digest = nullptr;
  int curve_bits = 0;  // of ES

  int number_bytes() const { return (curve_bits + 7) / 8; }
};

const unsigned char* as_unsigned(BytesView bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
unsigned char* as_writable(Bytes& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

std::optional<JwtAlgorithm> jwt_algorithm(const std::string& name) {
  if (name == "EdDSA") return JwtAlgorithm{"Ed"};
  for (const char* const family : {"HS", "RS", "PS", "ES"}) {
    if (name == family + std::string("256")) return JwtAlgorithm{family, EVP_sha256(), 256};
    if (name == family + std::string("384")) return JwtAlgorithm{family, EVP_sha384(), 384};
    if (name == family + std::string("512")) return JwtAlgorithm{family, EVP_sha512(), 521};
  }
  return std::nullopt;
}

EVP_PKEY* parse_jwt_key(const JwtAlgorithm& algorithm, const Bytes& text, bool is_private) {
  if (algorithm.family == "HS") {
    return text.empty() ? nullptr
                        : EVP_PKEY_new_raw_private_key(EVP_PKEY_HMAC, nullptr, as_unsigned(text),
                                                       text.size());
  }
  const auto open = [&] {
    return Owned<BIO>(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free_all);
  };
  pem_password_cb* const no_password = [](char*, int, int, void*) { return -1; };
  if (is_private) return PEM_read_bio_PrivateKey(open().get(), nullptr, no_password, nullptr);
  if (EVP_PKEY* const key = PEM_read_bio_PUBKEY(open().get(), nullptr, no_password, nullptr))
    return key;
  const Owned<X509> certificate(PEM_read_bio_X509(open().get(), nullptr, no_password, nullptr),
                                X509_free);
  return certificate ? X509_get_pubkey(certificate.get()) : nullptr;
}

bool is_key_for(const JwtAlgorithm& algorithm, const EVP_PKEY* key) {
  const int kind = EVP_PKEY_get_base_id(key);
  if (algorithm.family == "Ed") return kind == EVP_PKEY_ED25519;
  if (algorithm.family == "ES")
    return kind == EVP_PKEY_EC && EVP_PKEY_get_bits(key) == algorithm.curve_bits;
  return algorithm.family == "HS" || kind == EVP_PKEY_RSA;
}

// nullptr for an empty path.
Result<JwtKey> read_jwt_key(const JwtAlgorithm& algorithm, const std::string& path,
                            bool is_private) {
  if (path.empty()) return JwtKey();
  std::ifstream file(path, std::ios::binary);
  if (!file) return Error{Errc::kInvalid, "cannot read " + path};
  constexpr std::size_t kKeyFileBytesMax = 1 << 20;
  std::string text(kKeyFileBytesMax + 1, '\0');
  if (file.read(text.data(), std::ssize(text)))
    return Error{Errc::kInvalid, path + " has more than 1 MiB; name the file of a key"};
  text.resize(static_cast<std::size_t>(file.gcount()));
  const JwtKey key(parse_jwt_key(algorithm, text, is_private), EVP_PKEY_free);
  ERR_clear_error();
  if (key && is_key_for(algorithm, key.get())) return key;
  return Error{Errc::kInvalid,
               path + " has no " + (is_private ? "private" : "public") +
                   " key for this sign-method; write it in PEM, without a password"};
}

// `begin` is EVP_DigestSignInit or EVP_DigestVerifyInit. Null: it has failed.
Owned<EVP_MD_CTX> begin_digest(decltype(EVP_DigestSignInit)& begin, const JwtAlgorithm& algorithm,
                               const JwtKey& key) {
  Owned<EVP_MD_CTX> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  EVP_PKEY_CTX* settings = nullptr;
  const bool ready = key && context &&
                     begin(context.get(), &settings, algorithm.digest, nullptr, key.get()) == 1 &&
                     (algorithm.family != "PS" ||
                      (EVP_PKEY_CTX_set_rsa_padding(settings, RSA_PKCS1_PSS_PADDING) == 1 &&
                       EVP_PKEY_CTX_set_rsa_pss_saltlen(settings, RSA_PSS_SALTLEN_DIGEST) == 1));
  if (!ready) context.reset();
  return context;
}

// A token has the two numbers of an ES signature side by side; OpenSSL has them in DER.
Bytes numbers_of(const Bytes& der, int bytes) {
  const unsigned char* at = as_unsigned(der);
  const Owned<ECDSA_SIG> signature(d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(der.size())),
                                   ECDSA_SIG_free);
  Bytes numbers(2 * static_cast<std::size_t>(bytes), '\0');
  BN_bn2binpad(ECDSA_SIG_get0_r(signature.get()), as_writable(numbers), bytes);
  BN_bn2binpad(ECDSA_SIG_get0_s(signature.get()), as_writable(numbers) + bytes, bytes);
  return numbers;
}

Bytes der_of(BytesView numbers, int bytes) {
  if (numbers.size() != 2 * static_cast<std::size_t>(bytes)) return {};
  const Owned<ECDSA_SIG> signature(ECDSA_SIG_new(), ECDSA_SIG_free);
  ECDSA_SIG_set0(signature.get(), BN_bin2bn(as_unsigned(numbers), bytes, nullptr),
                 BN_bin2bn(as_unsigned(numbers) + bytes, bytes, nullptr));
  Bytes der(static_cast<std::size_t>(i2d_ECDSA_SIG(signature.get(), nullptr)), '\0');
  unsigned char* at = as_writable(der);
  i2d_ECDSA_SIG(signature.get(), &at);
  return der;
}

std::optional<Bytes> sign_jwt(const JwtAlgorithm& algorithm, const JwtKey& key, BytesView text) {
  const auto context = begin_digest(EVP_DigestSignInit, algorithm, key);
  if (!context) return std::nullopt;
  std::size_t bytes = static_cast<std::size_t>(EVP_PKEY_get_size(key.get())) + EVP_MAX_MD_SIZE;
  Bytes signature(bytes, '\0');
  if (EVP_DigestSign(context.get(), as_writable(signature), &bytes, as_unsigned(text),
                     text.size()) != 1) {
    return std::nullopt;
  }
  signature.resize(bytes);
  return algorithm.family == "ES" ? numbers_of(signature, algorithm.number_bytes()) : signature;
}

bool verify_jwt(const JwtAlgorithm& algorithm, const JwtKey& key, BytesView text,
                BytesView signature) {
  if (algorithm.family == "HS") {
    const std::optional<Bytes> own = sign_jwt(algorithm, key, text);
    return own && are_equal_secrets(*own, signature);
  }
  const Bytes bytes =
      algorithm.family == "ES" ? der_of(signature, algorithm.number_bytes()) : Bytes(signature);
  const auto context = begin_digest(EVP_DigestVerifyInit, algorithm, key);
  const bool is_right = context && EVP_DigestVerify(context.get(), as_unsigned(bytes), bytes.size(),
                                                    as_unsigned(text), text.size()) == 1;
  ERR_clear_error();  // TLS reads the same queue
  return is_right;
}

}  // namespace

Result<etcd::Signer> make_jwt_signer(const std::string& name, const std::string& public_path,
                                     const std::string& private_path) {
  const auto refuse = [](const std::string& why) { return Error{Errc::kInvalid, why}; };
  const std::optional<JwtAlgorithm> known = jwt_algorithm(name);
  if (!known) {
    return refuse("unknown sign-method \"" + name +
                  "\"; use HS, RS, PS or ES with 256, 384 or 512, or EdDSA");
  }
  const JwtAlgorithm& algorithm = *known;
  const Result<JwtKey> secret = read_jwt_key(algorithm, private_path, true);
  if (!secret) return secret.error();
  const Result<JwtKey> given =
      read_jwt_key(algorithm, algorithm.family == "HS" ? "" : public_path, false);
  if (!given) return given.error();
  if (!*secret && !*given) return refuse("jwt has no key; add priv-key=FILE");
  if (*secret && *given && EVP_PKEY_eq(secret->get(), given->get()) != 1) {
    return refuse(public_path + " does not have the public key of " + private_path);
  }
  const JwtKey verifying = *secret ? *secret : *given;
  return etcd::Signer{
      name, [algorithm, key = *secret](BytesView text) { return sign_jwt(algorithm, key, text); },
      [algorithm, verifying](BytesView text, BytesView signature) {
        return verify_jwt(algorithm, verifying, text, signature);
      }};
}

}  // namespace plumbline::process
