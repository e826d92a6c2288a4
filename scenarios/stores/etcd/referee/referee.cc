#include "scenarios/stores/etcd/referee/referee.h"

#include <algorithm>
#include <any>
#include <iterator>

#include "nodes/base/hash.h"
#include "nodes/service/access/secrets.h"

namespace plumbline::scenarios::referee {

Referee::Referee(Recorder& recorder, const Options& options, Mirror mirror)
    : recorder_(recorder),
      options_(options),
      log_(ledger_, recorder, options.drift,
           [this, mirror = std::move(mirror)](const auto& changes, bool is_end_of_lease) {
             const pb::KeyValue& first = changes.front();
             if (!is_end_of_lease && first.key().starts_with(kQueueKeys)) judge_queue_key(first);
             mirror(changes);
           }) {
  recorder.reference() = this;
}

Referee* Referee::of(Recorder& recorder) {
  Referee* const* const found = std::any_cast<Referee*>(&recorder.reference());
  return found == nullptr ? nullptr : *found;
}

const std::string& Referee::root_token() {
  constexpr std::int64_t kAfterAnyRun = 4'000'000'000;
  const Bytes& key = accounts().key;
  std::string& text = root_tokens_[key];
  if (text.empty() && !key.empty()) text = make_token({{"root", INT64_MAX}, kAfterAnyRun}, key);
  return text;
}

std::string Referee::draw_token(std::uint64_t bits) {
  const auto below = [&](std::size_t bound) { return (bits = mix(bits + 1)) % bound; };
  const AccountModel& now = accounts();
  const std::uint64_t kind = below(40);
  if (kind < 12 && !issued_.empty()) {
    const std::size_t among = kind < 4 ? issued_.size() : std::min<std::size_t>(issued_.size(), 4);
    return issued_[issued_.size() - 1 - below(among)];
  }
  if (kind == 12 || !now.enabled()) return {};
  const auto user =
      std::next(now.users.begin(), static_cast<std::ptrdiff_t>(below(now.users.size())));
  const Duration time_of_day = recorder_.now() - TrueTime() + members_.begin()->second.ahead_max;
  const std::int64_t second = time_of_day.ns / seconds(1).ns;
  constexpr std::int64_t kHour = 3600;
  Claims claims{{user->first, user->second.password_revision}, (second / kHour + 2) * kHour};
  Bytes key = options_.has_operator_key ? kOperatorKey : now.key;
  if (kind >= 17) return make_token(claims, key);
  switch (below(8)) {
    case 0: return "no.token";
    case 1: key = "another key"; break;
    case 2: --claims.identity.signed_in; break;
    case 3: claims.expires = 0; break;
    case 4: claims.expires = second - kHour; break;
    case 5: claims.expires = second + 1 - static_cast<std::int64_t>(below(3)); break;
    case 6: claims.not_before = second + static_cast<std::int64_t>(below(4)); break;
    default: {
      const std::string whole = make_token(claims, key);
      return whole.substr(0, whole.rfind('.') + 1 + 4 * below(3));
    }
  }
  return make_token(claims, key);
}

std::string Referee::user_of(const std::string& text) {
  return token(text).claims.value_or(Claims()).identity.user;
}

Referee::Token& Referee::token(const std::string& text) {
  const auto [at, is_new] = tokens_.try_emplace(text);
  if (is_new) at->second.claims = claims_of(text);
  return at->second;
}

bool Referee::is_genuine(const std::string& text, const AccountModel& accounts) {
  Token& known = token(text);
  const auto [at, is_new] = known.signed_with.try_emplace(accounts.key);
  if (is_new && known.claims && accounts.enabled()) {
    at->second = is_signed_with(text, accounts.key) ||
                 (options_.has_operator_key && is_signed_with(text, kOperatorKey));
  }
  return at->second;
}

// The store's function finds the password of a hash once. No second password may fit after that.
bool Referee::is_password(const std::string& password, const Bytes& hash) {
  if (hash.empty() || password.find('\0') != std::string::npos) return false;
  if (passwords_.contains(hash)) return passwords_[hash] == password;
  return access::is_password_of(password, hash) && passwords_.emplace(hash, password).second;
}

void Referee::judge_queue_key(const pb::KeyValue& kv) {
  const Bytes& key = kv.key();
  const Bytes name = key.substr(0, key.rfind('/'));
  const std::string entry = "entry " + std::to_string(ledger_.last);
  if (kv.version() != 0) {
    if (kv.lease() != 0 && key == key_in_queue(name, kv.lease())) return;
    return recorder_.object("lock-queue", entry + " writes " + quote(key) + " without its lease");
  }
  const pb::KeyValue* const was = ledger_.key_at(key, ledger_.last - 1);
  if (was == nullptr || removals_.contains({key, kByUnlock}) ||
      removals_.contains({key, was->create_revision()})) {
    return;
  }
  const bool may_have_left = removals_.contains({key, kByWaiter}) ||
                             removals_.contains({key_in_queue(name, 0), kByWaiter});
  if (may_have_left && was != ledger_.owner_at(name, ledger_.last - 1)) return;
  recorder_.object("lock-queue", entry + " deletes " + quote(key) +
                                     ", which no client has released and whose lease exists");
}

}  // namespace plumbline::scenarios::referee
