#pragma once

#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "nodes/base/result.h"
#include "nodes/world/notice.h"
#include "real/asio/cipher.h"

namespace plumbline::ctl {

// The names are those of etcdctl.
struct TlsFlags {
  std::string cacert;
  std::string cert;
  std::string key;
  bool skips_verification = false;
  bool is_on = false;  // also without any of the above
};

void add_tls_flags(CLI::App& command, TlsFlags& flags);
// Variables fill the flags that were not given.
TlsFlags with_variables(TlsFlags flags);
bool asks_for_tls(const TlsFlags& flags);
// `failed` learns why connections fail. Errors: kInvalid, with a line for the user.
Result<std::shared_ptr<real::Ciphers>> make_ciphers(const TlsFlags& flags, TakeNotice failed);

}  // namespace plumbline::ctl
