#include "real/tls/context.h"

#include <utility>

#include "nodes/world/address.h"
#include "real/tls/credentials.h"
#include "real/tls/session.h"

namespace plumbline::tls {
namespace {

constexpr auto kReportEvery = std::chrono::minutes(1);

}  // namespace

Result<std::shared_ptr<Credentials>> Context::read() const { return Credentials::read(setup_); }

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

std::unique_ptr<real::Cipher> Context::accept() {
  return std::make_unique<Session>(credentials_, credentials_->accept());
}

std::unique_ptr<real::Cipher> Context::connect(const std::string& host) {
  return std::make_unique<Session>(credentials_, credentials_->connect(host));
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
  setup_.notice(
      {.text = what + text_of(peer) + ": " + reason + (setup_.counts_failures ? count : "")});
}

}  // namespace plumbline::tls
