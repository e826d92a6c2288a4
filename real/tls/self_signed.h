#pragma once

#include <openssl/x509.h>

#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "real/tls/owned.h"

namespace plumbline::tls {

// A key, and a certificate that this key has signed.
struct SelfSigned {
  Owned<EVP_PKEY, EVP_PKEY_free> key;
  Owned<X509, X509_free> certificate;
};

// The certificate is valid for `hosts` and for loopback. Errors: kInvalid.
Result<SelfSigned> make_self_signed(const std::vector<std::string>& hosts);
// The same into two files. Only the owner may read the key. Errors: also those of the files.
Status write_self_signed(const std::string& cert_file, const std::string& key_file,
                         const std::vector<std::string>& hosts);

}  // namespace plumbline::tls
