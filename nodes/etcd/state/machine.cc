#include "nodes/etcd/state/machine.h"

#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/little_endian.h"
#include "nodes/etcd/auth/account_records.h"
#include "nodes/etcd/auth/account_requests.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/auth/permissions.h"
#include "nodes/etcd/lease/lease_requests.h"
#include "nodes/etcd/maintenance/maintenance_requests.h"
#include "nodes/etcd/outline.h"
#include "nodes/etcd/requests.h"
#include "nodes/etcd/state/map_commands.h"
#include "nodes/replica/codec.h"
#include "nodes/replica/group.h"
#include "nodes/replica/map_machine.h"

namespace plumbline::etcd {
namespace {

const Error kForeignCommand{Errc::kInvalid,
                            "no command of an MVCC store, or one of a later version"};

std::uint64_t hash_of(const machine::Answer& answer) {
  std::uint64_t hash = combine(static_cast<std::uint64_t>(answer.outcome), answer.revision.value);
  hash = combine(hash, answer.session.value);
  return answer.value ? combine(hash, hash_bytes(*answer.value)) : hash;
}

// Zero without a user.
SessionId fingerprint_of(const std::string& user) {
  return SessionId(user.empty() ? 0 : number_at<std::uint64_t>(access::digest_of(user), 0));
}

}  // namespace

Status Machine::end_batch(Yield& yield, LogIndex applied) {
  if (Status saved = save_batch(yield, applied); !saved) return saved;
  batch_bytes_ = 0;
  if (live_ != nullptr) live_->erased.add(take_erased());
  // Watches and leases follow only after the batch is saved, so a read sees what an event reports.
  announce_changes();
  return {};
}

void Machine::announce_changes() {
  for (LiveState::Change& change : std::exchange(changes_, {})) live_->follow(std::move(change));
}

const Machine& machine_of(const replica::Group& group) {
  return dynamic_cast<const Machine&>(group.state());
}

void Machine::begin() {
  if (live_ == nullptr) return;
  live_->begin(store(), std::exchange(leases_, {}), std::exchange(checkpoints_, {}));
}

void Machine::restore_caches() {
  members_ = Members(backend());
  accounts_ = load_accounts(backend());
  alarms_ = Alarms(backend());
  first_keys_ = mvcc::KeyCounts(backend()).count_all();
  // Without these, a leader would neither renew nor revoke the leases from before its restart.
  leases_ = store().leases();
  checkpoints_ = store().checkpoints();
}

std::optional<std::string> Machine::refusal(BytesView command) const {
  const std::optional<Request> request = decode(command);
  if (!request) return kForeignCommand.detail;
  if (request->method == Method::kMapCommand) return replica::refusal_of_command(request->message);
  if (Members::is_changed_by(request->method)) {
    return Members::decode(request->message) ? std::nullopt : std::optional(kForeignCommand.detail);
  }
  const Review reviewed = review(*request);
  return reviewed.refusal ? std::optional(reviewed.refusal->message) : std::nullopt;
}

Result<machine::Answer> Machine::apply(Yield& yield, LogIndex index, BytesView command) {
  const std::optional<Request> request = decode(command);
  if (!request) return kForeignCommand;
  const Revision before = revision();
  // Sessions expire by the log index and not by a clock, so all members drop them at one entry.
  sessions().expire(index);
  if (request->method == Method::kCompact) freeze_pinned(index);
  const std::uint64_t written = store().written_bytes();
  const mvcc::Tally tally = store().tally();
  const Instant begun = live_ != nullptr ? live_->now() : Instant();
  Result<machine::Answer> answer = execute_once(yield, index, *request);
  if (!answer) return answer;
  has_outlined_ = has_outlined_ || is_outline(*answer);
  batch_bytes_ += store().written_bytes() - written + (answer->value ? answer->value->size() : 0);
  set_digest(combine(combine(combine(digest(), index.value), store().digest()), hash_of(*answer)));
  if (live_ == nullptr) return answer;
  const std::vector<LeaseId> leases = leases_changed_by(*request, *answer);
  live_->count_command(tally, store().tally(), begun);
  if (request->method == Method::kLeaseExpire) live_->counts.expired_leases += leases.size();
  const bool is_watched = live_->watches.has_watchers();
  LiveState::Change change;
  const Status read = attempt(yield, [&] {
    change = LiveState::read_change(store(), backend(), before, leases, is_watched);
  });
  if (!read) return read.error();
  for (const std::vector<watch::Event>& events : change.events) {
    for (const watch::Event& event : events) batch_bytes_ += event.bytes();
  }
  change.checkpoints = checkpoints_in(*request);
  changes_.push_back(std::move(change));
  return answer;
}

// R-raft-25, R-etcd-23. Anyone can guess the number of a session, so only its owner may use it.
// If it has none, a kept answer is given again only to the user that it was for.
Result<machine::Answer> Machine::execute_once(Yield& yield, LogIndex index,
                                              const Request& request) {
  Origin origin = decode_origin(request.origin);
  std::optional<replica::Command> command;
  if (request.method == Method::kMapCommand) {
    command = replica::decode_command(request.message);
    if (!command) return kForeignCommand;
    origin.attempt = {};
    if (command->kind != replica::CommandKind::kOpenSession) {
      origin.attempt = {command->session, command->sequence, command->first_unfinished};
    }
  }
  if (!origin.attempt.session) return execute(yield, index, origin.caller, request, command);
  const SessionId owner = fingerprint_of(origin.caller.user);
  machine::Answer unknown{.outcome = machine::Outcome::kSessionUnknown, .revision = revision()};
  const SessionId opener(sessions().owner_of(origin.attempt.session));
  if (opener && accounts_.enabled() && (opener != owner || accounts_.check_user(origin.caller))) {
    return unknown;
  }
  Status done;
  std::optional<machine::Answer> outline;
  std::optional<machine::Answer> answer = sessions().answer_once(index, origin.attempt, [&] {
    Result<machine::Answer> first = execute(yield, index, origin.caller, request, command);
    if (!first) done = first.error();
    machine::Answer kept = first ? std::move(*first) : machine::Answer();
    if (!origin.is_binding && is_outline(kept)) {
      outline = kept;
      done = fill_for_first_protocol(yield, kept);
    }
    kept.session = owner;
    return kept;
  });
  if (!done) return done.error();
  if (outline) return std::move(*outline);
  if (answer && std::exchange(answer->session, {}) == owner) return std::move(*answer);
  return unknown;
}

Result<machine::Answer> Machine::execute(Yield& yield, LogIndex index, const access::Caller& caller,
                                         const Request& request,
                                         const std::optional<replica::Command>& command) {
  access::Denied denial;
  if (accounts_.enabled()) {
    // This changes nothing, but may read all keys of a lease, which needs slices too.
    const Status read = change(yield, [&](const mvcc::Store& store) {
      denial = check_permissions(accounts_, caller, request, &store);
    });
    if (!read) return read.error();
    if (denial) return denied(revision(), *denial);
  }
  std::optional<machine::Answer> answer;
  if (request.method == Method::kAccounts) {
    denial = change_accounts(accounts_, caller, request.message);
    if (denial) return denied(revision(), *denial);
    save_accounts(accounts_, backend());
    answer = {.revision = revision(), .value = Bytes()};
  } else if (Members::is_changed_by(request.method)) {
    answer = publish(request);
  } else if (command && command->kind == replica::CommandKind::kOpenSession) {
    const bool is_owned = decode_origin(request.origin).is_binding && accounts_.enabled();
    const std::uint64_t owner = is_owned ? fingerprint_of(caller.user).value : 0;
    answer = {.revision = revision(),
              .session = sessions().open(index, command->idle_entries, owner)};
  } else if (is_about_maintenance(request.method)) {
    return maintain(yield, index, request);
  } else if (const auto alarm =
                 command ? alarms_.refusal_of(*command) : alarms_.refusal_of(request)) {
    answer = refused(store(), *alarm);
  } else {
    const Status done = change(yield, [&](mvcc::Store& store) {
      answer = command ? etcd::execute(store, *command)
                       : etcd::execute(store, request, kDirectResponseBytes);
    });
    if (!done) return done.error();
  }
  if (!answer) return kForeignCommand;
  return std::move(*answer);
}

void Machine::read(BytesView request, Answered done) {
  read_for_client(request, {}, std::move(done));
}

void Machine::read_for_client(BytesView request, const Cancellation& cancellation, Answered done) {
  const std::optional<Request> read = decode(request);
  PLUMB_ASSERT(read);
  const access::Caller caller = decode_origin(read->origin).caller;
  if (read->method == Method::kAccounts) {
    return done(read_accounts(accounts_, caller, read->message, revision()));
  }
  const access::Denied denial = check_permissions(accounts_, caller, *read, nullptr);
  if (denial) {
    done(denied(revision(), *denial));
  } else {
    read_store_for_client(request, cancellation, std::move(done));
  }
}

machine::Answer Machine::answer_read(mvcc::Store& store, BytesView request) {
  const std::optional<Request> read = decode(request);
  PLUMB_ASSERT(read);
  if (read->method == Method::kMapRead) return get(store, read->message);
  std::optional<machine::Answer> answer = etcd::execute(store, *read);
  PLUMB_ASSERT(answer);
  return std::move(*answer);
}

std::optional<machine::Answer> Machine::publish(const Request& request) {
  auto member = Members::decode(request.message);
  if (!member) return std::nullopt;
  members_.publish(request.method, std::move(*member), backend());
  return machine::Answer{.revision = revision(), .value = Bytes(request.message)};
}

}  // namespace plumbline::etcd
