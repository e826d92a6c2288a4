// The part of Credentials that checks the certificate of this end.
#include <openssl/x509v3.h>

#include <algorithm>
#include <optional>

#include "real/tls/credentials.h"
#include "real/tls/expiry.h"
#include "real/tls/names.h"

namespace plumbline::tls {
namespace {

// 0 for a time that has passed.
std::uint64_t seconds_until(const ASN1_TIME* time) {
  int days = 0;
  int rest = 0;
  if (ASN1_TIME_diff(&days, &rest, nullptr, time) != 1 || days < 0 || rest < 0) return 0;
  return static_cast<std::uint64_t>(days) * kSecondsPerDay + static_cast<std::uint64_t>(rest);
}

std::uint64_t life_of(const X509* certificate) {
  return seconds_until(X509_get0_notAfter(certificate));
}

// An old authority may stay in its file. So the newest issuer of `signed_one` counts, or otherwise
// the newest of all. `signed_one` may be null.
std::uint64_t life_of_authorities(X509_STORE* store, X509* signed_one) {
  std::uint64_t of_all = 0;
  std::optional<std::uint64_t> of_issuer;
  const STACK_OF(X509_OBJECT)* const objects = X509_STORE_get0_objects(store);
  for (int i = 0; i < sk_X509_OBJECT_num(objects); ++i) {
    X509* const one = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, i));
    if (one == nullptr) continue;
    of_all = std::max(of_all, life_of(one));
    if (signed_one != nullptr && X509_check_issued(one, signed_one) == X509_V_OK)
      of_issuer = std::max(of_issuer.value_or(0), life_of(one));
  }
  return of_issuer.value_or(of_all);
}

}  // namespace

STACK_OF(X509) * Credentials::issuers() const {
  STACK_OF(X509)* all = nullptr;
  SSL_CTX_get0_chain_certs(context_.get(), &all);
  return all;
}

std::vector<X509*> Credentials::own_chain() const {
  if (certificate() == nullptr) return {};
  std::vector<X509*> all{certificate()};
  for (int i = 0; i < sk_X509_num(issuers()); ++i) all.push_back(sk_X509_value(issuers(), i));
  return all;
}

bool Credentials::accepts_itself() const {
  return settings_.requires_certificates() &&
         check(certificate(), issuers(), X509_PURPOSE_SSL_CLIENT) == X509_V_OK;
}

std::map<Credentials::Flaw, std::string> Credentials::find_flaws() const {
  std::map<Flaw, std::string> flaws;
  if (certificate() == nullptr) return flaws;
  const std::string file = flags_.cert + " " + settings_.cert_file + " ";
  for (const X509* const one : own_chain()) {
    const Flaw flaw = one == certificate() ? Flaw::kDates : Flaw::kChainDates;
    const std::string subject = flaw == Flaw::kDates ? file : "an issuer in " + file;
    if (seconds_until(X509_get0_notBefore(one)) > 0)
      flaws[flaw] = subject + "is not valid yet; check the clocks";
    if (life_of(one) == 0) flaws[flaw] = subject + "has expired; renew it";
  }
  const auto require = [&](int purpose, const char* usage) {
    if (X509_check_purpose(certificate(), purpose, 0) != 1)
      flaws[Flaw::kUsage] = file + "lacks the key usage " + usage + "; issue it again";
  };
  if (needs_client_auth_) require(X509_PURPOSE_SSL_CLIENT, "clientAuth");
  if (needs_server_auth_) require(X509_PURPOSE_SSL_SERVER, "serverAuth");
  if (settings_.trusted_ca_file.empty() || !(needs_server_auth_ || needs_client_auth_))
    return flaws;
  const int result = check(certificate(), issuers(),
                           needs_server_auth_ ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT);
  // The allowed names of a client port are those of clients.
  if (result != X509_V_OK &&
      (needs_client_auth_ || result != X509_V_ERR_APPLICATION_VERIFICATION)) {
    flaws[Flaw::kAuthority] = file + problem_of_certificate(result) + "; check it against " +
                              flags_.trusted_ca + " " + settings_.trusted_ca_file;
  }
  return flaws;
}

Status Credentials::check_renewal_of(const Credentials& former) const {
  // New authorities and revocations must take effect, even if they shut out this node.
  const auto is_same = [](const X509* a, const X509* b) { return X509_cmp(a, b) == 0; };
  if (std::ranges::equal(own_chain(), former.own_chain(), is_same)) return {};
  const std::map<Flaw, std::string> known = former.find_flaws();
  if (known.contains(Flaw::kDates)) return {};  // no working certificate is left to keep
  const int of_former =
      check(former.certificate(), former.issuers(),
            needs_server_auth_ ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT);
  const bool shuts_out_former =
      of_former != X509_V_OK && of_former != X509_V_ERR_APPLICATION_VERIFICATION;
  for (const auto& [flaw, text] : find_flaws()) {
    if (flaw == Flaw::kAuthority && shuts_out_former) continue;
    if (!known.contains(flaw)) return Error{Errc::kInvalid, text};
  }
  if (!needs_server_auth_ || keeps_a_host(certificate(), former.certificate())) return {};
  return Error{Errc::kInvalid,
               flags_.cert + " " + settings_.cert_file +
                   " is for none of the former hosts; if that is intended, restart the node"};
}

std::map<std::string, std::uint64_t> Credentials::seconds_left() const {
  std::map<std::string, std::uint64_t> left;
  const std::vector<X509*> chain = own_chain();
  if (!chain.empty()) left[flags_.cert] = life_of(std::ranges::min(chain, {}, life_of));
  if (!settings_.trusted_ca_file.empty()) {
    left[flags_.trusted_ca] = life_of_authorities(SSL_CTX_get_cert_store(context_.get()),
                                                  chain.empty() ? nullptr : chain.back());
  }
  return left;
}

std::vector<std::string> Credentials::warnings() const {
  std::vector<std::string> all;
  for (const auto& [flag, left] : seconds_left()) {
    if (left >= kExpiryIsNearSeconds) continue;
    const std::string& path = flag == flags_.cert ? settings_.cert_file : settings_.trusted_ca_file;
    all.push_back(flag + " " + path + " " + describe_expiry(left) + "; renew it");
  }
  if (certificate() != nullptr && seconds_until(X509_get0_notBefore(certificate())) > 0)
    all.push_back(flags_.cert + " " + settings_.cert_file + " is not valid yet; check the clocks");
  return all;
}

}  // namespace plumbline::tls
