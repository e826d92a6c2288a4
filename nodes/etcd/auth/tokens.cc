// A token is a JSON Web Token (RFC 7519) with the user and the revision of the accounts at the
// sign-in. It has no permissions, so a revocation also applies to tokens that exist already.

#include "nodes/etcd/auth/tokens.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "nodes/service/access/secrets.h"

namespace plumbline::etcd {
namespace {

constexpr char kOwnAlgorithm[] = "HS256";
constexpr Duration kLongestTtl = seconds(std::int64_t{365} * 24 * 3600);

// Base64 for URLs, without padding.
std::string token_part(BytesView bytes) {
  std::string text = encode_base64(bytes);
  std::replace(text.begin(), text.end(), '+', '-');
  std::replace(text.begin(), text.end(), '/', '_');
  std::erase(text, '=');
  return text;
}

std::int64_t whole_seconds(WallTime time) { return time.ns / seconds(1).ns; }

}  // namespace

std::string Tokens::unsigned_token(const std::string& algorithm, const access::Caller& caller,
                                   Duration ttl) const {
  const nlohmann::json head = {{"alg", algorithm}, {"typ", "JWT"}};
  const nlohmann::json claims = {{"username", caller.user},
                                 {"revision", caller.signed_in},
                                 {"exp", whole_seconds(clock_.wall() + ttl) + 1}};
  return token_part(dump_json(head)) + "." + token_part(dump_json(claims));
}

std::optional<std::string> Tokens::issue(const Bytes& key, const access::Caller& caller) const {
  const std::optional<Signer>& signer = options_.signer;
  const std::string text =
      unsigned_token(signer ? signer->algorithm : kOwnAlgorithm, caller, options_.token_ttl);
  const std::optional<Bytes> signature = signer ? signer->sign(text) : access::sign(key, text);
  if (!signature) return std::nullopt;
  return text + "." + token_part(*signature);
}

std::string Tokens::issue_for_self(const Bytes& key, const access::Caller& caller) const {
  const std::string text = unsigned_token(kOwnAlgorithm, caller, kLongestTtl);
  return text + "." + token_part(access::sign(key, text));
}

std::optional<access::Caller> Tokens::verify(const Bytes& key, const std::string& token) {
  if (key.empty()) return std::nullopt;
  if (key != key_) {
    key_ = key;
    remembered_.clear();
  }
  auto known = remembered_.find(token);
  if (known == remembered_.end()) {
    std::optional<Verified> verified = read(token);
    if (!verified) return std::nullopt;
    make_room();
    known = remembered_.emplace(token, std::move(*verified)).first;
  }
  return use(known->second) ? std::optional(known->second.caller) : std::nullopt;
}

void Tokens::prolong(const std::string& token) {
  if (const auto known = remembered_.find(token); known != remembered_.end()) use(known->second);
}

bool Tokens::use(Verified& token) const {
  Instant& until = token.until;
  if (clock_.now() >= until) return false;
  if (!options_.signer) until = std::max(until, clock_.now() + options_.token_ttl);
  return true;
}

// The algorithm that a token names counts for nothing, and its claims are parsed only after its
// signature has proved right.
std::optional<Tokens::Verified> Tokens::read(BytesView token) const {
  const std::size_t first = token.find('.');
  const std::size_t last = token.rfind('.');
  if (first == last) return std::nullopt;
  const BytesView text = token.substr(0, last);
  const std::optional<Bytes> signature = decode_base64(token.substr(last + 1));
  const bool is_signed =
      signature && (are_equal_secrets(*signature, access::sign(key_, text)) ||
                    (options_.signer && options_.signer->verify(text, *signature)));
  if (!is_signed) return std::nullopt;
  nlohmann::json claims = parse_json_text(decode_base64(text.substr(first + 1)).value_or(Bytes()));
  if (!claims.is_object() || !claims["username"].is_string() ||
      !claims["revision"].is_number_unsigned() || !claims["exp"].is_number_unsigned()) {
    return std::nullopt;
  }
  const WallTime now = clock_.wall();
  const nlohmann::json& not_before = claims["nbf"];
  const nlohmann::json present = static_cast<std::uint64_t>(whole_seconds(now));
  if (!not_before.is_null() && (!not_before.is_number() || present < not_before))
    return std::nullopt;
  const auto latest = static_cast<std::uint64_t>(whole_seconds(now + kLongestTtl));
  const auto end = static_cast<std::int64_t>(std::min(claims["exp"].get<std::uint64_t>(), latest));
  const Duration left = WallTime{seconds(end).ns} - now;
  if (left <= Duration()) return std::nullopt;
  return Verified{{claims["username"].get<std::string>(), claims["revision"].get<std::uint64_t>()},
                  clock_.now() + left};
}

// A token that is forgotten loses only the time by which its use has prolonged it.
void Tokens::make_room() {
  if (remembered_.size() < sweep_at_) return;
  const Instant now = clock_.now();
  std::erase_if(remembered_, [now](const auto& one) { return one.second.until <= now; });
  sweep_at_ = std::max(kRememberedMax, std::min(2 * remembered_.size(), remembered_max_));
  while (remembered_.size() > sweep_at_ * 9 / 10) remembered_.erase(remembered_.begin());
}

}  // namespace plumbline::etcd
