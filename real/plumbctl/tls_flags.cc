#include "real/plumbctl/tls_flags.h"

#include <cstdlib>
#include <utility>

#include "real/tls/context.h"

namespace plumbline::ctl {

void add_tls_flags(CLI::App& command, TlsFlags& flags) {
  const auto add = [&](const char* name, std::string& path, const char* what) {
    command.add_option(name, path, what)->type_name("FILE")->group("TLS");
  };
  command.add_flag("--tls", flags.is_on, "use TLS; each of the flags below implies it")
      ->group("TLS");
  add("--cacert", flags.cacert, "authorities of the servers' certificates (PLUMBCTL_CACERT)");
  add("--cert", flags.cert, "certificate of this client (PLUMBCTL_CERT)");
  add("--key", flags.key, "its private key (PLUMBCTL_KEY)");
  command
      .add_flag("--insecure-skip-tls-verify", flags.skips_verification,
                "accept any certificate of a server, such as that of --auto-tls")
      ->group("TLS");
}

// With CLI11's variables, that of a command would override a flag before the command.
TlsFlags with_variables(TlsFlags flags) {
  const auto fill = [](std::string& path, const char* name) {
    const char* const variable = std::getenv(name);
    if (path.empty() && variable != nullptr) path = variable;
  };
  fill(flags.cacert, "PLUMBCTL_CACERT");
  fill(flags.cert, "PLUMBCTL_CERT");
  fill(flags.key, "PLUMBCTL_KEY");
  return flags;
}

bool asks_for_tls(const TlsFlags& flags) {
  return !flags.cacert.empty() || !flags.cert.empty() || !flags.key.empty() ||
         flags.skips_verification || flags.is_on;
}

Result<std::shared_ptr<real::Ciphers>> make_ciphers(const TlsFlags& flags, TakeNotice failed) {
  auto context = std::make_shared<tls::Context>(tls::Context::Setup{
      .settings = {.cert_file = flags.cert, .key_file = flags.key, .trusted_ca_file = flags.cacert},
      .flags = {.cert = "--cert", .key = "--key", .trusted_ca = "--cacert"},
      .verifies_servers = !flags.skips_verification,
      .counts_failures = false,
      .notice = std::move(failed)});
  if (const Status loaded = context->load(); !loaded) return loaded.error();
  return std::shared_ptr<real::Ciphers>(std::move(context));
}

}  // namespace plumbline::ctl
