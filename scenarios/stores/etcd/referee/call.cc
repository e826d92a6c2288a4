#include "scenarios/stores/etcd/referee/call.h"

#include <utility>

#include "scenarios/cluster/cluster.h"

namespace plumbline::scenarios::referee {
namespace {

// Only a caller that is permitted gets an error about the state of the store.
bool is_about_state(const http2::GrpcStatus& status) {
  using enum http2::GrpcCode;
  const std::string& text = status.message;
  if (status.code == kFailedPrecondition) return text.starts_with("etcdserver: ");
  for (const char* const end :
       {"lease not found", "key not found", "member not found", "has been compacted",
        "future revision", "auth management", "role name is empty", "permission not given",
        "user ID or password", "session is expired", "election: not leader", "election: no leader",
        "member URLs are invalid"}) {
    if (text.ends_with(end)) return true;
  }
  return false;
}

}  // namespace

Call::Call(Referee& referee, NodeId server, const std::string& path, std::string token)
    : referee_(referee),
      ledger_(referee.ledger_),
      drift_(referee.options_.drift),
      server_(server),
      member_(referee.member(server)),
      method_(short_name(path)),
      token_(std::move(token)),
      claims_(referee.token(token_).claims),
      uses_(referee.token(token_).uses[server]),
      accepted_before_(uses_.last_accepted),
      start_(start_now()),
      is_checked_again_(member_.has_second_protocol) {
  begin_use();
}

Call::Start Call::start_now() const {
  return {referee_.recorder_.now(), ledger_.last, member_.applied};
}

Window Call::at_member_since(const Start& start) const {
  return {member_.went_back_at >= start.at ? 0 : start.applied, ledger_.last};
}

void Call::sent(BytesView request) {
  request_ = request;
  begin_use();
  Asked asked{start_now()};
  if (method_ == "Watch/Watch") {
    const auto watch = parse<pb::WatchRequest>(request);
    asked.keys = {watch.create_request().key(), watch.create_request().range_end()};
    if (asked.keys.key.empty()) asked.keys.key += '\0';
    if (watch.has_create_request()) asked_.push_back(asked);
  } else if (method_ == "Lease/LeaseKeepAlive" || method_ == "Lease/LeaseTimeToLive") {
    asked.lease = parse<pb::LeaseKeepAliveRequest>(request).id();
    if (method_ == "Lease/LeaseKeepAlive") referee_.renewed_.insert(asked.lease);
    const LeaseLife* const lease = ledger_.lease_at(asked.lease, ledger_.last);
    if (lease != nullptr) asked.promised_until = lease->promised_until;
    // Keep-alives that wait together share one check of their user.
    if (!asked_.empty()) asked.start.applied = asked_.front().start.applied;
    asked_.push_back(asked);
  } else if (const auto may_remove = removal()) {
    referee_.removals_.insert(*may_remove);
  }
}

void Call::received(BytesView response) {
  if (method_ == "Watch/Watch") return judge_watch(parse<pb::WatchResponse>(response));
  if (!std::exchange(is_answered_, true)) judge_rights(Ruling::kPermitted, response);
  judge({}, response);
  note_use(Ruling::kPermitted);
}

void Call::ended(const http2::GrpcStatus& status) {
  const std::optional<Ruling> refusal = refusal_in(status.message);
  const bool adds_no_name =
      method_ == "Auth/UserAdd" && parse<pb::AuthUserAddRequest>(request_).name().empty();
  if (refusal == Ruling::kNoUser && adds_no_name) return;
  if (refusal) {
    judge_rights(*refusal, {});
    asked_.clear();
    return note_use(*refusal);
  }
  if (status.ok() && method_.starts_with("Lease/") && !asked_.empty()) {
    object("lease-known", "ended without an answer about lease " + std::to_string(asked_[0].lease));
  }
  if (status.message.ends_with("too large lease TTL")) return judge(status.message, {});
  if (!is_about_state(status)) return;
  judge_rights(Ruling::kPermitted, {});
  judge(status.message, {});
  note_use(Ruling::kPermitted);
}

void Call::judge(const std::string& error, BytesView response) {
  if (method_.starts_with("Auth/")) {
    judge_accounts(error, response);
  } else if (method_.starts_with("Lock/") || method_.starts_with("Election/")) {
    judge_queue(error, response);
  }
  judge_leases(error, response);
}

void Call::expect(const char* property, Window window, const std::string& what,
                  const Holds& holds) {
  if (!window.any(holds)) object(property, what + ", which no state " + window.text() + " allows");
}

void Call::object(const char* property, const std::string& what) {
  if (member_.foreign_at >= start_.at) return;
  const std::string caller = claims_ ? " with a token of " + quote(claims_->identity.user) : "";
  referee_.recorder_.object(property, method_ + " at " + name_of(server_) + caller + ", begun at " +
                                          std::to_string(start_.at.ns / milliseconds(1).ns) +
                                          " ms, " + what);
}

}  // namespace plumbline::scenarios::referee
