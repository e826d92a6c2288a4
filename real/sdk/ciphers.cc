#include "real/sdk/ciphers.h"

#include <array>
#include <map>
#include <stdexcept>
#include <string>

#ifndef PLUMKV_WITHOUT_TLS
#include <openssl/crypto.h>

#include "real/tls/context.h"
#endif

namespace plumbline::sdk {

#ifdef PLUMKV_WITHOUT_TLS

std::shared_ptr<real::Ciphers> load_ciphers(const plum::kv::Tls& /*files*/) {
  throw std::invalid_argument("this plumkv cannot use https://; build it again with OpenSSL 3");
}

#else

namespace {

// The event loop runs on during exit(), so OpenSSL must not free its state then. Only the first
// call of OpenSSL in a process can choose that.
[[gnu::constructor]] void keep_openssl_at_exit() {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
}

}  // namespace

std::shared_ptr<real::Ciphers> load_ciphers(const plum::kv::Tls& files) {
  using Names = std::array<std::string, 3>;
  static auto& contexts = *new std::map<Names, std::shared_ptr<tls::Context> >();
  const Names names{files.caFile, files.certFile, files.keyFile};
  std::shared_ptr<tls::Context>& context = contexts[names];
  // The system's authorities take long to read.
  if (context && names == Names()) return context;
  if (!context) {
    context = std::make_shared<tls::Context>(
        tls::Context::Setup{.settings = {.cert_file = files.certFile,
                                         .key_file = files.keyFile,
                                         .trusted_ca_file = files.caFile},
                            .flags = {.cert = "certFile (PLUM_KV_CERT)",
                                      .key = "keyFile (PLUM_KV_KEY)",
                                      .trusted_ca = "caFile (PLUM_KV_CACERT)"}});
  }
  if (const Status loaded = context->load(); !loaded)
    throw std::invalid_argument(loaded.error().detail);
  return context;
}

#endif

}  // namespace plumbline::sdk
