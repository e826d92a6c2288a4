// Whether a call had to be refused. The member reads the token by the accounts that it has, and
// most calls are then ruled by the newest accounts, so the two steps have different windows.

#include <algorithm>
#include <set>
#include <utility>

#include "scenarios/stores/etcd/referee/call.h"

namespace plumbline::scenarios::referee {

void Call::judge_rights(Ruling seen, BytesView response) {
  Needs needs = needs_of(method_, request_);
  if (method_ == "Lease/LeaseGrant" || method_ == "Lease/LeaseLeases") {
    needs.is_local = !is_checked_again_ || member_.started_at >= start_.at;
  }
  if (method_ == "Lease/LeaseTimeToLive") {
    const auto request = parse<pb::LeaseTimeToLiveRequest>(request_);
    const auto shown = parse<pb::LeaseTimeToLiveResponse>(response);
    std::set<Bytes> keys(shown.keys().begin(), shown.keys().end());
    const bool hides_keys = seen == Ruling::kDenied && request.keys();
    for (Index index = start_.committed; hides_keys && index <= ledger_.last; ++index) {
      for (const Bytes& key : ledger_.keys_of(request.id(), index)) keys.insert(key);
    }
    for (const Bytes& key : keys) needs.reads.push_back({key, {}});
    needs.is_local = keys.empty();
  }
  // Locks and elections call other methods with a token that only the present key signs.
  const bool calls_others = method_.starts_with("Lock/") || method_.starts_with("Election/");
  if (calls_others && seen == Ruling::kInvalidToken && has_key_changed()) return;
  expect_ruling(seen, needs, needs.is_local ? at_member_since(start_) : since(start_));
}

void Call::expect_ruling(Ruling seen, const Needs& needs, Window window) {
  if (may_be_ruled(seen, needs, window)) return;
  object("permissions", "was " + text_of(seen) + ", which contradicts its token or the accounts " +
                            window.text() + "; it needs " + needs.text());
}

bool Call::may_be_ruled(Ruling seen, const Needs& needs, Window window) {
  if (needs.caller == Needs::Caller::kAnyone) return seen == Ruling::kPermitted;
  const auto is_ruling_for = [&](const Identity& identity) {
    return window.any([&](Index index) { return rule(ledger_, index, identity, needs) == seen; });
  };
  if (token_.empty()) return is_ruling_for({});
  const auto is_disabled = [&](Index index) { return !ledger_.accounts_at(index).enabled(); };
  const auto is_genuine = [&](Index index) {
    return referee_.is_genuine(token_, ledger_.accounts_at(index));
  };
  const bool may_count = at_member_since(start_).any(is_genuine) && may_token_be_live();
  if (may_count && is_ruling_for(claims_->identity)) return true;
  // A member catches up before it ignores or refuses a token.
  if (since(start_).any(is_disabled) && is_ruling_for({})) return true;
  return seen == Ruling::kInvalidToken && since(start_).any([&](Index index) {
    return !is_disabled(index) && (!is_genuine(index) || may_token_be_dead());
  });
}

bool Call::may_token_be_live() const {
  const Duration now = referee_.recorder_.now() - TrueTime();
  if (now + member_.ahead_max < seconds(claims_->not_before)) return false;
  const Duration left = seconds(claims_->expires) - member_.ahead_min;
  if (left >= now) return true;
  TrueTime until = TrueTime() + drift_.most(std::max(left, Duration()));
  if (!referee_.options_.has_operator_key) {
    const int others = uses_.unanswered - open_uses_;
    until =
        std::max(until, uses_.may_last_until) + drift_.most(referee_.options_.token_ttl) * others;
  }
  return start_.at <= until;
}

bool Call::may_token_be_dead() const {
  const TrueTime now = referee_.recorder_.now();
  const bool is_extended = !referee_.options_.has_operator_key &&
                           accepted_before_ > member_.started_at &&
                           now < *accepted_before_ + drift_.least(referee_.options_.token_ttl);
  if (is_extended) return false;
  return start_.at - TrueTime() + member_.ahead_min < seconds(claims_->not_before) ||
         drift_.most(now - TrueTime()) + member_.ahead_max >= seconds(claims_->expires);
}

bool Call::has_key_changed() const {
  return at_member_since(start_).any(
      [&](Index index) { return ledger_.accounts_at(index).key != referee_.accounts().key; });
}

// The beginning of a call is a use of its token, and so is each of its requests.
void Call::begin_use() {
  ++open_uses_;
  ++uses_.unanswered;
}

// An answer shows that the member has made all uses, except those of requests that still wait.
void Call::note_use(Ruling seen) {
  if (needs_of(method_, request_).caller == Needs::Caller::kAnyone) return;
  const int waiting = static_cast<int>(asked_.size());
  uses_.unanswered -= std::exchange(open_uses_, waiting) - waiting;
  // A member that lags may still accept a token whose user is gone.
  if (seen == Ruling::kInvalidToken && (!claims_ || !may_token_be_live())) return;
  uses_.may_last_until = referee_.recorder_.now() + drift_.most(referee_.options_.token_ttl);
  if (seen != Ruling::kInvalidToken && referee_.accounts().enabled() && !has_key_changed()) {
    uses_.last_accepted = std::max(uses_.last_accepted.value_or(start_.at), start_.at);
  }
}

void Call::judge_watch(const pb::WatchResponse& response) {
  // Before it refuses a watch, a member tries to catch up for longer than this.
  constexpr Duration kCatchingUp = seconds(3);
  if (response.created() && !asked_.empty()) {
    watches_[response.watch_id()] = asked_.front();
    asked_.pop_front();
  }
  if (response.events().empty()) note_use(Ruling::kPermitted);
  const auto watch = watches_.find(response.watch_id());
  if (watch == watches_.end()) return;
  const Start& start = watch->second.start;
  const Needs needs{.reads = {watch->second.keys}};
  Window window = at_member_since(start);
  if (refusal_in(response.cancel_reason())) {
    const bool is_prompt = referee_.recorder_.now() - start.at < drift_.least(kCatchingUp);
    if (response.created() && is_prompt) window = since(start);
    // A watch has one error for all reasons.
    if (!may_be_ruled(Ruling::kNoUser, needs, window) &&
        !may_be_ruled(Ruling::kInvalidToken, needs, window)) {
      expect_ruling(Ruling::kDenied, needs, window);
    }
  } else if (!response.events().empty()) {
    const auto event = parse<pb::Event>(*response.events().rbegin());
    window.first = std::max(window.first, ledger_.index_of(event.kv().mod_revision()));
    expect_ruling(Ruling::kPermitted, needs, window);
  } else if (response.created() && !response.canceled()) {
    expect_ruling(Ruling::kPermitted, needs, window);
  }
}

}  // namespace plumbline::scenarios::referee
