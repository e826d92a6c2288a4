#include "scenarios/stores/etcd/referee/log_judge.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "network/etcd/forward.pb.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/convert.h"
#include "nodes/etcd/mvcc/change_scan.h"
#include "nodes/etcd/state/memory_machine.h"
#include "nodes/fiber/fiber.h"
#include "nodes/replica/codec.h"
#include "scenarios/stores/etcd/referee/needs.h"

namespace plumbline::scenarios::referee {
namespace {

using etcd::Method;

// By their numbers in the log (nodes/etcd/FORMAT.md), from 1 on.
constexpr std::array kAccountChanges = {
    "AuthEnable",          "AuthDisable",    "UserAdd", "UserDelete", "UserChangePassword",
    "UserGrantRole",       "UserRevokeRole", "RoleAdd", "RoleDelete", "RoleGrantPermission",
    "RoleRevokePermission"};

Needs needs_of_map(const replica::Command& command) {
  if (command.kind == replica::CommandKind::kOpenSession) return {};
  Needs needs{.writes = {{command.key, {}}}};
  if (command.kind == replica::CommandKind::kCompareAndSwap) needs.reads = needs.writes;
  return needs;
}

Needs needs_in_log(const etcd::Request& request, bool is_binding) {
  switch (request.method) {
    case Method::kPut: return needs_of("KV/Put", request.message);
    case Method::kDeleteRange: return needs_of("KV/DeleteRange", request.message);
    case Method::kTxn: return needs_of("KV/Txn", request.message);
    case Method::kLeaseRevoke: return needs_of("Lease/LeaseRevoke", request.message);
    case Method::kAccounts: return {.caller = Needs::Caller::kRoot};
    default: break;
  }
  // The other commands are a member's own, or were checked only when they arrived.
  if (!is_binding) return {.caller = Needs::Caller::kAnyone};
  return request.method == Method::kLeaseGrant ? Needs() : Needs{.caller = Needs::Caller::kRoot};
}

std::string outcome_text(const std::string& error) {
  return error.empty() ? "success" : quote(error);
}

bool is_by_alarm(const std::string& error) {
  return error.ends_with("space exceeded") || error.ends_with("corrupt cluster");
}

}  // namespace

struct LogJudge::Command {
  etcd::Request request;
  etcd::Origin origin;
  Needs needs;
  bool opens_session = false;
  machine::Answer answer;
  std::string error;
  std::map<std::int64_t, Changes> revisions;

  Identity identity() const { return {origin.caller.user, origin.caller.signed_in}; }
};

LogJudge::LogJudge(Ledger& ledger, Recorder& recorder, Drift drift, Notify notify)
    : ledger_(ledger),
      recorder_(recorder),
      drift_(drift),
      notify_(std::move(notify)),
      machine_(std::make_unique<etcd::MemoryMachine>()) {}

LogJudge::~LogJudge() = default;

void LogJudge::append(BytesView bytes) {
  ++ledger_.last;
  if (!etcd::decode(bytes)) return;
  const Command command = apply(bytes);
  if (follow_session(command) && judge_rights(command)) {
    if (command.request.method == Method::kAccounts) follow_accounts(command);
    if (!is_by_alarm(command.error)) follow_leases(command);
  } else if (!command.revisions.empty()) {
    object("permissions", "was refused or repeated, but has changed keys");
  }
  follow_keys(command);
}

LogJudge::Command LogJudge::apply(BytesView bytes) {
  Command command{.request = *etcd::decode(bytes)};
  command.origin = etcd::decode_origin(command.request.origin);
  command.needs = needs_in_log(command.request, command.origin.is_binding);
  const Revision before = machine_->revision();
  Result<machine::Answer> answer = machine_->apply(Yield::never(), LogIndex(ledger_.last), bytes);
  PLUMB_ASSERT(answer, "entry " + std::to_string(ledger_.last) + " cannot be applied");
  command.answer = std::move(*answer);
  if (command.answer.outcome == machine::Outcome::kInvalid && command.answer.value) {
    command.error = etcd::status_of(command.answer).message;
  }
  if (command.request.method == Method::kMapCommand) {
    const replica::Command map = *replica::decode_command(command.request.message);
    command.needs = needs_of_map(map);
    command.opens_session = map.kind == replica::CommandKind::kOpenSession;
    command.origin.attempt = {map.session, map.sequence, map.first_unfinished};
  }
  (void)machine_->show(Yield::never(), [&](const mvcc::Store&, const mvcc::Backend& backend) {
    for (mvcc::ChangeScan scan(backend, {before.next(), 0}); scan.next();) {
      Changes& changes = command.revisions[mvcc::number_of(scan.position().revision)];
      etcd::to_wire(scan.key_value(), changes.emplace_back());
    }
  });
  return command;
}

bool LogJudge::follow_session(const Command& command) {
  const std::string& user = command.origin.caller.user;
  const bool is_guarded = ledger_.accounts_at(ledger_.last).enabled();
  if (command.opens_session && is_guarded && command.origin.is_binding) {
    sessions_[ledger_.last].owner = user;
  }
  const machine::Attempt& attempt = command.origin.attempt;
  if (command.opens_session || !attempt.session) return true;
  if (command.answer.outcome == machine::Outcome::kSessionUnknown) return false;
  Session& session = sessions_[attempt.session.value];
  const auto [first, is_new] = session.answered.emplace(attempt.sequence.value, user);
  const bool is_owner = user == session.owner &&
                        rule(ledger_, ledger_.last, command.identity(), {}) == Ruling::kPermitted;
  if (first->second != user || (is_guarded && !session.owner.empty() && !is_owner)) {
    object("permissions", "of the user " + quote(user) + " was answered in session " +
                              std::to_string(attempt.session.value) + ", which it may not use");
  }
  return is_new;
}

bool LogJudge::judge_rights(const Command& command) {
  const Ruling due = rule(ledger_, ledger_.last, command.identity(), command.needs);
  // The errors about accounts include a text that also refuses callers.
  if (due == Ruling::kPermitted && command.request.method == Method::kAccounts) return true;
  const Ruling seen = refusal_in(command.error).value_or(Ruling::kPermitted);
  if (seen != due) {
    object("permissions", "of the user " + quote(command.origin.caller.user) + " was " +
                              text_of(seen) + ", but must be " + text_of(due) + "; it needs " +
                              command.needs.text());
  }
  return seen == Ruling::kPermitted;
}

void LogJudge::follow_accounts(const Command& command) {
  const std::size_t number = static_cast<unsigned char>(command.request.message.front());
  const std::string method = std::string("Auth/") + kAccountChanges.at(number - 1);
  const BytesView request = command.request.message.substr(1);
  AccountModel next = ledger_.accounts_at(ledger_.last);
  const std::string due = next.change(method, request);
  if (due != command.error) {
    object("accounts", "answers " + method + " with " + outcome_text(command.error) +
                           " instead of " + outcome_text(due));
  }
  const bool sets_password = method == "Auth/UserAdd" || method == "Auth/UserChangePassword";
  if (sets_password && !parse<pb::AuthenticateRequest>(request).password().empty()) {
    object("accounts", "contains a password");
  }
  ledger_.account_changes[ledger_.last] = {method, Bytes(request), due};
  if (due.empty()) ledger_.accounts[ledger_.last] = std::move(next);
}

LeaseLife* LogJudge::find_lease(std::int64_t id) {
  return ledger_.lease_at(id, ledger_.last) == nullptr ? nullptr : &ledger_.leases[id].back();
}

void LogJudge::follow_leases(const Command& command) {
  const Method method = command.request.method;
  const BytesView request = command.request.message;
  if (method == Method::kLeaseGrant) {
    follow_grant(command);
  } else if (method == Method::kLeaseRevoke) {
    const std::int64_t id = parse<pb::LeaseRevokeRequest>(request).id();
    if (command.error.empty() != (find_lease(id) != nullptr)) {
      object("lease-known", "wrongly answers the revocation of lease " + std::to_string(id) +
                                " with " + outcome_text(command.error));
    }
    end_leases(command, {id});
  } else if (method == Method::kLeaseExpire) {
    const auto expired = parse<pb::ExpiredLeases>(request);
    end_leases(command, {expired.leases().begin(), expired.leases().end()});
  } else if (method == Method::kLeaseCheckpoint) {
    const auto message = parse<forward::LeaseCheckpoints>(request);
    for (const auto& one : message.checkpoints()) {
      LeaseLife* const lease = find_lease(one.lease());
      if (lease == nullptr) continue;
      lease->checkpoints[ledger_.last] = one.left();
      const Duration promised = drift_.least(lease->promised_until - recorder_.now());
      if (one.left() == 0 || (seconds(one.left()) >= promised && one.left() <= lease->ttl))
        continue;
      object("lease-never-early", "records that lease " + std::to_string(one.lease()) + " has " +
                                      std::to_string(one.left()) +
                                      " s left, which contradicts its grant or a keep-alive");
    }
  }
}

void LogJudge::follow_grant(const Command& command) {
  constexpr std::int64_t kLeastTtl = 2;
  const auto request = parse<pb::LeaseGrantRequest>(command.request.message);
  if (command.error.ends_with("lease already exists") && find_lease(request.id()) != nullptr)
    return;
  const auto granted = parse<pb::LeaseGrantResponse>(command.answer.value.value_or(Bytes()));
  const bool has_id = request.id() == 0 ? granted.id() > 0 : granted.id() == request.id();
  if (!has_id || find_lease(granted.id()) != nullptr ||
      granted.ttl() != std::max(request.ttl(), kLeastTtl)) {
    return object("lease-known", "asks for lease " + std::to_string(request.id()) + " with " +
                                     std::to_string(request.ttl()) + " s, and wrongly gets " +
                                     outcome_text(command.error) + ": lease " +
                                     std::to_string(granted.id()) + " with " +
                                     std::to_string(granted.ttl()) + " s");
  }
  ledger_.leases[granted.id()].push_back(
      {.granted = ledger_.last,
       .ttl = granted.ttl(),
       .promised_until = recorder_.now() + drift_.least_seconds(granted.ttl()),
       .may_get_checkpoints = command.origin.is_binding});
}

// Each lease with keys makes one revision, which deletes exactly these.
void LogJudge::end_leases(const Command& command, const std::vector<std::int64_t>& ids) {
  std::vector<std::vector<Bytes>> due;
  for (const std::int64_t id : ids) {
    LeaseLife* const lease = find_lease(id);
    if (lease == nullptr) continue;
    if (auto keys = ledger_.keys_of(id, ledger_.last); !keys.empty())
      due.push_back(std::move(keys));
    lease->ended = ledger_.last;
    if (command.request.method != Method::kLeaseExpire) continue;
    lease->expired_at = recorder_.now();
    const Duration early = lease->promised_until - *lease->expired_at;
    if (early <= Duration()) continue;
    object("lease-never-early", "lets lease " + std::to_string(id) + " expire " +
                                    std::to_string(early.ns / milliseconds(1).ns) +
                                    " ms before the time that its holder was promised");
  }
  std::vector<std::vector<Bytes>> deleted;
  for (const auto& [revision, changes] : command.revisions) {
    deleted.emplace_back();
    for (const pb::KeyValue& kv : changes) deleted.back().push_back(kv.key());
  }
  if (deleted != due) object("lease-atomic", "does not delete exactly the keys of its leases");
}

void LogJudge::follow_keys(const Command& command) {
  const std::vector<KeyRange>& writes = command.needs.writes;
  for (const auto& [revision, changes] : command.revisions) {
    ledger_.revisions[revision] = ledger_.last;
    for (const pb::KeyValue& kv : changes) {
      ledger_.keys[kv.key()][ledger_.last] = kv;
      if (kv.lease() == 0) continue;
      ledger_.ever_attached[kv.lease()].insert(kv.key());
      if (find_lease(kv.lease()) != nullptr) continue;
      object("lease-stays-ended", "attaches " + quote(kv.key()) + " to lease " +
                                      std::to_string(kv.lease()) + ", which does not exist");
    }
    const Bytes& named = writes.empty() ? changes.front().key() : writes.front().key;
    if (named.starts_with(kRefereedKeys)) notify_(changes, writes.empty());
  }
}

void LogJudge::object(const char* property, const std::string& what) {
  recorder_.object(property, "the command in entry " + std::to_string(ledger_.last) + " " + what);
}

}  // namespace plumbline::scenarios::referee
