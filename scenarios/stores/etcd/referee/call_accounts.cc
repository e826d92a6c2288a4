// The answers of the service Auth to callers that are permitted.

#include "nodes/base/base64.h"
#include "scenarios/stores/etcd/referee/call.h"

namespace plumbline::scenarios::referee {
namespace {

// A change of the password has the fields of a new user, in other places.
pb::AuthUserAddRequest as_new_user(const std::string& method, BytesView request) {
  if (method == "Auth/UserAdd") return parse<pb::AuthUserAddRequest>(request);
  const auto change = parse<pb::AuthUserChangePasswordRequest>(request);
  pb::AuthUserAddRequest user;
  user.set_name(change.name());
  user.set_password(change.password());
  user.set_hashedpassword(change.hashedpassword());
  return user;
}

}  // namespace

void Call::judge_accounts(const std::string& error, BytesView response) {
  if (method_ == "Auth/Authenticate") {
    return judge_sign_in(error, parse<pb::AuthenticateResponse>(response).token());
  }
  auto message = parse<pb::AuthEnableResponse>(response);  // keeps the fields that it lacks
  message.clear_header();
  const Bytes body = message.SerializeAsString();
  const std::string what = "answered " + quote(error + body) + " to " + quote(request_);
  expect("accounts", since(start_), what, [&](Index index) {
    if (const auto due = ledger_.accounts_at(index).read(method_, request_)) {
      return due->error == error && due->response == body;
    }
    const auto change = ledger_.account_changes.find(index);
    return index > start_.committed && change != ledger_.account_changes.end() &&
           change->second.error == error && is_own_change(change->second);
  });
}

bool Call::is_own_change(const Ledger::AccountChange& change) {
  if (change.method != method_) return false;
  if (method_ == "Auth/AuthEnable") return true;
  if (method_ != "Auth/UserAdd" && method_ != "Auth/UserChangePassword") {
    return change.request == request_;
  }
  const pb::AuthUserAddRequest asked = as_new_user(method_, request_);
  const pb::AuthUserAddRequest logged = as_new_user(method_, change.request);
  const std::string& hash = logged.hashedpassword();
  if (asked.name() != logged.name()) return false;
  if (asked.options().no_password()) return hash.empty();
  const Bytes decoded = decode_base64(hash).value_or(Bytes());
  if (asked.password().empty() && !asked.hashedpassword().empty()) {
    return hash == asked.hashedpassword() && decoded.starts_with("$2");
  }
  return !change.error.empty() || referee_.is_password(asked.password(), decoded);
}

void Call::judge_sign_in(const std::string& error, const std::string& token) {
  const auto request = parse<pb::AuthenticateRequest>(request_);
  const Claims claims = referee_.token(token).claims.value_or(Claims());
  const std::string what = "answered " + (error.empty() ? "with a token" : quote(error)) +
                           " to the user " + quote(request.name()) + " with the password " +
                           quote(request.password());
  expect("accounts", since(start_), what, [&](Index index) {
    const AccountModel& accounts = ledger_.accounts_at(index);
    if (!accounts.enabled()) return error.ends_with("not enabled");
    const auto user = accounts.users.find(request.name());
    if (user == accounts.users.end() ||
        !referee_.is_password(request.password(), user->second.password_hash)) {
      return error.ends_with("user ID or password");
    }
    return claims.identity.user == request.name() &&
           claims.identity.signed_in == accounts.revision &&
           is_signed_with(token, referee_.options_.has_operator_key ? kOperatorKey : accounts.key);
  });
  if (!error.empty()) return;
  referee_.issued_.push_back(token);
  const TrueTime made = TrueTime() + (seconds(claims.expires) - referee_.options_.token_ttl);
  if (made < start_.at + member_.ahead_min ||
      made > referee_.recorder_.now() + member_.ahead_max + seconds(1)) {
    object("accounts", "issued a token with another lifetime than the configured one");
  }
}

}  // namespace plumbline::scenarios::referee
