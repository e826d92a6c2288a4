#pragma once

#include <string>

#include "nodes/base/result.h"
#include "nodes/etcd/auth/account_options.h"

namespace plumbline::process {

// For an algorithm of JSON Web Tokens: HS, RS, PS or ES with 256, 384 or 512, or EdDSA. The files
// are in PEM; that of the public key may be a certificate. For HS, the whole private file is the
// secret. One of the paths may be empty. Errors: kInvalid, with one line for the operator.
Result<etcd::Signer> make_jwt_signer(const std::string& algorithm, const std::string& public_path,
                                     const std::string& private_path);

}  // namespace plumbline::process
