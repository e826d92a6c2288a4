#include "real/tls/context.h"

#include <utility>

#include "nodes/base/assert.h"
#include "nodes/world/address.h"
#include "real/tls/credentials.h"
#include "real/tls/open_peers.h"
#include "real/tls/session.h"

namespace plumbline::tls {
namespace {

constexpr auto kReportEvery = std::chrono::minutes(1);
// Good files may be unreadable for a while, as when the process has no descriptor left.
constexpr auto kRetryEvery = std::chrono::seconds(1);

}  // namespace

Context::Context(Setup setup) : setup_(std::move(setup)) {
  if (!setup_.settings.crl_file.empty()) open_ = std::make_shared<OpenPeers>();
}

Result<std::shared_ptr<Credentials>> Context::read() const { return Credentials::read(setup_); }

Result<std::shared_ptr<Credentials>> Context::read_renewed() const {
  PLUMB_ASSERT(credentials_ != nullptr);
  Result<std::shared_ptr<Credentials>> renewed = read();
  if (!renewed) return renewed;
  if (Status good = (*renewed)->check_renewal_of(*credentials_); !good) return good.error();
  return renewed;
}

void Context::use(std::shared_ptr<Credentials> credentials) {
  credentials_ = std::move(credentials);
  if (open_) open_->check_with(credentials_);
}

Status Context::load() {
  Result<std::shared_ptr<Credentials>> credentials = read();
  if (!credentials) return credentials.error();
  use(std::move(*credentials));
  return {};
}

void Context::set_certificate(std::string cert_file, std::string key_file) {
  setup_.settings.cert_file = std::move(cert_file);
  setup_.settings.key_file = std::move(key_file);
}

void Context::follow_files() {
  PLUMB_ASSERT(credentials_ != nullptr);
  std::string version = version_of_files(setup_.settings);
  if (version == credentials_->version()) return;
  const auto now = std::chrono::steady_clock::now();
  const bool is_reported = version == bad_version_;
  if (is_reported && now < retry_at_) return;
  const Result<std::shared_ptr<Credentials>> loaded = read_renewed();
  if (loaded) {
    use(*loaded);
    if (setup_.notice) setup_.notice({Notice::Level::kInfo, "has read its certificates again"});
    return;
  }
  bad_version_ = std::move(version);
  retry_at_ = now + kRetryEvery;
  if (setup_.notice && !is_reported)
    setup_.notice({.text = "keeps its certificates: " + loaded.error().detail});
}

const Credentials& Context::current() {
  follow_files();
  return *credentials_;
}

std::unique_ptr<real::Cipher> Context::begin(Side side, const std::string& host) {
  follow_files();
  Session::Trust nodes;
  if (setup_.nodes) {
    setup_.nodes->follow_files();
    nodes = {setup_.nodes->credentials_, setup_.nodes->open_};
  }
  Ssl ssl = side == Side::kAccepting ? credentials_->accept() : credentials_->connect(host);
  return std::make_unique<Session>(Session::Trust{credentials_, open_}, std::move(ssl),
                                   std::move(nodes));
}

std::unique_ptr<real::Cipher> Context::accept() { return begin(Side::kAccepting, {}); }

std::unique_ptr<real::Cipher> Context::connect(const std::string& host) {
  return begin(Side::kConnecting, host);
}

void Context::report(Side side, const Address& peer, const std::string& reason) {
  Failures& failures = failures_[reason];
  ++failures.count;
  const auto now = std::chrono::steady_clock::now();
  if (!setup_.notice || now < failures.silent_until) return;
  failures.silent_until = now + kReportEvery;
  const std::string what =
      side == Side::kAccepting ? "refuses the " + setup_.accepts + " at " : "has no connection to ";
  const std::string count = " (TLS failure " + std::to_string(failures.count) + " of this kind)";
  setup_.notice({.text = what + text_of(peer) + ": " + reason +
                         (setup_.counts_failures ? count : "") + setup_.advice});
}

}  // namespace plumbline::tls
