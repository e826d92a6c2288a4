#include "real/tls/node_tls.h"

#include <utility>

#include "real/tls/credentials.h"
#include "real/tls/self_signed.h"

namespace plumbline::tls {
namespace {

bool makes_certificate(const Settings& settings) {
  return settings.automatic && settings.cert_file.empty();
}

// A flag that would have no effect must not let an operator believe that a port is protected.
// `prefix` begins the flags of this kind of connection.
Status check_settings(const Settings& settings, const std::string& prefix, bool calls_servers) {
  const auto needs = [](const std::string& flag, const std::string& other) {
    return Error{Errc::kInvalid, flag + " needs " + other};
  };
  const bool is_of_peers = prefix != "--";
  const std::string own = is_of_peers ? prefix : "--client-";
  const std::string authorities = prefix + "trusted-ca-file";
  if (settings.trusted_ca_file.empty()) {
    if (settings.client_cert_auth) return needs(prefix + "client-cert-auth", authorities);
    if (!settings.crl_file.empty()) return needs(own + "crl-file", authorities);
    if (!settings.allowed_cn.empty()) return needs(own + "cert-allowed-cn", authorities);
    if (!settings.allowed_hostname.empty())
      return needs(own + "cert-allowed-hostname", authorities);
  } else if (is_of_peers ? settings.cert_file.empty() : !settings.has_certificate()) {
    const bool is_for_calls =
        calls_servers && !settings.client_cert_auth && settings.allowed_hostname.empty();
    if (!is_for_calls) return needs(authorities, prefix + "cert-file");
  }
  const bool has_only_key = settings.cert_file.empty() && !settings.key_file.empty();
  return has_only_key ? needs(prefix + "key-file", prefix + "cert-file") : Status();
}

Status check_version(const std::string& flag, const std::string& version) {
  if (version.empty() || version == "TLS1.2" || version == "TLS1.3") return {};
  return Error{Errc::kInvalid, flag + " " + version + " is unknown; write TLS1.2 or TLS1.3"};
}

Context::Setup for_clients(const Options& options, const TakeNotice& notice) {
  return {.settings = options.clients,
          .flags = {"--cert-file", "--key-file", "--trusted-ca-file", "--client-crl-file"},
          .cipher_suites = options.cipher_suites,
          .accepts = "client",
          .notice = notice,
          .versions = options.versions,
          .needs_server_auth = true};
}

Context::Setup for_peers(const Options& options, const TakeNotice& notice) {
  return {
      .settings = options.peers,
      .flags = {"--peer-cert-file", "--peer-key-file", "--peer-trusted-ca-file", "--peer-crl-file"},
      .cipher_suites = options.cipher_suites,
      .verifies_servers = !makes_certificate(options.peers),
      .accepts = "node",
      .notice = notice,
      .versions = options.versions,
      .needs_server_auth = true,
      .needs_client_auth = options.peers.requires_certificates(),
      .accepts_only_servers = true};
}

Context::Setup for_servers(const Options& options, const TakeNotice& notice) {
  Context::Setup setup = for_clients(options, notice);
  setup.settings.automatic = false;
  setup.settings.allowed_hostname.clear();
  setup.needs_server_auth = false;
  setup.needs_client_auth =
      options.clients.requires_certificates() || !options.client_cert_file.empty();
  if (!options.server_ca_file.empty()) {
    setup.settings.trusted_ca_file = options.server_ca_file;
    setup.flags.trusted_ca = "--server-ca-file";
  }
  setup.verifies_servers =
      !makes_certificate(options.clients) || !setup.settings.trusted_ca_file.empty();
  if (options.client_cert_file.empty() && options.client_key_file.empty()) return setup;
  setup.settings.cert_file = options.client_cert_file;
  setup.settings.key_file = options.client_key_file;
  setup.flags.cert = "--client-cert-file";
  setup.flags.key = "--client-key-file";
  return setup;
}

Status check_options(const Options& options, bool calls_servers) {
  Status checked = check_settings(options.clients, "--", calls_servers);
  if (checked) checked = check_settings(options.peers, "--peer-", /*calls_servers=*/false);
  if (checked) checked = check_version("--tls-min-version", options.versions.min);
  if (checked) checked = check_version("--tls-max-version", options.versions.max);
  return checked;
}

}  // namespace

Result<NodeTls> NodeTls::open(const Options& options, bool calls_servers,
                              const TakeNotice& notice) {
  if (Status good = check_options(options, calls_servers); !good) return good.error();
  NodeTls made;
  made.notice_ = notice;
  if (options.peers.has_certificate()) {
    made.peers_ = std::make_shared<Context>(for_peers(options, notice));
  }
  if (options.clients.has_certificate()) {
    Context::Setup setup = for_clients(options, notice);
    if (options.peers.requires_certificates()) setup.nodes = made.peers_;
    made.clients_ = std::make_shared<Context>(std::move(setup));
  }
  if (calls_servers) made.servers_ = std::make_shared<Context>(for_servers(options, notice));
  made.servers_share_files_ =
      made.clients_ && options.client_cert_file.empty() && options.server_ca_file.empty();
  // The folders are etcd's.
  if (makes_certificate(options.clients)) made.missing_.push_back({made.clients_, "client"});
  if (makes_certificate(options.peers)) made.missing_.push_back({made.peers_, "peer"});
  for (Context* const context : made.contexts()) {
    if (const Status loaded = context->load(); !loaded) return loaded.error();
  }
  return made;
}

Status NodeTls::make_certificates(const std::string& directory,
                                  const std::vector<std::string>& hosts) {
  for (const Automatic& one : std::exchange(missing_, {})) {
    const std::string folder = directory + "/fixtures/" + one.folder;
    one.context->set_certificate(folder + "/cert.pem", folder + "/key.pem");
    if (one.context->load()) continue;
    Status made = write_self_signed(folder + "/cert.pem", folder + "/key.pem", hosts);
    if (made) made = one.context->load();
    if (!made) return made;
  }
  return {};
}

real::Encryption NodeTls::encryption() const {
  return {.clients = clients_, .peers = peers_, .servers = servers_};
}

void NodeTls::read_again() {
  const auto tell = [this](const Notice& notice) {
    if (notice_) notice_(notice);
  };
  std::vector<std::pair<Context*, std::shared_ptr<Credentials>>> all;
  for (Context* const context : contexts()) {
    Result<std::shared_ptr<Credentials>> credentials = context->read_renewed();
    if (!credentials)
      return tell({.text = "keeps its certificates: " + credentials.error().detail});
    all.emplace_back(context, std::move(*credentials));
  }
  for (auto& [context, credentials] : all) context->use(std::move(credentials));
  tell({Notice::Level::kInfo, "has read its certificates again"});
}

std::map<std::string, std::uint64_t> NodeTls::check_certificates() {
  std::map<std::string, std::uint64_t> left;
  const std::set<std::string> reported = std::exchange(warnings_, {});
  for (Context* const context : contexts()) {
    if (context == servers_.get() && servers_share_files_) continue;
    const Credentials& credentials = context->current();
    left.merge(credentials.seconds_left());
    for (const std::string& warning : credentials.warnings()) {
      if (warnings_.insert(warning).second && !reported.contains(warning) && notice_)
        notice_({.text = "has checked its certificates: " + warning});
    }
  }
  return left;
}

std::vector<Context*> NodeTls::contexts() const {
  std::vector<Context*> all{clients_.get(), peers_.get(), servers_.get()};
  std::erase(all, nullptr);
  return all;
}

Result<std::shared_ptr<real::Ciphers>> ciphers_for_join(const Options& options,
                                                        const TakeNotice& notice) {
  if (Status good = check_options(options, /*calls_servers=*/true); !good) return good.error();
  const auto own = Credentials::read(for_clients(options, {}));
  if (!own) return own.error();
  Context::Setup setup = for_servers(options, notice);
  setup.counts_failures = false;
  setup.advice =
      "; a join needs a peer certificate that the members accept, or otherwise their CA in "
      "--server-ca-file and, if they require one, a --client-cert-file";
  // A client certificate comes first, because it may name a user who has the right to add members.
  const bool is_client = !options.client_cert_file.empty() || (*own)->accepts_itself();
  if (!is_client && options.peers.requires_certificates()) {
    setup.nodes = std::make_shared<Context>(for_peers(options, notice));
    if (const Status loaded = setup.nodes->load(); !loaded) return loaded.error();
  }
  const auto context = std::make_shared<Context>(std::move(setup));
  if (const Status loaded = context->load(); !loaded) return loaded.error();
  return std::shared_ptr<real::Ciphers>(context);
}

}  // namespace plumbline::tls
