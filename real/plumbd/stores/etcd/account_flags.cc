#include "real/plumbd/stores/etcd/account_flags.h"

#include <openssl/rand.h>

#include <map>
#include <sstream>
#include <utility>

#include "nodes/service/access/secrets.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/stores/etcd/etcd_option.h"
#include "real/plumbd/stores/etcd/go_flags.h"
#include "real/plumbd/stores/etcd/jwt_signer.h"

namespace plumbline::process {
namespace {

constexpr std::int64_t kTokenSecondsMax = std::int64_t{365} * 24 * 3600;

Bytes draw_secret(std::size_t bytes) {
  Bytes secret(bytes, '\0');
  const int drawn =
      RAND_priv_bytes(reinterpret_cast<unsigned char*>(secret.data()), static_cast<int>(bytes));
  PLUMB_ASSERT(drawn == 1, "the system has no random bytes");
  return secret;
}

// "jwt,priv-key=FILE,pub-key=FILE,sign-method=RS256,ttl=10m"
Status understand_token(const std::string& text, etcd::AccountOptions& options) {
  if (text == "simple") return {};
  std::istringstream words(text);
  std::string word;
  if (!std::getline(words, word, ',') || word != "jwt")
    return invalid("write simple, or jwt and its options");
  std::map<std::string, std::string> values{
      {"priv-key", ""}, {"pub-key", ""}, {"sign-method", ""}, {"ttl", "5m"}};
  while (std::getline(words, word, ',')) {
    const std::size_t equals = word.find('=');
    const auto value = values.find(word.substr(0, equals));
    if (equals == word.npos || value == values.end()) {
      return invalid("unknown option \"" + word +
                     "\"; write priv-key=, pub-key=, sign-method= or ttl=");
    }
    value->second = word.substr(equals + 1);
  }
  const std::optional<Duration> ttl = parse_go_duration(values["ttl"]);
  if (!ttl || *ttl < seconds(1) || *ttl > seconds(kTokenSecondsMax)) {
    return invalid("ttl=" + values["ttl"] + " is no time between 1s and 8760h");
  }
  options.token_ttl = *ttl;
  auto signer = make_jwt_signer(values["sign-method"], values["pub-key"], values["priv-key"]);
  if (!signer) return signer.error();
  options.signer = std::move(*signer);
  return {};
}

}  // namespace

void add_flags(CLI::App& command, AccountFlags& flags) {
  as_in_etcd(command.add_option("--auth-token", flags.token,
                                "simple: a key of the store signs tokens; or "
                                "jwt,priv-key=FILE,pub-key=FILE,sign-method=RS256,ttl=5m"))
      ->capture_default_str();
  as_in_etcd(command.add_option("--auth-token-ttl", flags.token_ttl,
                                "seconds without use after which a simple token expires"))
      ->check(CLI::Range(std::int64_t{0}, kTokenSecondsMax))
      ->capture_default_str();
  as_in_etcd(command.add_option("--bcrypt-cost", flags.bcrypt_cost,
                                "each step doubles the time to check a password"))
      ->check(CLI::Range(access::kCostMax))
      ->capture_default_str();
}

Result<ReplicaSettings> with_accounts(Result<ReplicaSettings> settings, const AccountFlags& flags) {
  if (!settings) return settings;
  etcd::AccountOptions& options = settings->mvcc.accounts;
  options.draw_secret = draw_secret;
  // etcd takes its defaults for lower values.
  if (flags.bcrypt_cost >= access::kCostMin) options.bcrypt_cost = flags.bcrypt_cost;
  if (flags.token_ttl > 0) options.token_ttl = seconds(flags.token_ttl);
  const Status understood = understand_token(flags.token, options);
  if (!understood) return invalid("--auth-token " + flags.token + ": " + understood.error().detail);
  return settings;
}

}  // namespace plumbline::process
